// Measures the two durations by which incarnations are ranked (ranking.h):
// - the *age*: the time since the founding or, after `quorate recover`, since the first start;
// - the time for which the incarnation has been *led*, that is, has never lacked a leader for
//   longer than a failover may take.
//
// Both come from monotonic clocks, so a wrong date does not affect them. A member knows only lower
// bounds, and adopts greater ones from the HelloReplies of its incarnation. A durable member also
// stores the age, which then lacks only the time between its last write and a reboot's end. A
// recovery adds that time from the wall clock.
//
// The same replies spread the incarnation's *origin*: the version of the state that it carried
// over.
//
// A member creates a new AgeTracker for each incarnation that it enters.
#pragma once

#include <optional>

#include "group/core/services.h"

namespace quorate::group {

class AgeTracker : Services {
public:
    explicit AgeTracker(const Services& services);

    /// Continues from the age in the data directory. Call it if the incarnation was read from
    /// there.
    void recovered(const std::optional<io::Age>& stored);
    /// Adopts the durations in the latest reply of `peer`, if it is in this incarnation.
    void learn_from(const Peer& peer);
    void on_heartbeat();
    void store_age();

    Nanos age() const;
    /// Returns 0 if this member has heard no leader recently.
    Nanos led_for() const;
    /// Returns nullopt if the incarnation started empty, or if this member has not learned more.
    const std::optional<wire::LogEnd>& origin() const { return origin_; }

private:
    Nanos longest_failover() const;
    bool is_led() const { return led_at_ + longest_failover() >= context_.now(); }

    Nanos founded_at_ = now();
    /// The start and the end (so far) of the latest period in which the incarnation was led.
    Nanos led_since_{};
    Nanos led_at_ = base::long_ago;
    const Nanos entered_at_ = now();
    Nanos store_at_;
    std::optional<wire::LogEnd> origin_;
};

}  // namespace quorate::group
