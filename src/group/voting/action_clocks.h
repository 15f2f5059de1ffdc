// Reads the clocks that timed actions are scheduled on, and checks their error bounds against an
// action's tolerance (docs/internals/polls.md, Actions).
//
//   if (!clocks.good_enough_for(terms)) refuse(clocks.explain_unsuitable_clock(terms));
//   clocks.put_stamp_on(command, machine);      // on the leader
#pragma once

#include <optional>
#include <string>

#include "consensus/state_machine.h"
#include "group/core/context.h"
#include "group/core/wall_clock.h"
#include "group/voting/group_clock.h"

namespace quorate::group {

class ActionClocks {
public:
    /// `group_clock` is the time source for ActionClock::group.
    ActionClocks(const Context& context, const GroupClock& group_clock)
        : context_(context), group_clock_(group_clock) {}

    WallClocks& wall() { return wall_clocks_; }
    const WallClocks& wall() const { return wall_clocks_; }
    Nanos read(ActionClock clock) const;
    /// Returns the current time for deciding whether the action is due: normally the reading of the
    /// action's clock. Returns the majority time instead if the action uses this member's wall
    /// clock, and the wall clock is provably off by more than the action's tolerance.
    Nanos read_for(const consensus::ActionTerms& terms) const;
    bool is_own_wall_clock(ActionClock clock) const;
    /// Returns true while this member uses a wall clock and waits for the first majority time from
    /// the current or next leader. The wait times out if a leader sends none.
    bool is_comparison_pending() const;
    /// Returns false if the action's requester and this member are configured with different
    /// clocks.
    bool uses_clock_of(const consensus::ActionTerms& terms) const;
    /// Returns true if this member uses the action's clock, and that clock's error bound is known
    /// and within the action's tolerance.
    bool good_enough_for(const consensus::ActionTerms& terms) const;
    /// Returns true if both the action and this member use the group clock, but this member has yet
    /// to synchronise with the leader.
    bool waits_for_group_time(const consensus::ActionTerms& terms) const;
    /// Returns true if good_enough_for() is false, but an imminent measurement may change that.
    bool waits_for_measurement(const consensus::ActionTerms& terms) const;
    /// Returns true if proposing `request` must wait for a pending clock measurement, such as the
    /// first comparison with the majority time (the median of the voters' wall clocks).
    bool must_wait(const io::RequestAction& request) const;
    /// Returns true if the leader must wait before it rejects the action as too late. That is the
    /// case if the action is too late by the leader's wall clock, but that clock may be wrong
    /// because its check against the majority time is still pending.
    bool doubts_rejection(const consensus::ActionTerms& terms) const;
    /// Returns an error message if the wall clock is provably too far from the majority time.
    std::optional<std::string> explain_deviation(const consensus::ActionTerms& terms) const;
    /// Returns an error message that explains why good_enough_for() is false and how to fix it.
    std::string explain_unsuitable_clock(const consensus::ActionTerms& terms) const;
    /// Returns an interval that contains the current time on `clock`: normally the clock's reading
    /// plus and minus its error bound. If the majority time has a smaller error or proves the clock
    /// wrong, the interval is built from the majority time instead. If no error bound is known, the
    /// interval is infinite.
    consensus::Stamp stamp(ActionClock clock) const;
    /// Returns stamp() for the action's clock. If the action uses the group clock, the interval is
    /// widened by the error that has accumulated since the action was requested.
    consensus::Stamp stamp_for(const consensus::ActionTerms& terms) const;
    /// Returns the action's parameters to propose for the component's `request`. Errors:
    /// clock_unsynchronised, too_late.
    Result<consensus::ActionTerms> terms_for(const io::RequestAction& request) const;
    /// Returns true if the leader must timestamp `command`, because it opens or cancels an action.
    static bool needs_stamp(const consensus::Command& command);
    /// Returns true if the leader must postpone `command` until it has checked its wall clock
    /// against the majority time. That applies if `command` opens or cancels an action for which
    /// doubts_rejection() is true.
    bool must_defer(const consensus::Command& command,
                    const consensus::StateMachine& machine) const;
    /// Writes the leader's timestamp into `command`, replacing any value that the proposer set.
    void put_stamp_on(consensus::Command& command, const consensus::StateMachine& machine) const;

private:
    consensus::ActionTerms choose_clock(const io::RequestAction& request) const;
    std::optional<Nanos> error_of(ActionClock clock) const;
    std::optional<Nanos> error_for(const consensus::ActionTerms& terms) const;

    const Context& context_;
    const GroupClock& group_clock_;
    WallClocks wall_clocks_{context_.clock, context_.options.member};
};

}  // namespace quorate::group
