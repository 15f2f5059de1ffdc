// The invariants of src/group. They hold between two loop iterations, or for a MachineReplica
// between two dispatches.
#include <algorithm>

#include "base/check.h"
#include "group/loop/loop_impl.h"
#include "group/machines/machine_replica.h"

namespace quorate::group {

using base::long_ago;
using base::never;

// ---- core and lease ----

void Peers::check_invariants() const {
    QUORATE_CHECK(std::max({peers_.size(), targets_.size(), connections_.size()}) <= most_ &&
                      runs_.size() <= 2 * most_,
                  "Peers: the tables are bounded");
    for (const auto& [id, peer] : peers_) {
        QUORATE_CHECK(!peer.sent_farewell || peer.is_dead(), "Peers: a Farewell implies death");
        QUORATE_CHECK(peer.address.version <= peer.address.dead_at || peer.sent_farewell,
                      "Peers: a higher version of an address clears the death");
        QUORATE_CHECK(!peer.same_spec || peer.same_but_size,
                      "Peers: equal specs are also equal apart from the size");
    }
    for (const auto& [endpoint, target] : targets_) {
        QUORATE_CHECK(target.unanswered_since == never || target.unanswered_since <= target.sent_at,
                      "Peers: only a sent Hello can be unanswered");
    }
}

void Leadership::check_invariants() const {
    QUORATE_CHECK(
        shown_until_ == long_ago || (group_.raft && shown_until_ <= group_.raft->lease_until()),
        "Leadership: the published lease ends no later than Raft's");
    QUORATE_CHECK(reported_.held || shown_until_ <= context_.time.elapsed,
                  "Leadership: the component was notified of a running lease");
    QUORATE_CHECK(
        !reported_.held || (context_.life.is_joined() && reported_.term == group_.term() &&
                            !context_.options.member.tie_breaker),
        "Leadership: the holder has joined, is no tie-breaker, and knows its term");
}

// ---- membership ----

void FailureDetector::check_invariants() const {
    for (const auto& [id, suspicion] : suspects_)
        QUORATE_CHECK(!peers_.is_dead(id), "FailureDetector: a dead peer is no longer probed");
}

void Founding::check_invariants() const {
    QUORATE_CHECK(!group_.raft || (!own_ && data_holders_.empty()),
                  "Founding: a member in an incarnation prepares no founding");
    if (!own_) return;
    QUORATE_CHECK(own_->accepted.contains(context_.self) && hold_off_.has_accepted(own_->id),
                  "Founding: the proposer has accepted its own founding, and no later one");
    QUORATE_CHECK(own_->accepted.size() <= own_->answered.size() + 1 &&
                      own_->answered.size() <= own_->asked.size(),
                  "Founding: only invited members reply, and only a reply accepts");
}

void Joining::check_invariants() const {
    // Only on_turn() advances `ask_at`, and the loop does not call it in an incarnation.
    QUORATE_CHECK(!target_ || !group_.raft ||
                      (target_->incarnation == group_.incarnation() && target_->ask_at == never),
                  "Joining: a member rejoins only its own incarnation, and without a timer");
}

void Admission::check_invariants() const {
    if (!group_.leads()) return;  // Only a leader uses these tables, and the scan is slow.
    for (const MemberRecord& member : group_.roster()) {
        QUORATE_CHECK(listed_.contains(member.id),
                      "Admission: the peer timeout of every roster member has started");
    }
    QUORATE_CHECK(!listed_.contains(context_.self) || listed_.at(context_.self).evict_at == Nanos{},
                  "Admission: a leader never evicts itself");
}

void Leaving::check_invariants() const {
    QUORATE_CHECK((deadline_ != never) == context_.life.is_leaving(),
                  "Leaving: a leaving member has a deadline");
    QUORATE_CHECK(
        transfer_deadline_ == never || (announced_at_.monotonic != never && !gives_up_vote_),
        "Leaving: the last transfer follows the broadcast of the commit index");
}

void Pair::check_invariants() const {
    QUORATE_CHECK((context_.options.spec.pair && group_.raft) ||
                      (!pending_ && configured_at_ == never && silent_peer_.empty()),
                  "Pair: there is no state outside the incarnation of a pair");
    QUORATE_CHECK(!pending_ || context_.life.is_admitted() || pending_->has_continued,
                  "Pair: only an admitted member waits to continue alone");
}

void QuorumWatch::check_invariants() const {
    QUORATE_CHECK(group_.raft || !(seen_.has_quorum || seen_.reported_leader),
                  "QuorumWatch: there is no quorum and no leader outside an incarnation");
    QUORATE_CHECK((seen_.led_since != never) == group_.leads(),
                  "QuorumWatch: led_since() is set exactly on the leader");
    QUORATE_CHECK(!seen_.has_quorum || !seen_.has_waited_long,
                  "QuorumWatch: a quorum ends the wait");
    if (!group_.raft || !context_.life.is_joined()) return;
    QUORATE_CHECK(reported_quorum_lost_ == !has_usable_quorum(),
                  "QuorumWatch: the last quorum event is current");
    QUORATE_CHECK(!group_.leader() || (seen_.reported_leader == group_.leader() &&
                                       seen_.reported_term == group_.term() &&
                                       seen_.reported_epoch == group_.epoch()),
                  "QuorumWatch: the last LeaderElected event is current");
}

void Rivals::check_invariants() const {
    QUORATE_CHECK(contests_.empty() == (queries_since_ == never),
                  "Rivals: the roster is queried exactly during contests");
    for (const auto& [rival, contest] : contests_) {
        QUORATE_CHECK(rival != group_.incarnation(), "Rivals: a rival is another incarnation");
        QUORATE_CHECK((contest.verdict == wire::Verdict::none) == (contest.term == 0) &&
                          contest.term <= group_.term(),
                      "Rivals: a verdict belongs to a term that has begun");
        QUORATE_CHECK(contest.verdict != wire::Verdict::concedes || contest.valid_until == never,
                      "Rivals: a concession stands for the rest of its term");
    }
}

// ---- log ----

void Retries::check_invariants() const {
    QUORATE_CHECK(
        unknown_.empty() ? bytes_ == 0 : bytes_ >= unknown_.begin()->second.commands.bytes(),
        "Retries: the byte count follows the kept commands");
    QUORATE_CHECK(unknown_.size() <= 1 || (unknown_.size() <= most && bytes_ <= most_bytes),
                  "Retries: the kept commands are bounded");
}

void Proposer::check_invariants() const {
    inside_.retries.check_invariants();
    QUORATE_CHECK((inside_.appender != nullptr) == (group_.raft != nullptr) &&
                      (group_.raft || requests_.size() == 0),
                  "Proposer: the Appender and the pending requests end with the incarnation");
    QUORATE_CHECK(requests_.size() <= context_.options.member.mailbox_commands,
                  "Proposer: mailbox_commands bounds the pending requests");
    QUORATE_CHECK(
        changes_.empty() || changes_.front().change.request <= changes_.back().change.request,
        "Proposer: the first queued change has the lowest number, as settled_below() assumes");
}

void Appender::check_invariants() const {
    QUORATE_CHECK(early_.empty() == (early_bytes_ == 0),
                  "Appender: the byte count follows the deferred commands");
    QUORATE_CHECK(unapplied_.size() == unapplied_by_index_.size(),
                  "Appender: each unapplied command is indexed once");
}

void Syncs::check_invariants() const {
    QUORATE_CHECK(answered_ <= round_ && stale_round_ <= round_,
                  "Syncs: every recorded query was sent");
    for (const Waiting& sync : waiting_) {
        QUORATE_CHECK(sync.index == 0 || (sync.round != 0 && sync.round <= answered_),
                      "Syncs: the index of a sync comes from a query that was sent after it");
        QUORATE_CHECK(sync.index != 0 || sync.round == 0 || ask_again_at_ != never,
                      "Syncs: an unanswered query is repeated");
    }
}

void Writes::check_invariants() const {
    QUORATE_CHECK(group_.raft->writing_since() == never || under_way(),
                  "Writes: Raft waits only for a write that is pending");
    QUORATE_CHECK(
        waiting_.empty() || (context_.store && waiting_.back().number <= context_.last_write),
        "Writes: messages wait only for a write that the store has received");
}

void RaftDriver::check_invariants() const {
    writes_.check_invariants();
    const raft::Index snapshot = group_.raft->log().snapshot()->index;
    QUORATE_CHECK(applied_index_ == group_.raft->handed_out() || applied_index_ < snapshot,
                  "RaftDriver: Raft's output is applied, except for a snapshot that just arrived");
    QUORATE_CHECK(std::max({group_.machine->applied(), compacted_index_, last_event_index_}) <=
                          applied_index_ &&
                      compacted_index_ <= snapshot && applied_term_ <= group_.term(),
                  "RaftDriver: the state machine and the compaction include only applied entries");
}

// ---- mirrors and user state machines ----

void Mirrors::check_invariants() const {
    for (const OpenMirror& mirror : mirrors_) {
        QUORATE_CHECK(!mirror.is_complete || (mirror.was_complete && leader_ && token_.term != 0 &&
                                              mirror.checking_since != never),
                      "Mirrors: a mirror is up to date only after a check under a known leader");
    }
}

void CheckpointDriver::check_invariants() const {
    for (const auto& [name, progress] : progress_) {
        const Upload& upload = progress.upload;
        QUORATE_CHECK(progress.stage_since == never || progress.stage_since <= progress.proposed_at,
                      "CheckpointDriver: a new stage restarts the timeout of its proposal");
        QUORATE_CHECK(
            upload.term < group_.term() || upload.last_index <= group_.raft->log().last_index(),
            "CheckpointDriver: the last chunk of this term is in the log");
    }
}

void MachineReplica::check_invariants() const {
    if (machine_ == nullptr) return;
    QUORATE_CHECK(current_in_ == 0 || (current_in_ == synced_ && is_trusted() && status_.ready),
                  "MachineReplica: a current replica is trusted, and has caught up since the sync");
    QUORATE_CHECK(status_.valid ? !status_.retries_restore : !status_.ready && !taking_,
                  "MachineReplica: an invalid state is neither used nor serialized");
    QUORATE_CHECK(!taking_ || (task_ && !awaits_verdict_),
                  "MachineReplica: an unfinished snapshot has a task, and no verdict is due");
    QUORATE_CHECK(!status_.valid || !awaits_verdict_ || status_.snapshot.checkpoint != 0,
                  "MachineReplica: a snapshot is kept until it has been compared");
    QUORATE_CHECK(!is_disputed_ || dispute_, "MachineReplica: a disputed state has a dispute");
    QUORATE_CHECK(std::ranges::is_sorted(status_.waived),
                  "MachineReplica: the waived commands are sorted for binary searches");
}

// ---- the subsystems and the loop ----

namespace {
void check_each(const auto&... parts) {
    (parts.check_invariants(), ...);
}
}  // namespace

void MembershipSubsystem::check_invariants() const {
    QUORATE_CHECK(admission_.has_value() == (group_.raft != nullptr),
                  "MembershipSubsystem: the parts of an incarnation exist with it");
    check_each(failure_detector_, founding_, joining_, leaving_, pair_, watch_);
    if (group_.raft) check_each(*admission_, *rivals_);
}

void LogSubsystem::check_invariants() const {
    QUORATE_CHECK(driver_.has_value() == (group_.raft != nullptr),
                  "LogSubsystem: the parts of an incarnation exist with it");
    check_each(proposer_);
    if (group_.raft) check_each(*appender_, *syncs_, *driver_);
}

void MessageSubsystem::check_invariants() const {
    check_each(mirrors_);
}

void MachineSubsystem::check_invariants() const {
    if (checkpoints_) check_each(*checkpoints_);
}

void RequestQueue::check_invariants() const {
    QUORATE_CHECK(!staged_ || !backlog_.empty(),
                  "RequestQueue: an unfinished copy belongs to a postponed command");
}

namespace {
/// The subsystems' names, in the order of GroupLoop::Impl::in_opening_order_.
constexpr std::array subsystem_names{"membership", "lease",    "voting",   "log",
                                     "machines",   "sessions", "messages", "status"};
}  // namespace

void Subsystem::run_for_check() {
    run();
    conclude();
}

std::vector<std::string> GroupLoop::active_subsystems() const {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < subsystem_names.size(); ++i) {
        if (impl_->in_opening_order_.at(i)->is_active()) names.emplace_back(subsystem_names.at(i));
    }
    return names;
}

