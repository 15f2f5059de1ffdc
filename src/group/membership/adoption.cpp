#include "group/membership/adoption.h"

#include <algorithm>

#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/founders.h"

namespace quorate::group {

namespace {
/// A survivor whose state never arrives must not keep the group from working.
constexpr int max_dissolutions = 3;
}  // namespace

bool would_adopt(const Context& context, const Peer& peer) {
    return peer.standing.seniority && peer.standing.seniority->adopts &&
           (may_found(context) ? peer.same_spec : peer.same_but_size);
}

bool Adoption::is_open(Nanos age) const {
    const GroupSpec& spec = context_.options.spec;
    // With fewer seats, members could found again while a quorum of the voters is cut off.
    if (group_.raft->configuration().seats < spec.size) return false;
    return !spec.durable && context_.options.member.keep_state_on_reset &&
           age <= spec.refound_after.value_or(base::never) && dissolutions_ < max_dissolutions &&
           !context_.life.is_leaving() && !has_writes() && (!group_.leads() || has_founders());
}

/// Ordered messages and timed actions leave no state, but a reset would revoke them too. A witness
/// cannot read the log, and defers to its leader.
bool Adoption::has_writes() const {
    if (context_.options.member.role == Role::witness) return false;
    if (group_.inheritance || holds_state(group_) || !group_.machine->actions().empty())
        return true;
    const raft::Log& log = group_.raft->log();
    // A snapshot does not show what its requests were.
    if (log.snapshot()->index > 0 && !group_.machine->seen_requests().all().empty()) return true;
    for (raft::Index index = log.first_index(); index <= log.last_index(); ++index) {
        if (log.find(index).run().kind != raft::EntryKind::application) continue;
        const auto command = consensus::decode(log.at(index).data);
        if (command && std::holds_alternative<consensus::OrderedMessage>(*command)) return true;
    }
    bool has_action = std::ranges::any_of(group_.machine->open_polls(), [](const auto& each) {
        return each.second.action.has_value();
    });
    group_.for_each_unapplied([&](const consensus::Command& command) {
        const auto* poll = std::get_if<consensus::OpenPoll>(&command);
        has_action |= poll != nullptr && poll->action;
    });
    return has_action;
}

/// Returns whether the running members could found the group again without the survivor. They
/// cannot if the quorum depends on a join_only member, or if one member of a pair continues alone.
bool Adoption::has_founders() const {
    FounderCount count;
    for (const MemberRecord& member : group_.roster()) {
        const Peer* peer = peers_.find(member.id);
        const bool only_joins = member.id == context_.self
                                    ? context_.life.only_joins()
                                    : peer == nullptr || peer->standing.only_joins;
        if (member.role != Role::observer && !only_joins && watch_.is_alive(member.id))
            count.add(member.role);
    }
    return count.usable() >= context_.options.spec.founders();
}

bool Adoption::is_due(const Peer& peer, Nanos age) const {
    const wire::Standing& theirs = peer.standing;
    return theirs.inheritance && theirs.incarnation != group_.incarnation() && group_.leads() &&
           group_.raft->commit_index() > 0 &&
           (is_donor(peer) ? peer.same_but_size : peer.same_spec) && is_open(age);
}

bool Adoption::is_ordered_by(const wire::Header& from, const wire::Hello& hello) const {
    // The leader has checked for writes. This member's own check guards against a forged frame.
    return hello.standing.dissolves && !context_.options.spec.durable &&
           from.incarnation == group_.incarnation() && from.sender == group_.leader() &&
           !context_.life.is_leaving() && !has_writes();
}

void Adoption::on_heartbeat() {
    if (dissolutions_ > 0 && group_.raft && holds_state(group_)) dissolutions_ = 0;
}

}  // namespace quorate::group
