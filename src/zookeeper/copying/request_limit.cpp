#include "zookeeper/copying/request_limit.h"

namespace quorate::copying {

/// Probes at ZooKeeper's default limit, then one byte above it, and then at `body_bytes`, stopping
/// as soon as the result for `body_bytes` is known. The first probe usually suffices for all znodes
/// of ordinary size. If the target uses the default limit, the first two suffice for all sizes.
bool RequestLimit::accepts(std::size_t body_bytes) {
    constexpr std::size_t header_bytes = 8;  // the xid and the opcode
    constexpr std::size_t by_default = zookeeper::longest_frame - header_bytes;
    const auto is_unknown = [this](std::size_t bytes) {
        return longest_accepted_ < bytes && bytes < shortest_rejected_;
    };
    for (const std::size_t candidate : {by_default, by_default + 1, body_bytes}) {
        if (is_unknown(body_bytes) && is_unknown(candidate)) probe(candidate);
    }
    return body_bytes < shortest_rejected_;
}

void RequestLimit::probe(std::size_t body_bytes) {
    // Wait for other requests first, so that a closed connection can be attributed to the probe.
    if (!sides_.await()) return;
    std::string body = body_at("/");
    body.resize(body_bytes, '\0');  // a false watch flag, then padding that servers ignore
    const auto note = [this, body_bytes](Code code, RecordReader&) {
        (code == hung_up ? shortest_rejected_ : longest_accepted_) = body_bytes;
    };
    sides_.to.link.ask(Operation::exists, body, note, Link::Repeat::as_probe);
    sides_.await();
}

}  // namespace quorate::copying
