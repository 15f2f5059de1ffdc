#include "wire/bundle.h"

#include "base/little_endian.h"
#include "wire/codec.h"
#include "wire/prefix.h"

namespace quorate::wire {

namespace {

constexpr std::size_t kind_at = 6;  ///< in the prefix
constexpr char bundle_kind = 1;
constexpr std::size_t length_bytes = 8;

std::string bundle_prefix() {
    std::string bytes(prefix);
    bytes[kind_at] = bundle_kind;
    return bytes;
}

}  // namespace

std::string bundle(std::span<const std::string> frames) {
    std::string bytes = bundle_prefix();
    for (const std::string& frame : frames) {
        char length[length_bytes];
        base::store_le64(length, frame.size());
        bytes.append(length, length_bytes).append(frame);
    }
    return bytes;
}

std::vector<std::string_view> unbundle(std::string_view datagram) {
    if (datagram.starts_with(prefix)) return {datagram};
    if (!datagram.starts_with(bundle_prefix())) return {};
    datagram.remove_prefix(prefix_bytes);
    std::vector<std::string_view> frames;
    while (datagram.size() >= length_bytes) {
        const std::uint64_t length = base::load_le64(datagram.data());
        datagram.remove_prefix(length_bytes);
        if (length == 0 || length > datagram.size()) return {};
        frames.push_back(datagram.substr(0, length));
        datagram.remove_prefix(length);
    }
    return datagram.empty() ? frames : std::vector<std::string_view>{};
}

std::optional<std::string> group_of(std::string_view frame) {
    // No group can be called that, so a frame of any group is one of another group.
    const auto decoded = decode(Payload(frame, nullptr), "?");
    const auto* error = std::get_if<DecodeError>(&decoded);
    if (error == nullptr || error->drop != Drop::other_group) return std::nullopt;
    return error->detail;
}

std::vector<Announcement> announcements_in(std::string_view datagram) {
    std::vector<Announcement> all;
    for (const std::string_view bytes : unbundle(datagram)) {
        auto decoded = decode(Payload(std::string(bytes)), {});
        auto* frame = std::get_if<Frame>(&decoded);
        auto* said = frame != nullptr ? std::get_if<Beacon>(&frame->body) : nullptr;
        if (said == nullptr) continue;
        all.push_back({std::string(frame->header.group), frame->header.sender, std::move(*said)});
    }
    return all;
}

}  // namespace quorate::wire
