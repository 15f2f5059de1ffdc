// Encodes and decodes the control frames that a channel sends over TCP. An *offer* sets up the
// channel, and a *marker* gives the next frame's position in the channel's byte stream
// (docs/internals/datagrams.md, Setup). They are sent only to a peer whose handshake announced
// support for channels. The peer's transport consumes them, and does not deliver them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/datagram/datagram_key.h"
#include "quorate/events.h"

namespace quorate::net {

/// Maps a member's first endpoint (`advertise`) to its further endpoints (`also_advertise`).
using AddressBook = std::map<std::string, std::vector<std::string>>;
inline constexpr std::size_t max_address_book = 1024;

/// Informs the receiver that the TCP connection carrying this offer belongs to the sender's
/// channel, and supplies the key for datagrams to the sender.
struct ChannelOffer {
    std::string from = {};  ///< the sender's first endpoint
    /// The endpoint that the sender dialled. Empty if the offer only announces the endpoints in
    /// `book`, and sets up no channel.
    std::string to = {};
    DatagramKey key = {};
    std::uint64_t peer_channel = 0;  ///< the receiver's channel id as the sender knows it, or 0
    /// If false, the sender has no UDP socket. Send it no datagrams: another program may own the
    /// port.
    bool has_socket = false;
    /// Always has an entry for the sender. An entry without further endpoints makes the receiver
    /// erase that member from its own book.
    AddressBook book = {};
};

bool is_control_frame(std::string_view frame);
/// Returns the group that a control frame names, or an empty string.
std::string_view group_of_control_frame(std::string_view frame);

Payload encode_offer(std::string_view group, const ChannelOffer& offer);
Payload encode_marker(std::string_view group, channel::Position position);
/// These return nullopt if `frame` is invalid or of another kind.
std::optional<ChannelOffer> decode_offer(std::string_view frame);
std::optional<channel::Position> decode_marker(std::string_view frame);

}  // namespace quorate::net
