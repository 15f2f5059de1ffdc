// The part of MembershipSubsystem that handles the restarts of durable peers, and data directories
// that are copies or have diverged. restart_guard.h defines a *start* and the *accepted* start.
//
// - A process is *admitted* once the group has committed its start to the roster.
// - A *clone* is a process that runs on a copy of another member's data directory.
#include "group/membership/membership_subsystem.h"

#include <algorithm>
#include <tuple>

#include "base/variants.h"
#include "raft/quorum.h"

namespace quorate::group {

namespace {
constexpr const char* copied_directory =
    "the data directory is an outdated copy or a clone: the group has seen other state under this "
    "member's id. With this copy, the member could vote twice in one term. Start from the latest "
    "data directory or, if the other members have a leader, run `quorate repair` on this one, "
    "which discards its data. If most members are refused, stop all members, run `quorate recover` "
    "on the most complete directory and `quorate repair` on the others, which discards the writes "
    "that only they have";

/// Returns whether the start history `copy` could result from restarting the process `original`. If
/// `original` is in fact still running, then `copy` belongs to a clone.
bool descends_from(const base::Lineage& copy, base::Start original) {
    return copy.run > original.run && !copy.excludes(original);
}

/// Decides which of two processes with the same member id keeps running. Returns true if this
/// process, the group's sole voter, wins against the sender of `reply`.
///
/// Both processes may run this comparison, and they must never both lose. Stale replies cannot
/// cause that: a running leader's rank only rises (when it is admitted, and as it leads), so a
/// stale reply favours its receiver. At worst, both processes win until a newer reply arrives.
bool outranks(const Context& context, raft::Index commit, Nanos led_for, const wire::Header& from,
              const wire::HelloReply& reply) {
    const wire::Provenance& theirs = reply.provenance;
    if (context.life.is_admitted() != theirs.admitted) return context.life.is_admitted();
    if (theirs.admitted && theirs.objection == wire::Objection::confirmed) return false;
    const base::Start own = context.start();
    if (descends_from({from.run, theirs.tokens}, own)) return true;
    if (descends_from(context.lineage, from.start())) return false;
    // Prefer the process that has led for longer without a break. The starts only break ties.
    const Nanos lead = led_for - reply.standing.seniority.value_or(wire::Seniority{}).led_for;
    if (theirs.admitted && std::chrono::abs(lead) > context.timing().election_max)
        return lead > Nanos{};
    if (!theirs.admitted && commit != theirs.commit) return commit > theirs.commit;
    return std::tie(own.run, own.token) > std::tie(from.run, from.token);
}
}  // namespace

bool MembershipSubsystem::is_sole_durable_voter() const {
    return group_.raft && context_.run > 0 &&
           raft::is_quorum(group_.raft->configuration(),
                           [this](MemberId id) { return id == context_.self; });
}

/// Returns whether the frame comes from the sender's accepted start. Any other frame is dropped, or
/// held until take_held_frames() returns it.
bool MembershipSubsystem::is_of_accepted_start(const io::FrameArrived& arrived,
                                               const wire::Frame& frame) {
    const wire::Header& from = frame.header;
    const auto* hello = std::get_if<wire::Hello>(&frame.body);
    std::optional<wire::Objection> objection = guard_.screen(arrived, frame);
    if (objection == wire::Objection::none) {
        // Accept the frame unless its run number is below the sender's latest known run.
        //
        // A member without a data directory skips this check for most frames (run_of() returns 0).
        // It still checks application messages and Farewells (leave messages), because those must
        // never be attributed to the wrong process.
        const bool is_of_one_run = base::is_one_of<wire::AppMessages, wire::Farewell>(frame.body);
        if (from.run >=
            (is_of_one_run ? sender_.addressed_run_of(from.sender) : sender_.run_of(from.sender)))
            return true;
        // A member without a data directory accepts any higher run number unverified, so it may
        // have mistaken a clone for a restart of the sender. Switch back to the sender if:
        // - the sender is still sending 4 * peer_timeout after the supposed restart; and
        // - the log names the sender as the latest process with this id.
        const Peer* peer = peers_.find(from.sender);
        if (context_.run == 0 && group_.raft && watch_.is_led() && peer != nullptr &&
            peer->run_known_at < now() - 4 * context_.timing().peer_timeout &&
            from.start() == group_.machine->last_start(from.sender)) {
            accept_start(from.sender, from.start());
            return true;
        }
        objection = wire::Objection::confirmed;
    }
    if (hello != nullptr) transport_.learn_key(hello->self.endpoint, arrived.key);
    if (!objection) return false;
    ++context_.drops[DropCause::stale];
    if (hello != nullptr) discovery_.object(from, *hello, *objection);
    if (const auto* reply = std::get_if<wire::HelloReply>(&frame.body))
        handle_outdated_reply(from, *reply);
    return false;
}

/// Handles a HelloReply whose sender is not the accepted start for its member id. Usually the reply
/// is just a delayed one from before a restart. But if a data directory was copied, two processes
/// share the id, and this member may have accepted the wrong one.
///
/// In particular, if this member has no leader while the sender holds the lease, this member has
/// been dropping its leader's frames. It then accepts the sender, or calls give_way_to() if their
/// histories have diverged.
void MembershipSubsystem::handle_outdated_reply(const wire::Header& from,
                                                const wire::HelloReply& reply) {
    const wire::Standing& theirs = reply.standing;
    const Peer* peer = peers_.find(from.sender);
    // Outside an incarnation, this member has no log to show which of a peer's two processes is
    // valid, so it may have accepted the wrong one. Switch to the sender if the sender is admitted
    // and still running. As proof that the sender is running, the reply must answer a Hello sent
    // after this member accepted the other process.
    if (!group_.raft && reply.provenance.admitted && peer != nullptr &&
        discovery_.asked_at(reply) > peer->run_known_at)
        return accept_start(from.sender, from.start());
    if (!group_.raft || theirs.incarnation != group_.incarnation()) return;
    // has_quorum() alone does not show that this member hears a leader. For example, a leader that
    // was restored from a backup has an outdated run number, so this member drops its frames. Yet
    // has_quorum() stays true, because the other voters answer this member's pre-votes.
    const bool is_led = watch_.has_quorum() && watch_.is_led();
    const Nanos asked_at = discovery_.asked_at(reply);
    if ((is_led && group_.leader()) || asked_at == base::long_ago) return;
    // At `run_known_at`, this member accepted a different process under the sender's id. As proof
    // that the sender was still running then, require a reply to a Hello that was sent later.
    //
    // `run_known_at` is unknown if the sender left the roster long ago. Then rely on the check of
    // the sender's starts against the log below.
    const bool is_recent =
        peer == nullptr || peer->run_known_at == base::never || asked_at > peer->run_known_at;
    if (!is_led && is_recent && theirs.leader == from.sender && theirs.lease) {
        const base::Lineage lineage{from.run, reply.provenance.tokens};
        if (!reply.provenance.admitted) return;
        // This member's log records the last start under the sender's id. If the sender's own list
        // of starts (`lineage`) lacks that start, the sender's history has diverged from this log.
        // Accept any other sender, and leave it to Raft to detect conflicting entries.
        if (lineage.excludes(group_.machine->last_start(from.sender)))
            return give_way_to(from.sender);
        return accept_start(from.sender, from.start());
    }
    // Find other peers to talk to: the sender may be this member's only seed, and it will exit if
    // its data directory is outdated. Contact the leader that the reply names or, if it names none,
    // the whole roster.
    if (!theirs.leader_endpoint.empty()) {
        peers_.add_target(theirs.leader_endpoint, now());
        return;
    }
    watch_.greet_members();
}

/// Returns whether the sender has seen a higher run number for this member's id than the current
/// one. If so, this member's data directory is an old copy.
///
/// The sender must be in the roster or in the Raft configuration. The configuration counts too
/// because an old copy's roster may lack a voter that has since become the leader.
bool MembershipSubsystem::is_outdated_copy(const wire::Header& from) const {
    return context_.options.spec.durable && group_.raft && group_.counts(from.sender) &&
           from.receiver_run > context_.run;
}

/// Gives the sender of `hello` time to object to this member's data directory before this member
/// votes. The sender may be the only member that can recognize an old copy, and the connection to
/// it may still need its handshakes. Only a Hello during the startup wait counts, so that hosts
/// that boot one after another cannot keep postponing the election.
void MembershipSubsystem::await_objection(const wire::Header& from, const wire::Hello& hello) {
    if (!group_.raft || context_.run == 0 || context_.life.is_admitted() ||
        !hold_off_.withholds(context_.time) || group_.leader() || hello.standing.leader ||
        from.incarnation != group_.incarnation() || is_sole_durable_voter())
        return;
    const HelloTarget* target = peers_.find_target(hello.self.endpoint);
    if (target == nullptr || !target->answered)
        group_.raft->withhold(context_.time.raw + context_.timing().election_min);
}

/// Handles a fresh HelloReply, in which the peer may object that this member's data directory is a
/// copy. Returns false if this member has stopped using the directory as a result.
bool MembershipSubsystem::withstands_objection(const wire::Header& from,
                                               const wire::HelloReply& reply) {
    // Only a member with a data directory has a start token, and can make or receive an objection.
    if (!group_.raft || from.token == 0 || context_.start().token == 0) return true;
    const wire::Provenance& theirs = reply.provenance;
    if (theirs.objection == wire::Objection::none || from.incarnation != group_.incarnation())
        return true;
    if (!reply.standing.leader_endpoint.empty())
        peers_.add_target(reply.standing.leader_endpoint, now());
    Raft& raft = *group_.raft;
    const bool has_diverged = raft.log().terms().conflicts_with(
        theirs.terms, std::min(theirs.commit, raft.commit_index()));
    // The peer objects that this member's data directory is a copy. But the directory may hold
    // acknowledged writes if this process was admitted, or if its committed entries conflict with
    // the peer's. In those cases, ignore the objection unless the peer reports a leader lease.
    if ((context_.life.is_admitted() || has_diverged) && !reply.standing.lease) return true;
    if (theirs.objection == wire::Objection::suspected) {
        discovery_.withhold_vote(reply, context_.timing().election_max);
        context_.set_join_problem(
            "a peer has met another copy of this data directory, so this member does not vote: "
            "start all members. If they elect no leader, stop the clone and run `quorate repair` "
            "on it, which discards its data, and then restart all members",
            true);
        return true;
    }
    has_diverged ? give_way_to(from.sender) : retire_copied_directory(from.sender);
    return false;
}

/// Handles a frame from another process that has this member's id. Normally the other voters reject
/// a clone. But if this member is the sole voter, each of the two processes could elect itself. In
/// that case the two compare their starts directly, to decide which one keeps running.
///
/// Ignores this process's own frames, which arrive if its seeds include its own endpoint.
void MembershipSubsystem::take_frame_with_own_id(const io::FrameArrived& arrived,
                                                 const wire::Frame& frame) {
    const wire::Header& from = frame.header;
    const base::Start own = context_.start();
    if (!group_.raft || from.incarnation != group_.incarnation() || from.token == 0 ||
        own.token == 0 || from.start() == own || older_peers_.is_older(frame) ||
        !access_.may_speak_for(arrived, frame))
        return;
    if (const auto* hello = std::get_if<wire::Hello>(&frame.body)) {
        transport_.learn_key(hello->self.endpoint, arrived.key);
        peers_.add_target(hello->self.endpoint, now());
        // Warn the sender that it may be a clone, by replying with an objection:
        // - `confirmed` if the group has other voters. They decide which process is admitted, so
        //   the sender must yield if this process is admitted (see outranks()).
        // - `suspected` if this member is the sole voter. Each process can then admit itself, so
        //   being admitted does not show which one is the original.
        using wire::Objection;
        return discovery_.object(
            from, *hello, is_sole_durable_voter() ? Objection::suspected : Objection::confirmed);
    }
    const auto* reply = std::get_if<wire::HelloReply>(&frame.body);
    if (reply == nullptr || !is_sole_durable_voter() ||
        discovery_.asked_at(*reply) == base::long_ago)
        return;
    Raft& raft = *group_.raft;
    if (outranks(context_, raft.commit_index(), ages_->led_for(), from, *reply)) return;
    const wire::Provenance& theirs = reply->provenance;
    const std::string problem =
        "a copy of this data directory is in use at " + reply->self.endpoint;
    // The other process outranks this one, but may still fail. So keep this data directory usable
    // until the other process has been admitted and reports a lease. Meanwhile this process stays
    // out of elections.
    if (!reply->standing.lease || !theirs.admitted) {
        if (!reply->standing.leader_endpoint.empty())
            peers_.add_target(reply->standing.leader_endpoint, now());
        if (!context_.life.is_admitted())
            context_.set_join_problem(problem + ": stop one of the two", true);
        return discovery_.withhold_vote(*reply, 2 * context_.timing().election_max);
    }
    context_.log_warning(problem);
    // Send no Farewell (leave message) when stopping. It would carry the id that both processes
    // share, so observers would conclude that the other process has left.
    context_.life.mark_as_copy();
    // Mark this directory as a disposable copy only if the other process has committed every entry
    // of this member's log. That includes the entries beyond the stored commit index: a sole voter
    // commits alone, so it may have acknowledged those too.
    const raft::Index last = raft.log().last_index();
    const bool is_covered =
        theirs.commit >= last && !raft.log().terms().conflicts_with(theirs.terms, last);
    is_covered ? retire_copied_directory({}) : give_way_to({});
}

/// Stops using the data directory and the id for good. The member then exits or, with auto_repair,
/// tries to rejoin under a new id.
void MembershipSubsystem::retire_copied_directory(MemberId detected_by) {
    context_.life.mark_as_copy();
    store_refusal({copied_directory, true});
    if (!context_.options.member.auto_repair || context_.store == nullptr ||
        context_.life.is_leaving())
        return refuse(copied_directory, detected_by);
    const Raft& raft = *group_.raft;
    io::Remains remains{.problem = "it is an outdated copy or a clone",
                        .incarnation = group_.incarnation(),
                        .readable = raft.commit_index(),
                        .terms = raft.log().terms()};
    give_up("the data directory is an outdated copy or a clone");
    auto_repair_.begin(std::move(remains));
}

/// Returns whether the leader's log has conflicted with this member's committed entries for 2 *
/// election_max, while that leader held its lease. The lease must be confirmed by HelloReplies
/// throughout: an Append can be forged, whereas a HelloReply must echo a fresh nonce.
bool MembershipSubsystem::is_overruled() {
    const Nanos election_max = context_.timing().election_max;
    const Nanos since = group_.raft ? group_.raft->contradicted_since() : base::never;
    // Keep the recorded log conflict (`conflict_`) while no leader is known. A leader that was
    // restored from a backup may still use an older, longer heartbeat interval. This member then
    // times out between heartbeats, and would otherwise forget the conflict each time.
    if (!group_.raft || group_.leader()) {
        const MemberId id = since == base::never ? MemberId{} : group_.leader();
        if (id != conflict_.leader) conflict_ = {id, since};
    }
    const Peer* leader = conflict_.leader ? peers_.find(conflict_.leader) : nullptr;
    if (leader != nullptr) verify(conflict_.leader);
    // Warn the operator of a possible deadlock. The leader's log conflicts with this member's log.
    // This member gives up its log only once the leader holds a lease, but the leader may need this
    // member's support to get that lease.
    if (leader != nullptr && context_.run > 0 && !context_.life.is_admitted())
        context_.set_join_problem(
            "the data directory has committed entries that the leader lacks, because a member was "
            "restored from an outdated copy: start all members. If no leader gets a lease, stop "
            "them all, run `quorate recover` on one directory and `quorate repair` on the others. "
            "Recovering this one discards the leader's writes since the restore; recovering the "
            "leader's discards the writes that only this one has",
            true);
    const bool leads = leader != nullptr && leader->standing.lease &&
                       leader->standing.incarnation == group_.incarnation() &&
                       leader->answered_at >= conflict_.since &&
                       leader->answered_at + election_max >= now();
    if (!leads) not_overruled_at_ = now();
    // Do not count time during which this member was stalled and could not send Hellos.
    return since != base::never &&
           now() - std::max(not_overruled_at_, context_.stall_ended_at) >= 2 * election_max;
}

/// Handles a leader whose log lacks some of this member's committed entries. That can happen after
/// a data directory was restored from a backup. This member stops if it has a data directory, and
/// otherwise abandons its incarnation.
void MembershipSubsystem::give_way_to(MemberId leader) {
    if (context_.run == 0)
        return give_up("the leader's log conflicts with this member's committed entries");
    const bool is_recoverable = context_.options.member.role == Role::member;
    refuse(
        std::string("committed entries in the data directory conflict with the group's log: ") +
            (context_.options.spec.pair ? "both members of the pair have run alone, or " : "") +
            "this member or the others were restored from an outdated copy. This directory may "
            "hold the only copy of acknowledged writes. To discard those writes and adopt the "
            "group's state, run `quorate repair` on it. To keep them and discard the writes that "
            "only the group has, stop all members, run `quorate recover` on " +
            (is_recoverable ? "this directory" : "the directory of a full member that has them,") +
            " and `quorate repair` on the others",
        leader);
}

}  // namespace quorate::group
