// Classifies a link by its round-trip time, so that a channel can choose whether to send frames as
// datagrams or over TCP first.
//
// Datagrams have longer headers than TCP, and their window does not adapt to the link's capacity.
// They thus help only where capacity is plentiful or packets are lost at random. Misclassifying a
// link as slow costs little: frames then use TCP, and are still resent as datagrams if TCP stalls.
#pragma once

#include "channel/paths.h"

namespace quorate::channel {

class LinkSpeed {
public:
    /// The longest round trip that counts as a LAN's.
    static constexpr Nanos lan_round_trip = std::chrono::milliseconds(2);

    /// Returns whether the path's latest round trips exceed its minimum by a few milliseconds. A
    /// short queue causes this, but so does jitter.
    static bool has_queueing_delay(const Path& path) {
        return std::min(path.latest_round_trip, path.round_trip) >
               path.least_round_trip + std::chrono::milliseconds(5);
    }
    /// Returns whether the path's latest round trips indicate a long queue in the network.
    static bool has_queue(const Path& path) {
        return std::min(path.latest_round_trip, path.round_trip) >
               2 * path.least_round_trip + std::chrono::milliseconds(25);
    }
    /// Updates is_slow() and is_congested(). Call it after each round-trip sample of the path that
    /// TCP uses (Paths::of_stream()).
    void measure(const Path& path, Nanos now) {
        // Skip the update if the latest sample is fast but the smoothed round trip is slow, since
        // either may be wrong. The sample is too low if a traffic shaper let the first packet of a
        // burst pass undelayed. The smoothed value is too high if a process has stalled.
        const bool exceeds_lan = path.round_trip > lan_round_trip;
        if (!exceeds_lan || path.latest_round_trip > lan_round_trip) slow_.update(exceeds_lan, now);
        // If a queue is building, switch to TCP at once: more datagrams would lengthen it.
        if (has_queueing_delay(path)) slow_.activate(now);
        congested_.update(has_queue(path), now);
    }
    /// Returns whether the link has recently been slower than a LAN, or has shown queueing delay.
    bool is_slow(Nanos now) const { return now < slow_.until; }
    /// Returns whether the link has recently had a standing queue: has_queue() stayed true for 100
    /// ms. Packet loss on such a link indicates overload.
    bool is_congested(Nanos now) const { return now < congested_.until; }

private:
    /// A flag with hysteresis. update() sets the flag once `holds` has been true for 100 ms
    /// (CoDel's interval, RFC 8289). activate() sets the flag at once.
    ///
    /// The flag stays set for 10 s to prevent flapping. Otherwise a slow link could switch to TCP,
    /// see its round trip fall as a result, and switch straight back to datagrams.
    struct Condition {
        Nanos since = base::never;
        Nanos until = base::long_ago;

        void update(bool holds, Nanos now) {
            since = holds ? std::min(since, now) : base::never;
            if (holds && now - since >= std::chrono::milliseconds(100)) activate(now);
        }
        void activate(Nanos now) { until = now + std::chrono::seconds(10); }
    };
    Condition slow_;
    Condition congested_;
};

}  // namespace quorate::channel
