// Encodes and decodes the frames with which channels manage a TCP connection
// (docs/internals/datagrams.md, Setup). They go only to a listener that announced channels in its
// handshake, and never reach the member's loop.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "net/datagram/datagram_key.h"
#include "quorate/events.h"

namespace quorate::net {

/// Maps a member's first endpoint to its endpoints on further networks.
using AddressBook = std::map<std::string, std::vector<std::string>>;
inline constexpr std::size_t max_address_book = 1024;

/// Binds its connection to the sender's channel, and supplies the key for datagrams to the sender.
struct ChannelOffer {
    std::string from = {};  ///< the sender's first endpoint
    std::string to = {};    ///< the endpoint that the sender dialled; empty to pass on only `book`
    DatagramKey key = {};
    std::uint64_t peer_channel = 0;  ///< the receiver's channel id as the sender knows it, or 0
    bool has_socket = false;         ///< if false, another program may have the sender's UDP port
    AddressBook book = {};           ///< always includes the sender; an empty entry clears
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
