// The part of StatusSubsystem that explains what a member waits for (GroupStatus::waiting_for).
#include "group/status/status_subsystem.h"

#include <algorithm>

#include "group/membership/discovery_rules.h"
#include "group/membership/membership_subsystem.h"

namespace quorate::group {

namespace {

/// Returns whether a peer of this incarnation that was heard recently has reported a leader.
bool is_led_elsewhere(const Context& context, const GroupState& group, const Peers& peers) {
    const Nanos since = context.now() - fresh_for(context, peers) - context.timing().peer_timeout;
    return std::ranges::any_of(peers.all(), [&](const auto& each) {
        const Peer& peer = each.second;
        return !peer.is_dead() && peer.heard_at > since && peer.standing.quorum &&
               peer.standing.leader && peer.standing.leader != context.self &&
               peer.standing.incarnation == group.incarnation();
    });
}

}  // namespace

std::string StatusSubsystem::waiting_outside() const {
    const Joining& joining = membership_.joining();
    const std::string conflict = missing_.spec_conflict();
    if (joining.receives_state()) {
        return "for the group's state, of which " + std::to_string(joining.received_bytes()) +
               " bytes have arrived";
    }
    if (joining.is_under_way()) return "for the leader to admit this member and send the state";
    if (!may_found(context_)) {
        return "for a group with a quorum" +
               (conflict.empty() ? ": start its members" : ". " + conflict);
    }
    const GroupSpec& spec = context_.options.spec;
    const std::size_t present = visible_outsiders(context_, peers_).size() + 1;
    if (present >= spec.founders()) return "for the members that are present to found the group";
    if (spec.pair && !spec.durable && conflict.empty()) {
        return "for more members: start the other member of the pair, or check the seeds and the "
               "beacon. Only if its machine is off, run `quorate continue-alone` on this one, "
               "which starts with an empty state";
    }
    return "for more members: founding the group needs " + std::to_string(spec.founders()) +
           ", and this member sees " + std::to_string(present) + ". " +
           (conflict.empty() ? "Start the others, or check the seeds and the beacon" : conflict);
}

/// Returns what this member waits for, and the operator's next step, or an empty string. Reads
/// `silent_peer` and `other_leader` from `status`.
///
/// The text mentions `quorate recover` only if nothing suggests that the group still works.
std::string StatusSubsystem::waiting_for(const GroupStatus& status) const {
    const QuorumWatch& watch = membership_.watch();
    if (!context_.join_problem.empty()) return context_.join_problem;
    if (context_.is_leaderless()) return {};
    if (!group_.raft) return waiting_outside();
    if (group_.leader() && watch.has_confirmed_quorum())
        return context_.life.is_joined() ? leadership_.waiting_for()
                                         : "for the leader's log, to complete this member's join";
    if (!status.silent_peer.empty()) {
        return "for " + status.silent_peer +
               ", the other member of the pair: start it, reconnect it or free its disk. Only if "
               "its machine is off, run `quorate continue-alone` on this one";
    }
    if (is_led_elsewhere(context_, group_, peers_)) {
        return context_.stall_ended_at > context_.now() - context_.timing().peer_timeout
                   ? "for the leader, because this member has stalled: check this machine's load"
                   : "for the leader, which other members report: unless it has stalled, check "
                     "the network to it";
    }
    if (!status.other_leader.empty())
        return "for a leader of its own, beside another group with this name";
    if (const std::string conflict = missing_.spec_conflict(); !conflict.empty()) {
        return (watch.has_confirmed_quorum() ? "for an election. "
                                             : "for a quorum of the voters. ") +
               conflict + ". Start or reconnect any other missing member";
    }
    if (watch.has_confirmed_quorum()) {
        return "for an election. If it does not end, start the missing members, and check the "
               "disks and that the timing suits the network";
    }
    if (context_.options.spec.pair && !watch.is_led()) {
        return "for the other member of the pair, which may have writes that this member lacks: "
               "start or reconnect it";
    }
    if (!context_.life.is_joined())
        return "for the leader, to complete this member's join: check the others and the network";
    std::string text = "for a quorum of the voters: start or reconnect the others";
    if (context_.run > 0 && context_.options.member.role == Role::member && !watch.is_led()) {
        text +=
            ". This member holds the group's data. Only if no member has a quorum and most are "
            "permanently lost, see `quorate recover --help`";
    }
    return text;
}

}  // namespace quorate::group
