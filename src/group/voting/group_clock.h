// Synchronises the group clock, a time base that all members share. Each member estimates the
// offset between group time and its own CLOCK_MONOTONIC_RAW. GroupClock computes the estimate and
// does no I/O. Timekeeper connects it to the group's loop.
//
// Group time is the leader's raw clock plus an offset. A follower measures it with timestamps that
// are piggybacked on heartbeats:
//
//   follower sends an AppendReply at raw time t1     leader receives it at group time `heard`
//   leader sends an Append at group time `told`      follower receives it at raw time t4
//
// A frame always arrives after it was sent. So the offset (group time minus the follower's clock)
// lies in the interval `[told - t4, heard - t1]`, even if the network delays are asymmetric. The
// follower widens its previous interval by the maximum clock drift, and intersects the result with
// the new interval.
//
//   clock.lead(now, term);                        // leader, once elected
//   clock.hear(from, reply_raw, now);             // leader, for each AppendReply received
//   frame.tick = clock.tick_for(follower, now);   // leader, for each Append sent
//   clock.learn(term, *frame.tick, now);          // follower, for each Append received
//   clock.known().read(now.raw);
//
// A new leader continues from the midpoint of its own interval, and permanently adds the possible
// error of that choice to the accumulated error, GroupTime::strayed. Actions that were agreed
// earlier may be off by that amount. After a system suspend, a follower has no error bound until
// the next exchange.
//
// The group time does not go back as long as any running member has an estimate of it:
// - Voters report their estimates to a candidate. A new leader without an estimate of its own
//   continues from the best reported estimate.
// - If the leader's clock is still behind a follower's estimate, the follower keeps its estimate.
//   The follower reports that estimate to the leader until the leader's clock has jumped forward.
#pragma once

#include <optional>

#include "base/group_time.h"
#include "base/recycling.h"
#include "raft/messages.h"
#include "wire/frame.h"

namespace quorate::group {

using base::GroupTime;
using base::Moment;
using base::Nanos;

class GroupClock {
public:
    /// If the accumulated error (GroupTime::strayed) changes by at least this much, the group time
    /// has jumped by an unknown amount. The value exceeds every action's tolerance, so an action
    /// that was scheduled on the group clock before the jump is reported as missed.
    static constexpr Nanos lost = std::chrono::hours(2);

    explicit GroupClock(std::int64_t drift_ppm) : drift_ppm_(drift_ppm) {}

    /// Call when this member enters `incarnation`. The clock keeps running, but its error bound is
    /// unknown until the next measurement.
    void enter(IncarnationId incarnation, const Moment& now);

    // ---- candidate ----
    /// Records a voter's estimate of the group time, so that this candidate can continue the clock
    /// if elected. Only the best estimate is kept: the one with the smallest error bound or, if
    /// none has a bound, the one furthest ahead.
    ///
    /// `asked_at` is when the vote was requested (Moment::elapsed), and gives the round-trip time.
    /// `last_term` is the term of the candidate's last log entry. An error bound measured before
    /// that term is ignored.
    void consider(const wire::ClockReport& report, Nanos asked_at, raft::Term last_term,
                  const Moment& now);

    // ---- leader ----
    /// Makes this member the time source for `term`. Repeated calls for the same term are harmless.
    void lead(const Moment& now, raft::Term term);
    bool leads() const { return leads_; }
    /// Stops being the time source, if this member was. Another leader may have taken over
    /// unnoticed up to `unheard` ago, so the error bound includes the clock drift since that time.
    void rest(const Moment& now, Nanos unheard);
    /// Records an AppendReply that just arrived. `its_raw` is the follower's raw clock when it sent
    /// the reply.
    void hear(MemberId follower, Nanos its_raw, const Moment& now);
    void forget(MemberId follower) { answers_.erase(follower); }
    /// Returns the timestamps for an Append that is about to be sent to `follower`.
    wire::Tick tick_for(MemberId follower, const Moment& now);
    /// Advances the leader's clock to the time in another member's `report`, if the leader is
    /// behind by more than the report's error bound plus a small margin. Does nothing on a
    /// follower.
    void catch_up(const wire::ClockReport& report, const Moment& now);

    // ---- follower ----
    /// Updates the estimate from an Append that just arrived from the leader of the current `term`.
    void learn(raft::Term term, const wire::Tick& tick, const Moment& now);
    /// Returns true while this member ignores its leader's clock, because that clock is behind.
    bool is_ahead() const { return is_ahead_; }
    /// Returns this member's estimate of the group time, or nullopt if it has never had an estimate
    /// with a known error bound.
    std::optional<wire::ClockReport> report(const Moment& now) const;

    const GroupTime& known() const { return time_; }

private:
    struct Interval {
        Nanos low;
        Nanos high;
        bool is_possible() const { return low <= high; }
    };
    void notice_sleep(const Moment& now);
    void drop_bound();
    void break_continuity(const Moment& now);
    bool is_ahead_of(Nanos offset, const Moment& now) const;
    void take(const Interval& offsets, const Moment& now);

    const std::int64_t drift_ppm_;
    GroupTime time_;
    /// The last value of `time_` that had an error bound. report() uses it while `time_` has none.
    GroupTime last_bounded_;
    /// The best estimate of the group time that voters have sent to this candidate. lead() uses it
    /// if `time_` has no error bound. Cleared when a leader's timestamps arrive.
    GroupTime offered_;
    bool is_ahead_ = false;
    bool leads_ = false;
    /// When the last resume from suspend was detected, or enter() was called (Moment::raw). learn()
    /// ignores the timestamps of replies that this member sent earlier.
    Nanos awake_since_ = base::long_ago;
    Nanos reported_error_{};  ///< The accumulated error that the most recent leader reported.
    struct Answer {
        Nanos asked;
        Nanos heard;
    };
    /// On the leader, the timestamps of each follower's last reply.
    base::RecyclingMap<MemberId, Answer> answers_;
};

}  // namespace quorate::group
