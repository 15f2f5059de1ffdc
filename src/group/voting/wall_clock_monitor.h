// Measures the members' wall clocks against each other, and maintains WallClocks
// (docs/internals/polls.md, Wall clocks). Timekeeper drives it.
//
// The *group clock* is the time base that the leader distributes. Each follower reports the offset
// of its wall clock from the group clock in an AppendReply. The leader returns the median of the
// voters' offsets in an Append. Each member stores the median relative to CLOCK_MONOTONIC_RAW, so
// that it can detect a step of its wall clock even without a leader.
#pragma once

#include <optional>

#include "group/core/services.h"
#include "group/core/wall_clock.h"
#include "group/voting/clock_median.h"
#include "group/voting/group_clock.h"

namespace quorate::group {

class WallClockMonitor : Services {
public:
    WallClockMonitor(const Services& services, const GroupClock& clock, WallClocks& wall_clocks)
        : Services(services), clock_(clock), wall_clocks_(wall_clocks) {}

    /// Restarts the measurement if the leader or term has changed. Call it after each Raft step,
    /// once GroupClock::lead() or GroupClock::rest() has recorded whether this member leads.
    void on_raft_step();
    /// Returns the offset of this member's wall clock from the group clock, or nullopt if the
    /// member uses no wall clock, does not know the group time or is an observer of several voters.
    std::optional<wire::WallSample> sample();

    // ---- leader ----
    void record(MemberId follower, const wire::WallSample& sample);
    /// Computes the median again. Call it once per heartbeat.
    void update_median();
    /// Returns the median relative to the group clock, or nullopt while too few voters have
    /// reported.
    std::optional<base::ClockMedian> median() const;

    // ---- follower ----
    /// Adopts the median that the leader sent in `tick`. Pass `tick` to GroupClock::learn() first.
    void learn(const wire::Tick& tick);

private:
    struct Report {
        wire::WallSample sample;
        Nanos received_at{};  ///< Moment::raw
        Nanos stepped{};      ///< see ObservedClock
    };

    bool trusts_own_clock();
    Nanos own_bound() const;
    void store(MemberId id, const wire::WallSample& sample);
    bool collect_samples();
    bool would_split_action(const base::ClockMedian& known, const base::ClockMedian& median) const;
    std::optional<base::ClockMedian> known_median() const;
    void adopt(base::ClockMedian median);

    const GroupClock& clock_;
    WallClocks& wall_clocks_;
    std::pair<MemberId, raft::Term> leader_;
    Nanos led_since_{};
    /// True if the kernel reported the wall clock as synchronised when it was last queried.
    bool is_synchronised_ = false;
    /// On a witness, the kernel's error bound at that time; 0 if there was none.
    Nanos kernel_bound_{};
    Nanos queried_kernel_at_ = base::long_ago;
    /// Lets median() detect a stale median. The median is an offset from the group clock, so it is
    /// valid only while that clock's accumulated error (GroupTime::strayed) still equals this
    /// value. 0 if the last update_median() produced no median.
    Nanos measured_on_{};
    base::RecyclingMap<MemberId, Report> reports_;
    base::RecyclingVector<wire::WallSample> samples_;
    base::RecyclingVector<ObservedClock> observed_;  ///< the same samples, with their steps
};

}  // namespace quorate::group
