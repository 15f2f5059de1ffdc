// Defines reverse connections, which let a client behind a firewall query a member
// (docs/decisions/network.md).
//
// Links are one-way, so a member normally dials the client to respond. If that dial is blocked, the
// client opens a second connection and sends an offer as its only frame. Both sides then restart
// the handshake on that connection with their roles swapped: the member greets as if it had
// dialled, and proves its key again.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/descriptor.h"
#include "io/transport.h"

namespace quorate::net {

struct ReverseConnectionOffer {
    std::string group;  ///< the group being queried; may be empty
    /// The client's endpoint. The member uses the offered connection instead of dialling this
    /// endpoint.
    std::string endpoint;

    /// The prefix of an offer. No frame of the members' protocol starts with it (wire/prefix.h).
    static constexpr std::string_view magic = "QRW ";

    std::string frame() const { return std::string(magic) + group + '\n' + endpoint + '\n'; }

    /// Parses an offer, ignoring any trailing bytes. Returns nullopt if `frame` is not an offer.
    static std::optional<ReverseConnectionOffer> in(std::string_view frame) {
        if (!frame.starts_with(magic)) return std::nullopt;
        frame = frame.substr(magic.size(), longest);
        const std::size_t first = frame.find('\n');
        const std::size_t second = frame.find('\n', first + 1);
        if (second == std::string_view::npos) return std::nullopt;
        return ReverseConnectionOffer{std::string(frame.substr(0, first)),
                                      std::string(frame.substr(first + 1, second - first - 1))};
    }

private:
    static constexpr std::size_t longest = 512;
};

/// A reverse connection that a client has offered.
struct ReverseConnection {
    std::string endpoint;
    base::PublicKey key;  ///< the client's key; empty for plaintext
    io::Descriptor socket;
};

}  // namespace quorate::net
