// Classifies a link by its round trip, so that a channel can choose the first route of its frames.
//
// Datagrams have longer headers than TCP and no congestion window, so they pay off only where
// capacity is plentiful or packets are lost at random. A wrong verdict is cheap: the link then
// performs as it does with TCP, and datagrams still repair it.
#pragma once

#include "channel/paths.h"

namespace quorate::channel {

class LinkSpeed {
public:
    /// Call it for each new round trip of the fastest path.
    void measure(const Path& path, Nanos now) {
        using namespace std::chrono_literals;
        const Nanos round_trip = std::min(path.latest_round_trip, path.round_trip);
        slow_.update(round_trip > 2ms, now);
        congested_.update(round_trip > 2 * path.least_round_trip + 25ms, now);
    }
    /// Returns whether the link is longer or narrower than a LAN.
    bool is_slow(Nanos now) const { return now < slow_.until; }
    /// Returns whether the link has a standing queue, so that losses indicate overload.
    bool is_congested(Nanos now) const { return now < congested_.until; }

private:
    /// A high round trip changes the route only if it lasts for CoDel's interval (RFC 8289). The
    /// verdict
    /// then stands for 10 s, because the new route may itself lower the round trip.
    struct Condition {
        Nanos since = base::never;
        Nanos until = base::long_ago;

        void update(bool holds, Nanos now) {
            since = holds ? std::min(since, now) : base::never;
            if (holds && now - since >= std::chrono::milliseconds(100))
                until = now + std::chrono::seconds(10);
        }
    };
    Condition slow_;
    Condition congested_;
};

}  // namespace quorate::channel
