#include "group/voting/action_clocks.h"

#include "base/text.h"

namespace quorate::group {

Nanos ActionClocks::read(ActionClock clock) const {
    if (clock != ActionClock::group) return context_.clock.action_time(clock);
    return group_clock_.known().read(context_.clock.now().raw);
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
    std::optional<Nanos> error = error_of(terms.clock);
    if (error && terms.clock == ActionClock::group && terms.strayed != Nanos{0}) {
        *error += group_clock_.known().error_accumulated_since(terms.strayed);
    }
    return error;
}

bool ActionClocks::good_enough_for(const consensus::ActionTerms& terms) const {
    if (terms.clock != context_.options.member.clock) return false;
    const std::optional<Nanos> error = error_for(terms);
    return error && *error <= terms.tolerance;
}

bool ActionClocks::waits_for_group_time(const consensus::ActionTerms& terms) const {
    return terms.clock == ActionClock::group && context_.options.member.clock == terms.clock &&
           !error_of(terms.clock);
}

std::string ActionClocks::explain_unsuitable_clock(const consensus::ActionTerms& terms) const {
    const std::string clock(to_string(terms.clock));
    const ActionClock ours = context_.options.member.clock;
    if (terms.clock != ours) {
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
               " clock: synchronise it (NTP, PTP), use the group clock, or set the bound with "
               "MemberOptions::clock_error";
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
    if (!error) return {};
    const Nanos reading = read(clock);
    const Nanos strayed = clock == ActionClock::group ? group_clock_.known().strayed : Nanos{0};
    return {reading - *error, reading + *error, strayed};
}

consensus::Stamp ActionClocks::stamp_for(const consensus::ActionTerms& terms) const {
    const consensus::Stamp now = stamp(terms.clock);
    if (now.strayed == Nanos{0} || terms.strayed == Nanos{0}) return now;
    const Nanos shift = group_clock_.known().error_accumulated_since(terms.strayed);
    return {now.earliest - shift, now.latest + shift, terms.strayed};
}

Result<consensus::ActionTerms> ActionClocks::terms_for(const io::RequestAction& request) const {
    const Nanos margin = request.margin > Nanos{0} ? request.margin : context_.timing().heartbeat;
    consensus::ActionTerms terms{request.at, request.tolerance, margin,
                                 context_.options.member.clock};
    if (!good_enough_for(terms)) {
        return Error{ErrorCode::clock_unsynchronised, explain_unsuitable_clock(terms)};
    }
    const GroupTime& known = group_clock_.known();
    if (terms.clock == ActionClock::group) terms.strayed = known.strayed;
    if (terms.clock == ActionClock::group && request.based_on) {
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

void ActionClocks::put_stamp_on(consensus::Command& command,
                                const consensus::StateMachine& machine) const {
    if (auto* open = std::get_if<consensus::OpenPoll>(&command)) {
        open->stamp = stamp(open->action->clock);
        // A requester of version 0.1.0 does not state which clock it has read.
        if (open->action->strayed == Nanos{0}) open->action->strayed = open->stamp.strayed;
        return;
    }
    auto& cancel = std::get<consensus::CancelAction>(command);
    const consensus::Poll* poll = machine.find_poll(cancel.poll);
    const auto armed = machine.actions().find(cancel.poll);
    cancel.stamp = {};
    if (poll != nullptr && poll->action) cancel.stamp = stamp(poll->action->clock);
    if (armed != machine.actions().end()) cancel.stamp = stamp_for(armed->second.terms);
}

}  // namespace quorate::group
