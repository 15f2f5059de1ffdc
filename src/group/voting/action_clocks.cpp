#include "group/voting/action_clocks.h"

#include "base/text.h"

namespace quorate::group {

Nanos ActionClocks::read(ActionClock clock) const {
    if (clock != ActionClock::group) return context_.clock.action_time(clock);
    return group_clock_.known().read(context_.clock.now().raw);
}

Nanos ActionClocks::read_for(const consensus::ActionTerms& terms) const {
    return is_own_wall_clock(terms.clock) ? wall_clocks_.own().time_for(terms.tolerance)
                                          : read(terms.clock);
}

bool ActionClocks::is_own_wall_clock(ActionClock clock) const {
    return wall_clocks_.are_used() && clock == context_.options.member.clock;
}

bool ActionClocks::uses_clock_of(const consensus::ActionTerms& terms) const {
    return terms.clock == context_.options.member.clock ||
           (terms.is_relative && terms.clock == ActionClock::group && wall_clocks_.are_used());
}

bool ActionClocks::is_comparison_pending() const {
    return wall_clocks_.are_used() && context_.now() < wall_clocks_.pending_until;
}

std::optional<Nanos> ActionClocks::error_of(ActionClock clock) const {
    if (clock == ActionClock::group) return group_clock_.known().error_at(context_.clock.now());
    const MemberOptions& member = context_.options.member;
    const bool stated = member.clock_error && clock == member.clock;
    return stated ? member.clock_error : context_.clock.error_bound(clock);
}

/// Returns the error bound of the action's clock, or nullopt if it is unknown. On the group clock,
/// adds the error that leader changes have accumulated since the request.
std::optional<Nanos> ActionClocks::error_for(const consensus::ActionTerms& terms) const {
    if (is_own_wall_clock(terms.clock)) return wall_clocks_.own().error(terms.is_relative);
    std::optional<Nanos> error = error_of(terms.clock);
    if (error && terms.clock == ActionClock::group && terms.strayed != Nanos{0}) {
        *error += group_clock_.known().error_accumulated_since(terms.strayed);
    }
    return error;
}

bool ActionClocks::good_enough_for(const consensus::ActionTerms& terms) const {
    if (!uses_clock_of(terms)) return false;
    const std::optional<Nanos> error = error_for(terms);
    return error && *error <= terms.tolerance;
}

bool ActionClocks::waits_for_group_time(const consensus::ActionTerms& terms) const {
    return terms.clock == ActionClock::group && uses_clock_of(terms) && !error_of(terms.clock);
}

bool ActionClocks::waits_for_measurement(const consensus::ActionTerms& terms) const {
    if (!is_own_wall_clock(terms.clock)) return waits_for_group_time(terms);
    return is_comparison_pending() && wall_clocks_.own().may_use_agreement(terms.is_relative) &&
           !good_enough_for(terms);
}

bool ActionClocks::must_wait(const io::RequestAction& request) const {
    const consensus::ActionTerms terms{.tolerance = request.tolerance,
                                       .clock = context_.options.member.clock,
                                       .is_relative = request.is_relative};
    // Under a seccomp filter, members do not query whether their clocks are synchronised until the
    // first timed action, because adjtimex() might kill the process. The majority time prefers
    // synchronised clocks, so it can shift just after that action. A deviation in this period may
    // be temporary, so delay the request instead of rejecting it.
    if (context_.now() - 2 * context_.timing().election_min < wall_clocks_.first_action_at &&
        !request.is_relative && explain_deviation(terms) && context_.clock.is_filtered())
        return true;
    if (!is_comparison_pending()) return false;
    if (!good_enough_for(terms)) return waits_for_measurement(terms);
    // Wait until the majority time is known, unless the action is due too soon. Without the
    // majority time, a wrong wall clock on this member or on the leader would go undetected.
    return !wall_clocks_.own().deviation() &&
           request.at > read(terms.clock) + request.timeout + 2 * context_.timing().heartbeat;
}

bool ActionClocks::doubts_rejection(const consensus::ActionTerms& terms) const {
    return is_own_wall_clock(terms.clock) && is_comparison_pending() &&
           !wall_clocks_.own().deviation() && !terms.leaves_time(stamp(terms.clock));
}

std::optional<std::string> ActionClocks::explain_deviation(
    const consensus::ActionTerms& terms) const {
    const auto measured =
        is_own_wall_clock(terms.clock) ? wall_clocks_.own().deviation() : std::nullopt;
    if (!measured || measured->proven <= terms.tolerance) return std::nullopt;
    return "this member's " + std::string(to_string(terms.clock)) +
           " clock differs from the majority's by at least " +
           base::in_milliseconds(std::chrono::ceil<std::chrono::microseconds>(measured->proven)) +
           " ms, which exceeds the action's tolerance of " +
           base::in_milliseconds(terms.tolerance) + " ms: check the hosts' time services";
}

std::string ActionClocks::explain_unsuitable_clock(const consensus::ActionTerms& terms) const {
    const std::string clock(to_string(terms.clock));
    const ActionClock ours = context_.options.member.clock;
    if (auto deviation = explain_deviation(terms)) return *deviation;
    if (!uses_clock_of(terms)) {
        return "the action uses the " + clock + " clock, but this member uses the " +
               std::string(to_string(ours)) + " clock: configure the same clock on all members";
    }
    const std::optional<Nanos> error = error_for(terms);
    if (!error && terms.clock == ActionClock::group) {
        return "this member is not synchronised with the group clock (for example, it has just "
               "joined, or its host was suspended): retry after one heartbeat";
    }
    if (!error) {
        return "the kernel reports no error bound for the " + clock +
               " clock: synchronise it (NTP, PTP), use the group clock, "
               "or set the bound with MemberOptions::clock_error";
    }
    if (terms.clock == ActionClock::group && *error >= GroupClock::lost) {
        return "the group clock was reset after the action was requested: request it again";
    }
    return "the clock's error bound of " + std::to_string(error->count() / 1000) +
           " us exceeds the action's tolerance of " +
           std::to_string(terms.tolerance.count() / 1000) +
           " us: improve clock synchronisation, or raise the tolerance";
}

consensus::Stamp ActionClocks::stamp(ActionClock clock) const {
    const std::optional<Nanos> error = error_of(clock);
    const auto measured = is_own_wall_clock(clock) ? wall_clocks_.own().deviation() : std::nullopt;
    if (measured && (!error || measured->error < *error || measured->proven > *error))
        return {measured->majority_time - measured->error,
                measured->majority_time + measured->error};
    if (!error) return {};
    const Nanos reading = read(clock);
    // This wall clock has not been checked against the majority time yet and may be ahead, so
    // return an interval without a lower bound. The group uses lower bounds to decide that an
    // action's time has passed, and then drops the action for good. A clock that is ahead could
    // thus drop actions that are not due yet.
    if (is_own_wall_clock(clock) && !measured && is_comparison_pending())
        return {.latest = reading + *error};
    const Nanos strayed = clock == ActionClock::group ? group_clock_.known().strayed : Nanos{0};
    return {reading - *error, reading + *error, strayed};
}

consensus::Stamp ActionClocks::stamp_for(const consensus::ActionTerms& terms) const {
    const consensus::Stamp now = stamp(terms.clock);
    if (now.strayed == Nanos{0} || terms.strayed == Nanos{0}) return now;
    const Nanos shift = group_clock_.known().error_accumulated_since(terms.strayed);
    return {now.earliest - shift, now.latest + shift, terms.strayed};
}

/// Chooses the clock on which to schedule the action, and returns the action's parameters. The
/// default is this member's configured clock. A wall clock is kept where possible, because it
/// survives a restart of all members and the group clock does not.
///
/// The group clock is chosen instead if the action was requested with a delay (rather than for an
/// absolute time), and only the group clock is accurate enough for the action's tolerance.
consensus::ActionTerms ActionClocks::choose_clock(const io::RequestAction& request) const {
    const MemberOptions& member = context_.options.member;
    const Nanos margin = request.margin > Nanos{0} ? request.margin : context_.timing().heartbeat;
    consensus::ActionTerms terms{request.at, request.tolerance, margin, member.clock};
    if (!request.is_relative || !request.based_on || !wall_clocks_.are_used()) return terms;

    const Moment now = context_.clock.now();
    const Nanos left =
        request.at - request.based_on->time - (now.elapsed - request.based_on->taken_at);
    const bool was_stepped =
        std::chrono::abs(read(member.clock) + left - request.at) > terms.tolerance;
    const bool is_fit = good_enough_for(terms) && !was_stepped &&
                        wall_clocks_.majority_time.median.scatter <= terms.tolerance;
    terms.is_relative = true;
    if (is_fit || member.clock_error > terms.tolerance) return terms;

    consensus::ActionTerms moved = terms;
    moved.clock = ActionClock::group;
    moved.at = std::min(group_clock_.known().read(now.raw) + left, base::never - Nanos{1});
    moved.origin = request.at - moved.at;
    return good_enough_for(moved) ? moved : terms;
}

Result<consensus::ActionTerms> ActionClocks::terms_for(const io::RequestAction& request) const {
    consensus::ActionTerms terms = choose_clock(request);
    if (!good_enough_for(terms)) {
        return Error{ErrorCode::clock_unsynchronised, explain_unsuitable_clock(terms)};
    }
    const GroupTime& known = group_clock_.known();
    if (terms.clock == ActionClock::group) terms.strayed = known.strayed;
    if (terms.clock == ActionClock::group && request.based_on && !terms.is_relative) {
        const Moment now = context_.clock.now();
        const Nanos age = now.elapsed - request.based_on->taken_at;
        const Nanos shift = known.read(now.raw) - age - request.based_on->time;
        const Nanos allowed = terms.tolerance - known.error_at(now).value_or(GroupClock::lost) +
                              GroupTime::grown(age, context_.options.raw_drift_ppm);
        if (request.is_relative) {
            terms.at = std::min(terms.at + shift, base::never - Nanos{1});
        } else if (std::chrono::abs(shift) > allowed) {
            return Error{ErrorCode::clock_unsynchronised,
                         "the group clock has moved by " + base::in_milliseconds(shift) +
                             " ms since it was read, which the action's tolerance does not allow: "
                             "compute the action's time again"};
        }
    }
    if (terms.at <= read(terms.clock) + request.timeout) {
        return Error{ErrorCode::too_late,
                     "the action's time must be later than now plus the vote's timeout: use a "
                     "later time or a shorter timeout"};
    }
    return terms;
}

bool ActionClocks::needs_stamp(const consensus::Command& command) {
    const auto* open = std::get_if<consensus::OpenPoll>(&command);
    return (open != nullptr && open->action) ||
           std::holds_alternative<consensus::CancelAction>(command);
}

bool ActionClocks::must_defer(const consensus::Command& command,
                              const consensus::StateMachine& machine) const {
    if (!needs_stamp(command)) return false;
    if (const auto* open = std::get_if<consensus::OpenPoll>(&command))
        return doubts_rejection(*open->action);
    const PollId id = std::get<consensus::CancelAction>(command).poll;
    const consensus::Poll* poll = machine.find_poll(id);
    if (poll != nullptr && poll->action) return doubts_rejection(*poll->action);
    const auto armed = machine.actions().find(id);
    return armed != machine.actions().end() && doubts_rejection(armed->second.terms);
}

void ActionClocks::put_stamp_on(consensus::Command& command,
                                const consensus::StateMachine& machine) const {
    if (auto* open = std::get_if<consensus::OpenPoll>(&command)) {
        open->stamp = stamp(open->action->clock);
        return;
    }
    auto& cancel = std::get<consensus::CancelAction>(command);
    const consensus::Poll* poll = machine.find_poll(cancel.poll);
    const auto armed = machine.actions().find(cancel.poll);
    cancel.stamp = {};
    if (poll != nullptr && poll->action) {
        cancel.stamp = stamp(poll->action->clock);
    } else if (armed != machine.actions().end()) {
        cancel.stamp = stamp_for(armed->second.terms);
    }
}

}  // namespace quorate::group
