// Classifies a link by its round-trip time. Datagrams have longer headers than TCP, and their
// window does not adapt to the link's capacity. They thus help only where capacity is plentiful or
// packets are lost at random. Misclassifying a link as slow costs little: frames then use TCP, and
// are still resent as datagrams if TCP stalls.
#pragma once

#include "channel/paths.h"
#include "channel/timers.h"

namespace quorate::channel {

class LinkSpeed {
public:
    /// Call it after each round-trip sample of the path that TCP uses (Paths::of_stream()).
    void measure(const Path& path, Nanos now) {
        using std::chrono::milliseconds;
        const Nanos recent = std::min(path.latest_round_trip, path.round_trip);
        slow_.update(path.round_trip > milliseconds(2), now);
        // If a queue is building, switch to TCP at once: more datagrams would lengthen it.
        if (recent > path.least_round_trip + milliseconds(5)) slow_.activate(now);
        congested_.update(recent > 2 * path.least_round_trip + milliseconds(25), now);
    }
    /// Returns whether the link has recently been slower than a LAN, or has shown queueing delay.
    bool is_slow(Nanos now) const { return slow_.active.is_running(now); }
    /// Returns whether the link has recently had a standing queue, so that loss indicates overload.
    bool is_congested(Nanos now) const { return congested_.active.is_running(now); }

private:
    /// Becomes active once `holds` has been true for 100 ms (CoDel's interval, RFC 8289). It stays
    /// active for 10 s, or a link could switch to TCP, see its round trip fall, and switch back.
    struct Condition {
        Timer onset;
        Timer active;

        void update(bool holds, Nanos now) {
            holds ? onset.advance(now + std::chrono::milliseconds(100)) : onset.stop();
            if (onset.has_expired(now)) activate(now);
        }
        void activate(Nanos now) { active.start(now + std::chrono::seconds(10)); }
    };
    Condition slow_;
    Condition congested_;
};

}  // namespace quorate::channel
