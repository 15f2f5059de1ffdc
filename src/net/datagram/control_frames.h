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

/// Maps a member's main endpoint (`advertise`) to its endpoints on other networks
/// (`also_advertise`).
using AddressBook = std::map<std::string, std::vector<std::string>>;
inline constexpr std::size_t max_address_book = 1024;

/// The control frame that sets up a channel. When member A sends an offer to member B over TCP:
/// - A's later frames on that connection belong to the channel between A and B.
/// - B must use `key` for the datagrams that it sends to A.
struct ChannelOffer {
    std::string from = {};  ///< the sender's main endpoint (`advertise`)
    /// The endpoint that the sender dialled. Empty if the offer only announces the endpoints in
    /// `book`, and sets up no channel.
    std::string to = {};
    DatagramKey key = {};
    /// Each member picks a random id for its end of a channel. This field echoes the id of the
    /// receiver's end, or is 0 if the sender has not learned that id yet.
    std::uint64_t peer_channel = 0;
    /// If false, the sender has no UDP socket. Send it no datagrams: another program may own the
    /// port.
    bool has_socket = false;
    /// Lists members' further endpoints (`also_advertise`). The sender always has an entry, and may
    /// add entries for other members. An entry with an empty list means that the member has no such
    /// endpoints, so the receiver erases that member from its own address book.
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
