#include "group/membership/auto_repair.h"

namespace quorate::group {

namespace {

bool continues_history(const wire::HelloReply& leader, const io::Remains& remains) {
    if (!remains.incarnation) return true;
    if (leader.standing.incarnation != remains.incarnation) return false;
    const wire::Provenance& log = leader.provenance;
    const raft::TermHistory::Span& entry = remains.committed;
    return log.commit >= std::max(entry.first, remains.readable) &&
           (entry.term == 0 || !log.terms.conflicts_with({{entry}}, entry.first)) &&
           !remains.terms.conflicts_with(log.terms, remains.readable);
}

}  // namespace

raft::Index count_unstored(const Context& context, const GroupState& group) {
    const Raft& raft = *group.raft;
    raft::Index stored = raft.match_index(context.self);
    for (const MemberRecord& member : group.roster()) {
        // A member that waits for its repair has been silent under its old id for longer than this.
        const bool is_live =
            raft.heard_at(member.id) + context.timing().election_min > context.now();
        if (is_live && member.role == Role::member)
            stored = std::max(stored, raft.match_index(member.id));
    }
    return raft.commit_index() - std::min(stored, raft.commit_index());
}

void AutoRepair::begin(io::Remains remains) {
    context_.log_warning("cannot use the data directory: " + remains.problem +
                         "; auto_repair waits for a leader among the other members");
    context_.set_join_problem(
        "the data directory is unusable, and auto_repair waits for a leader: start or reconnect "
        "the other members. Only if most of them are permanently lost, run `quorate recover` on "
        "the most complete data directory, which discards the writes that it lacks");
    context_.life.apply(LifeEvent::distrust_data);
    remains_ = std::move(remains);
    since_ = context_.now();
    needed_.reset();
}

bool AutoRepair::is_ended_by(const wire::HelloReply& reply, Nanos asked_at) {
    // Only a lease that the leader renewed without this member proves that the others have a
    // quorum. So ignore replies until every lease that this member may have granted under its old
    // id has expired.
    const Nanos lease = std::max<Nanos>(context_.longest_lease(), reply.spec.timing.election_min);
    if (!reply.standing.lease || asked_at < since_ + 2 * lease) return false;
    // Ignore a leader that has restarted, until the group has committed that restart (`admitted`).
    // Before then, the leader may still turn out to run on a copied data directory.
    if (!reply.provenance.admitted) return false;
    if (!continues_history(reply, remains_)) {
        context_.set_join_problem(
            "the data directory is unusable, but may hold writes that the leader lacks. To discard "
            "them, stop this member and run `quorate repair` on it. To keep them and discard the "
            "leader's history, stop all members, run `quorate recover` on this one (for a witness "
            "or an observer, on a full member that has them) and `quorate repair` on the others",
            true);
        return false;
    }
    const wire::Provenance& log = reply.provenance;
    needed_ = std::min(needed_.value_or(log.commit), log.commit);
    if (log.commit - log.unstored < *needed_) {
        context_.set_join_problem(
            "the data directory is unusable, but may hold the only stored copy of acknowledged "
            "writes: auto_repair waits until another member has stored them. Check the leader's "
            "disk, and do not stop the leader");
        return false;
    }
    context_.log_warning(
        "auto_repair is moving the old files to set-aside-0 in the data directory, and this member "
        "rejoins under a new id");
    context_.set_join_problem({});
    ++context_.measurements.values().auto_repairs;
    context_.life.apply(LifeEvent::discard_data);
    return true;
}

}  // namespace quorate::group