void GroupLoop::check_skipped_subsystems(const std::function<std::uint64_t()>& outputs) {
    Context& context = impl_->context_;
    if (finished() || context.has_news()) return;  // After news, the next turn runs all of them.
    const auto observe = [&] {
        impl_->log_.forward();
        const Raft* replica = raft();
        base::Random random = context.random;
        return std::array<std::uint64_t, 6>{outputs() + impl_->sender_.frames_sent(),
                                            replica != nullptr ? replica->log().last_index() : 0,
                                            context.last_write,
                                            random.next(),
                                            context.copy_budget.left(),
                                            context.has_news() ? 1U : 0U};
    };
    constexpr std::array effects{"sent or published something", "appended an entry",
                                 "written to the disk",         "drawn a random number",
                                 "proposed a command",          "changed the status"};
    for (std::size_t i = 0; i < subsystem_names.size(); ++i) {
        Subsystem& skipped = *impl_->in_opening_order_.at(i);
        if (skipped.is_active()) continue;
        const auto before = observe();
        const TimerTable timers = context.timers;
        skipped.run_for_check();
        const auto after = observe();
        const auto would_have = [i](const std::string& effect) {
            return std::string("GroupLoop: the skipped subsystem ") + subsystem_names.at(i) +
                   " would have " + effect;
        };
        for (std::size_t kind = 0; kind < effects.size(); ++kind)
            QUORATE_CHECK(before.at(kind) == after.at(kind), would_have(effects.at(kind)));
        // A time that is converted from another clock moves with each conversion, by several per
        // cent while the clock is slewed. Context::arm_unslewed() covers that with a second timer.
        Nanos runs_at = timers.next_wake_up();
        if (&skipped == &impl_->sessions_)
            runs_at = std::min(runs_at, timers.at(Timer::session_watch));
        if (&skipped == &impl_->lease_) runs_at = std::min(runs_at, timers.at(Timer::component));
        QUORATE_CHECK(context.timers.next_wake_up() + std::chrono::milliseconds(1) >= runs_at,
                      would_have("armed an earlier timer"));
        context.timers = timers;
    }
}

