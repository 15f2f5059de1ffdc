// Measures the state, round-trip time and loss of each network path between two members.
//
// A path leads to one endpoint of the peer. Every packet from the peer carries a PathReport about
// each path over which the peer has received packets. Reports use this member's path numbers and
// can return over any path. The two members therefore need not have the same networks, or list them
// in the same order.
#pragma once

#include <array>
#include <span>

#include "channel/carrier.h"
#include "quorate/path_status.h"

namespace quorate::channel {

struct Path {
    PathState state = PathState::unknown;  ///< whether datagrams arrive: unknown, up or down
    Nanos round_trip{};                    ///< smoothed as in RFC 6298
    Nanos variation{};
    Nanos latest_round_trip{};
    Nanos least_round_trip{};  ///< approximates the round trip with empty queues
    Nanos least_in_period = base::never;
    Nanos period_ends_at = base::long_ago;
    double loss = 0;
    std::uint32_t sent = 0;       ///< the sequence number of the last packet
    std::uint32_t confirmed = 0;  ///< the highest sequence number that the peer has reported
    Nanos sent_at = base::long_ago;
    Nanos down_at = base::never;

    /// Returns how long to wait for an acknowledgement, excluding any time for which the peer
    /// deliberately delays it.
    Nanos timeout() const;
};

class Paths {
public:
    /// The sender must request an acknowledgement once this many packets are unacknowledged.
    /// Otherwise the peer might send no PathReport, and a working path would be declared down.
    static constexpr std::uint32_t doubtful_after = 5;

    explicit Paths(std::size_t count = 0) : count_(count) {}

    std::span<const Path> all() const { return std::span(outgoing_).first(count_); }
    std::ptrdiff_t count_up() const;
    bool any_is_up() const { return count_up() > 0; }
    /// Returns whether the peer's packets have arrived on more than one path.
    bool peer_uses_several() const;
    /// Returns whether every path that is up loses at least `fraction` of its packets.
    bool all_lose(double fraction) const;
    void set_stream_path(std::size_t path) { stream_path_ = path; }
    /// Returns the path of the TCP connection, or fastest() if that path is not up.
    const Path& of_stream() const;
    /// Returns whether the peer has yet to confirm the last two packets sent on some path
    /// (Path::confirmed). Ignores paths that are down.
    bool any_is_unconfirmed() const;
    /// Returns the timeout of the fastest path, preferring paths that are up.
    Nanos timeout() const;
    /// Returns the path that is up and has the shortest round trip, or else the first path.
    const Path& fastest() const;

    /// Adds a PathReport about each incoming path to `packet`, and sends a copy on every outgoing
    /// path, or only on `only_path` if that is set. While any path is up, the paths that are down
    /// get only an occasional copy, as a probe.
    void send(Packet& packet, Carrier& carrier, Nanos now, std::optional<std::size_t> only_path);
    /// Returns the least lossy path other than TCP's that is up and has no long queue, if any.
    std::optional<std::size_t> beside_stream() const;
    /// Records the arrival of `packet` on its path, and applies its PathReports. Call it even if
    /// the same packet has already arrived on another path.
    void receive(const Packet& packet, Nanos now);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    struct Arrivals {
        std::uint64_t number = 0;  ///< Packet::number of the newest packet received
        std::uint32_t sequence = 0;
        /// The newest packet's `sent_us` minus its arrival time.
        std::uint32_t clock_offset_us = 0;
        double expected = 0;
        double missed = 0;
        /// A bitmap of the recent packets that were counted as lost, so that receive() can correct
        /// `missed` if one arrives late. Bit N stands for sequence number `sequence - N`.
        std::uint64_t missing = 0;
        std::uint32_t reordering = 0;  ///< by how many packets one has recently been overtaken
        Nanos decay_at = base::long_ago;
    };

    std::size_t count_;
    std::size_t stream_path_ = 0;
    std::array<Path, max_paths> outgoing_ = {};
    std::array<Arrivals, max_paths> incoming_ = {};
};

}  // namespace quorate::channel
