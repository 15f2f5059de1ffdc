#include "group/reconfiguration/retiming_tracker.h"

#include <algorithm>
#include <tuple>

#include "base/drift.h"
#include "base/text.h"
#include "group/reconfiguration/resize_tracker.h"

namespace quorate::group {

namespace {
/// Returns a sort key that orders timings from older to newer by their number of changes,
/// `retimings`. The timeouts and the heartbeat break ties, because the sides of a partition may
/// reach different timings by the same number of changes.
auto lateness_of(std::uint32_t retimings, const Timing& timing) {
    return std::tuple(retimings, timing.election_min, timing.election_max, timing.peer_timeout,
                      timing.heartbeat);
}

bool follows_retiming(const Context& context, const wire::Standing& standing) {
    return (context.retimed.ever || standing.retimings > 0) && !context.is_leaderless();
}
}  // namespace

GroupSpec spec_once_retimed(const Context& context, GroupSpec spec,
                            const wire::Standing& standing) {
    if (follows_retiming(context, standing)) spec.timing = context.timing();
    return spec;
}

bool is_retimed(const GroupState& group) {
    bool retimed = group.machine->founding().retimings > 0;
    if (retimed) return true;
    group.for_each_unapplied([&](const consensus::Command& command) {
        retimed |= std::holds_alternative<consensus::Retime>(command);
    });
    return retimed;
}

void RetimingTracker::started(bool has_state) {
    started_at_ = context_.time.raw;
    if (adopts_timing()) {
        // Count the configured timing as a run-time change. This member then yields to a leader's
        // timing, and a group that it founds admits members with any timing.
        context_.retimed.ever = true;
        context_.retimed.count = 1;
        if (has_state) return;
    }
    withhold_for(context_.timing().election_min);
}

void RetimingTracker::recovered(const Timing& stored) {
    if (!adopts_timing()) return;
    take(stored, context_.retimed.count);
    Nanos& lease = context_.retimed.configured_lease;
    lease = std::max<Nanos>(lease, stored.election_min);
    withhold_for(stored.election_min);
}

/// Extends the startup wait to last at least `promise` from the start of this process, plus a
/// margin for clock drift. Just before it exited, this member's previous process may have granted a
/// leader a lease of that length.
void RetimingTracker::withhold_for(Nanos promise) {
    hold_off_.withhold(started_at_ +
                       base::longer_than(promise, context_.options.member.clock_drift));
}

void RetimingTracker::extend_startup_wait() {
    if (!context_.retimed.ever && !is_retimed(group_)) return;
    withhold_for(longest_in_log());
    group_.raft->withhold(hold_off_.withhold_until());
}

Nanos RetimingTracker::longest_in_log() const {
    Nanos longest = group_.machine->longest_lease();
    group_.for_each_unapplied([&](const consensus::Command& command) {
        const auto* retime = std::get_if<consensus::Retime>(&command);
        if (retime != nullptr) longest = std::max(longest, retime->timing.election_min);
    });
    return longest;
}

void RetimingTracker::expect_leases_of(Nanos longest) {
    context_.retimed.former_lease = longest;
    group_.raft->expect_leases_of(context_.time, context_.longest_lease());
}

bool RetimingTracker::take(const Timing& timing, std::uint32_t retimings) {
    context_.retimed.count = retimings;
    context_.retimed.ever = true;
    if (std::exchange(context_.options.spec.timing, timing) == timing) return false;
    context_.retimed.at = context_.now();
    context_.wake_at(context_.now());
    context_.status_changed();
    context_.log_info("timing changed: heartbeat " + base::in_milliseconds(timing.heartbeat) +
                      " ms, election timeout " + base::in_milliseconds(timing.election_min) +
                      " to " + base::in_milliseconds(timing.election_max) + " ms, peer timeout " +
                      base::in_milliseconds(timing.peer_timeout) + " ms");
    return true;
}

void RetimingTracker::follow(raft::Index index) {
    const consensus::Founding& agreed = group_.machine->founding();
    // If the timing was never changed at run time, do not adopt the stored timing. A durable member
    // that was restarted with a different timing must keep it, so that the group refuses the
    // mismatch.
    if (agreed.retimings == 0 && !context_.retimed.ever) return;
    const Timing& timing = agreed.spec.timing;
    if (take(timing, agreed.retimings)) {
        group_.raft->retime(context_.time, timing.heartbeat, timing.election_min,
                            timing.election_max, index);
    }
    expect_leases_of(longest_in_log());
}

/// The leader waits for one lease length of the previous timing before it proposes FinishRetime.
/// The wait starts once this member both leads and has applied the Retime entry, because no lease
/// under the previous timing can begin after that.
std::optional<consensus::FinishRetime> RetimingTracker::finish() {
    const auto& retiming = group_.machine->retiming();
    if (!retiming || !group_.leads()) return std::nullopt;
    const Nanos now = context_.time.elapsed;
    if (wait_.incarnation != group_.incarnation() || wait_.term != group_.term() ||
        wait_.since != retiming->since) {
        wait_ = {
            group_.incarnation(), group_.term(), retiming->since,
            now + base::longer_than(retiming->former_lease, context_.options.member.clock_drift)};
    }
    if (now < wait_.until) return std::nullopt;
    wait_.until = now + context_.timing().election_max;  // Retry in case the entry is lost.
    return consensus::FinishRetime{retiming->since};
}

void RetimingTracker::consider(MemberId from, const wire::HelloReply& reply, bool is_joining) {
    if (group_.raft || !follows_retiming(context_, reply.standing)) return;
    // Ignore `durable` if this member is an observer, because an observer without a data directory
    // may join both durable and volatile groups.
    GroupSpec theirs = spec_once_retimed(context_, reply.spec, reply.standing);
    if (context_.options.member.role == Role::observer)
        theirs.durable = context_.options.spec.durable;
    if (!differ_in_size_alone(theirs, context_.options.spec)) return;
    const wire::Standing& standing = reply.standing;
    const bool decides = standing.leader == from && standing.lease;
    const bool later = lateness_of(standing.retimings, reply.spec.timing) >
                       lateness_of(context_.retimed.count, context_.timing());
    withhold_for(reply.spec.timing.election_min);
    // Also record the peer's lease length in configured_lease. The startup wait is not enough,
    // because it ends early if all members accept a founding. Observers take no part in a founding,
    // so one may still hold a lock from an earlier incarnation for a full lease length.
    Nanos& lease = context_.retimed.configured_lease;
    lease = std::max<Nanos>(lease, reply.spec.timing.election_min);
    if (decides || (later && (standing.quorum || !is_joining))) {
        take(reply.spec.timing, standing.retimings);
    }
}

}  // namespace quorate::group
