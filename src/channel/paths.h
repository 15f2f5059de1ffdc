// Measures the state, round-trip time and loss of each network path between two members.
//
// A path leads to one endpoint of the peer. The peer reports what arrived on each path in all of
// its own packets, so the two members need not have the same networks or list them in one order.
#pragma once

#include <array>
#include <span>

#include "channel/carrier.h"
#include "quorate/path_status.h"

namespace quorate::channel {

struct Path {
    PathState state = PathState::unknown;  ///< never tcp_only
    Nanos round_trip{};                    ///< smoothed as in RFC 6298
    Nanos variation{};
    Nanos least_round_trip{};  ///< approximates the round trip with empty queues
    Nanos least_in_period = base::never;
    Nanos period_ends_at = base::long_ago;
    double loss = 0;
    std::uint32_t sent = 0;       ///< the sequence number of the last packet
    std::uint32_t confirmed = 0;  ///< the highest sequence number that the peer has reported
    Nanos sent_at = base::long_ago;
    Nanos down_at = base::never;

    /// Returns the time within which an immediate acknowledgement is expected.
    Nanos timeout() const;
};

class Paths {
public:
    /// After this many packets without a report, the sender must request an acknowledgement.
    /// Otherwise a working path would count as down.
    static constexpr std::uint32_t doubtful_after = 5;

    explicit Paths(std::size_t count = 0) : count_(count) {}

    std::span<const Path> all() const { return std::span(outgoing_).first(count_); }
    bool any_is_up() const;
    /// Returns whether a path that is not known to be down has unconfirmed packets.
    bool any_is_unconfirmed() const;
    /// Returns the timeout of the fastest path, preferring paths that are up.
    Nanos timeout() const;
    /// Returns the time that packets spend in the network's queues, on the best path that is up.
    Nanos queueing_delay() const;
    /// Returns the least round trip of the first path that is up, which TCP prefers.
    Nanos propagation_delay() const;

    /// Adds the reports to `packet`, and sends a copy on each path. While one path is up, a path
    /// that is down gets only an occasional copy.
    void send(Packet& packet, Carrier& carrier, Nanos now);
    /// Records the arrival of a packet, which may be a copy, and applies its reports.
    void receive(const Packet& packet, Nanos now);

private:
    struct Arrivals {
        std::uint64_t number = 0;  ///< of the newest packet
        std::uint32_t sequence = 0;
        std::uint32_t clock_offset_us = 0;  ///< its `sent_us` minus the local time of arrival
        double expected = 0;
        double missed = 0;
        Nanos decay_at = base::long_ago;
    };

    std::size_t count_;
    std::array<Path, max_paths> outgoing_ = {};
    std::array<Arrivals, max_paths> incoming_ = {};
};

}  // namespace quorate::channel
