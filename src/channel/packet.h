// Encodes and decodes the contents of one datagram (docs/internals/datagrams.md, Format).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace quorate::channel {

/// A byte offset in the concatenation of all frames passed to Channel::send(), like a TCP sequence
/// number.
using Position = std::uint64_t;

inline constexpr std::size_t max_paths = 4;
/// A datagram consists of a Packet plus this many bytes for a key id and an authentication tag.
inline constexpr std::size_t datagram_overhead = 24;
/// Limits a datagram, including datagram_overhead, to 1,200 bytes, which fit any IPv6 path's MTU.
inline constexpr std::size_t max_packet_bytes = 1176;
/// The size of a packet's first two fields, `number` and `path`. They serve as the encryption
/// nonce, because a channel never uses the same pair twice.
inline constexpr std::size_t nonce_bytes = 8;
/// The size of the longest frame that datagrams may carry. Longer frames travel only over TCP.
inline constexpr std::size_t max_repaired_frame = 16 << 10;
/// The size of the length prefix before each frame. Positions count these bytes too.
inline constexpr std::size_t length_bytes = 2;
/// A sender puts data into packets only up to this many bytes past the last frame that the receiver
/// has acknowledged. This bounds the receiver's reassembly buffer.
inline constexpr std::size_t receive_window = 64 << 10;
/// The number of recent packets that one acknowledgement covers (the bits of Packet::received). The
/// receiver drops older packets, because it cannot distinguish them from replays.
inline constexpr std::uint64_t replay_window = 64;

/// The receiver's measurements of one of the sender's paths.
struct PathReport {
    std::uint32_t sequence = 0;  ///< Packet::sequence of the newest packet received on the path
    std::uint32_t echo_us = 0;   ///< that packet's `sent_us`, plus the time since it arrived
    std::uint16_t loss = 0;      ///< the fraction of packets lost, scaled to 0..65,535
};

/// The transport that a sender currently uses for short frames (long frames always use TCP). The
/// sender announces it, so that the peer knows how soon to acknowledge frames that arrive over TCP.
enum class Route : std::uint8_t {
    datagrams,  ///< as datagrams; the peer acknowledges promptly
    tcp_only,   ///< over TCP only; the peer does not acknowledge
    tcp_first,  ///< over TCP, with datagrams as a backup; the peer delays acknowledgements
};

struct Packet {
    enum class Ack : std::uint8_t { not_needed, soon, immediately };

    std::uint64_t number = 0;  ///< counts from 1; a packet has the same number on every path
    std::uint8_t path = 0;
    std::uint32_t sequence = 0;  ///< counts the packets on `path`
    std::uint32_t sent_us = 0;
    Ack ack = Ack::not_needed;

    std::uint64_t newest = 0;    ///< the highest packet number that this packet's sender received
    std::uint64_t received = 0;  ///< bit N is set if packet `newest` - N was received
    Position delivered = 0;      ///< the end of the last frame received in order
    std::uint8_t report_count = 0;
    std::array<PathReport, max_paths> reports = {};

    /// If true, `data` is one whole frame that may overtake others, and has no position.
    bool is_ahead = false;
    /// The position of `data`. If `data` is empty or `is_ahead` is set, no position is needed, and
    /// this field carries the sender's current Route instead.
    Position position = 0;
    std::string_view data = {};
};

inline constexpr std::size_t max_header_bytes = 51 + 10 * max_paths;

/// Writes `packet`, whose data must fit, into `buffer`. Returns the written bytes.
std::string_view encode(const Packet& packet, std::span<char, max_packet_bytes> buffer);
/// Returns nullopt if `bytes` is invalid. The result refers to `bytes`.
std::optional<Packet> decode(std::string_view bytes);

}  // namespace quorate::channel