void GroupLoop::check_invariants() const {
    const Context& context = impl_->context_;
    const GroupState& group = impl_->group_;
    const bool is_inside = group.raft != nullptr;
    QUORATE_CHECK(is_inside == (group.machine != nullptr),
                  "GroupLoop: the replica and its state machine exist together");
    const Phase phase = context.life.phase();
    const bool needs_incarnation = phase == Phase::catching_up || phase == Phase::evicted ||
                                   (context.life.is_joined() && !context.is_leaderless());
    QUORATE_CHECK(is_inside == needs_incarnation || phase == Phase::detaching,
                  "GroupLoop: the phase shows whether the member is in an incarnation");
    QUORATE_CHECK(!is_inside || !(context.life.is_copy() || context.is_leaderless()),
                  "GroupLoop: a copied or leaderless member is in no incarnation");
    QUORATE_CHECK(context.life.is_joined() == group.has(context.self),
                  "GroupLoop: a member has joined exactly if its roster lists it");

    QUORATE_CHECK(!context.life.has_stopped() || context.requests.size() == 0,
                  "GroupLoop: a stopped member has completed every request");
    check_each(impl_->peers_, impl_->lease_.leadership(), impl_->membership_, impl_->log_,
               impl_->messages_, impl_->machines_, impl_->requests_);
}

}  // namespace quorate::group
