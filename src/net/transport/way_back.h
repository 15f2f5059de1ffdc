// A way back, for who asks a member from behind a firewall (docs/decisions/017-one-port.md).
//
// Links are one-way, so a member dials whom it answers. Where that doesn't get through, the asker
// dials once more and sends an offer as its only frame. Then both begin anew on that connection, in
// each other's parts: the member greets as if it had dialled, and proves its key again.
//
// Plain values; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/descriptor.h"
#include "io/transport.h"

namespace quorate::net {

struct WayBackOffer {
    std::string group;     ///< that is asked; empty: none is named
    std::string endpoint;  ///< the asker's, which the connection is to stand for

    /// No frame of the members' protocol begins like that (wire/prefix.h).
    static constexpr std::string_view magic = "QRW ";

    std::string frame() const { return std::string(magic) + group + '\n' + endpoint + '\n'; }

    /// Nothing: it is no offer. What follows an offer is passed over.
    static std::optional<WayBackOffer> in(std::string_view frame) {
        if (!frame.starts_with(magic)) return std::nullopt;
        frame = frame.substr(magic.size(), longest);
        const std::size_t first = frame.find('\n');
        const std::size_t second = frame.find('\n', first + 1);
        if (second == std::string_view::npos) return std::nullopt;
        return WayBackOffer{std::string(frame.substr(0, first)),
                            std::string(frame.substr(first + 1, second - first - 1))};
    }

private:
    static constexpr std::size_t longest = 512;
};

/// What an offer has brought.
struct WayBack {
    std::string endpoint;
    base::PublicKey key;  ///< of who offers it; none in clear
    io::Descriptor socket;
};

}  // namespace quorate::net
