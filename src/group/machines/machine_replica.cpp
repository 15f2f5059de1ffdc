#include "group/machines/machine_replica.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

namespace quorate::group {

namespace {

using consensus::Checkpoint;
using consensus::CommandRecord;

/// The minimum pause before a snapshot that restore() has rejected is tried again.
constexpr base::Nanos restore_pause = std::chrono::seconds(1);
/// Further errors are dropped until the handler has run. That bounds the memory if apply() throws
/// for every command of a long backlog.
constexpr std::size_t max_pending_errors = 64;
/// The limit on LocalReplica::failures.
constexpr std::size_t max_failure_texts = 64;
/// While a machine has no stored snapshot, a replica retries abandoned checkpoints until it has
/// taken this many snapshots.
constexpr std::uint64_t max_first_snapshots = 3;
/// How many records ahead apply_next() prefetches. The worker wrote them, so they are rarely
/// cached.
constexpr std::size_t prefetched_records = 4;

bool starts_with_whole_record(std::string_view bytes) {
    if (bytes.size() < CommandRecord::header_bytes) return false;
    const CommandRecord record = CommandRecord::read(bytes.data());
    return record.command_bytes <= bytes.size() && record.size() <= bytes.size();
}

}  // namespace

Error unknown_numbered_outcome() {
    return {ErrorCode::unknown_outcome,
            "this member has no replica that knows whether the command was applied: call "
            "submit_once() again with the same source and sequence number"};
}

MachineReplica::MachineReplica(const ReplicaBackend& backend, std::string name,
                               StateMachine& machine, const ReplicatedOptions& options)
    : backend_(backend),
      machine_(&machine),
      compares_snapshots_(options.compare_snapshots),
      status_{std::move(name), options.snapshot_after_bytes, options.snapshot_interval, {}} {
    status_.version = options.version;
    status_.required_for_lease = options.required_for_lease;
    status_.signals = std::make_shared<io::ReplicaSignals>();
    signals().rollback_version = options.rollback_version;
}

io::LocalReplica MachineReplica::closed_status() const {
    io::LocalReplica status = status_;
    status.member = submitter_;
    status.last_own = last_own_;
    status.snapshot = {};
    status.retries_restore = false;
    status.closed = true;
    return status;
}

void MachineReplica::succeed(io::LocalReplica previous) {
    submitter_ = previous.member;
    last_own_ = previous.last_own;
    status_.waived = std::move(previous.waived);
}

/// Returns this machine in the current view, or an empty machine if the group has none yet.
const consensus::UserMachine& MachineReplica::stored() const {
    static const UserMachine* const empty =
        new UserMachine{std::make_shared<const UserMachine::Control>()};
    const UserMachine* const found = backend_.feed.view().machines.find(name());
    return found != nullptr ? *found : *empty;
}

void MachineReplica::report(ErrorCode code, const std::string& what, bool persists) {
    Error error{code, "state machine \"" + name() + "\": " + what};
    if (persists) {
        status_.last_error = problem_ = error;
        status_.problem = what;
        ++status_.errors;
        status_changed_ = true;
    }
    if (errors_.size() < max_pending_errors) errors_.push_back(std::move(error));
}

void MachineReplica::clear_problem() {
    problem_.reset();
    status_.problem.clear();
    status_changed_ = true;
}

void MachineReplica::reject(Error error) {
    problem_ = error;
    errors_.push_back(std::move(error));
    machine_ = nullptr;
    accepts_commands_ = false;
}

void MachineReplica::stop() {
    machine_ = nullptr;
    // The task may use the machine, which its owner is about to destroy.
    if (const auto task = std::exchange(task_, nullptr)) task->cancel();
    pending_from_ = nothing_pending;
    on_current = nullptr;
    on_error = nullptr;
}

void MachineReplica::member_left() {
    taking_.reset();
    status_.member = {};
    status_.valid = status_.ready = false;
    status_.current_in = 0;
    status_.snapshot = {};
    status_changed_ = true;
    synced_ = 0;
    current_in_ = 0;
}

void MachineReplica::inspect_view() {
    if (machine_ == nullptr) {
        pending_from_ = nothing_pending;
        return;
    }
    const io::MachineView& view = backend_.feed.view();
    if (!view.member) {
        pending_from_ = nothing_pending;
        if (!can_run_) return;
        if (const auto why = backend_.never()) {
            can_run_ = false;
            report(why->code, why->message);
        }
        return;
    }
    if (view.member != status_.member) follow_member(view);
    const UserMachine* const found = view.machines.find(name());
    if (was_removed(found)) {
        report(ErrorCode::lost,
               "the machine has been removed from the group, so this replica has stopped");
        invalidate();
        signals().removed = true;
        status_.closed = true;
        status_.retries_restore = false;
        status_.snapshot = {};
        accepts_commands_ = can_run_ = false;
        machine_ = nullptr;
        pending_from_ = nothing_pending;
        return;
    }
    check_support(found);
    const UserMachine& machine = found != nullptr ? *found : stored();
    seen_snapshot_ = {machine.control->snapshot_id, machine.commands.begin()};
    seen_checkpoint_ = {machine.control->checkpoint.id, machine.control->checkpoint.offset};
    // The cursor is past the end only if a faulty leader has sent an inconsistent Raft snapshot.
    if (cursor_ > machine.commands.end()) invalidate();
    if (cursor_ < machine.commands.begin()) {
        // A checkpoint has overtaken this replica. Its state is still correct, and the restore only
        // advances it, so the lease goes on unless update_status() finds that the restore failed.
        const bool was_ready = status_.ready;
        invalidate();
        status_.ready = was_ready;
    }
    if (std::exchange(synced_, view.synced) != view.synced || !status_.valid) {
        caught_up_at_ = machine.commands.end();
        current_in_ = 0;
    }
    const bool restoring = !status_.valid && !status_.retries_restore && may_restore(machine);
    status_changed_ |= std::exchange(status_.restoring, restoring) != restoring;
    if (status_.version != 0) {
        common_version_ =
            view.synced != 0
                ? std::min({status_.counted_version(*machine.control),
                            machine.control->common_version(), machine.control->oldest_absent()})
                : 0;
    }
}

bool MachineReplica::was_removed(const UserMachine* found) {
    if (signals().removed) return true;
    if (found != nullptr && !created_at_) created_at_ = found->control->created_at;
    return created_at_ && (found == nullptr || found->control->created_at != *created_at_);
}

void MachineReplica::check_support(const UserMachine* found) {
    std::optional<Error> refusal;
    if (found == nullptr) {
        refusal = backend_.feed.view().machines.check_name(name());
    } else if (const std::uint32_t required = found->control->required_version();
               status_.version < required) {
        refusal = Error{ErrorCode::machine_failed,
                        "the stored commands need version " + std::to_string(required) +
                            ", but this replica has version " + std::to_string(status_.version) +
                            ": run a replica of the newer version"};
        invalidate();
        accepts_commands_ = false;
    }
    if (std::exchange(can_run_, !refusal) != !refusal) {
        refusal ? report(refusal->code, refusal->message) : clear_problem();
    }
}

/// Starts over under a new member id. The new member's log may differ from the old one's even in
/// the same incarnation, for example after a restore from backups, so the state is always rebuilt.
void MachineReplica::follow_member(const io::MachineView& view) {
    if (view.incarnation != incarnation_ && !is_carried_over(view)) {
        furthest_ = {};
        report(ErrorCode::lost,
               "the group was reset and may have lost commands, so this replica's state will be "
               "replaced; a durable group keeps its state");
    }
    if (std::exchange(incarnation_, view.incarnation) != view.incarnation) {
        created_at_.reset();
        snapshots_taken_ = 0;
        dispute_.reset();
        is_disputed_ = has_common_origin_ = false;
        difference_ = Difference::none;
    }
    if (std::exchange(submitter_, view.member) != view.member) {
        last_own_ = 0;
        status_.waived.clear();
    }
    status_.member = view.member;
    status_.valid = untouched_;
    status_.ready = false;
    status_.passed = 0;
    status_.confirmed.clear();
    status_.rejected.clear();
    status_.failures.clear();
    status_.snapshot = {};
    status_changed_ = true;
    taking_.reset();
    cursor_ = awaited_snapshot_ = replayed_through_ = last_snapshot_at_ = 0;
    retry_at_ = base::long_ago;
    awaits_verdict_ = has_replayed_ = differed_late_ = has_skipped_ = false;
    replies_ = RecentReplies(view.member, backend_.max_outstanding());
    digests_ = ReplyDigests(view.member);
    has_submitted_ = false;
    signals().claim = 0;
}

void MachineReplica::invalidate() {
    status_changed_ |= std::exchange(status_.valid, false);
    status_.ready = false;
    current_in_ = 0;
    taking_.reset();
}

/// Returns true if the new incarnation in `view` is known to include all commands that this replica
/// has had. Indexes alone cannot show that, because the founder may have carried over the machines
/// of an older incarnation. Returns false if an unknown snapshot has replaced those commands.
bool MachineReplica::is_carried_over(const io::MachineView& view) const {
    if (furthest_.index == 0) return true;
    if (furthest_.index > view.machines.index_base()) return false;
    const UserMachine& machine = stored();
    const UserMachine::Control& control = *machine.control;
    if (furthest_.index <= control.snapshot_id) {
        const std::pair snapshot(control.snapshot_id, machine.commands.begin());
        return snapshot == seen_snapshot_ || snapshot == seen_checkpoint_;
    }
    for (std::uint64_t at = machine.commands.begin(); at < machine.commands.end();) {
        const CommandRecord record = CommandRecord::read(machine.commands.from(at).data());
        if (record.index == furthest_.index) {
            return record.sender == furthest_.sender &&
                   record.timestamp_ns == furthest_.timestamp_ns;
        }
        at += record.size();
    }
    return false;
}

void MachineReplica::capture_initial_state() {
    started_ = true;
    if (const auto what =
            exception_of([this] { initial_state_ = Payload(machine_->snapshot()); })) {
        report(ErrorCode::machine_failed, "snapshot() threw for the initial state: " + *what);
    }
}

std::size_t MachineReplica::advance(std::size_t& budget) {
    inspect_view();
    if (has_snapshot_to_finish()) finish_background_snapshot();
    if (machine_ == nullptr || !status_.member) return 0;
    if (!started_) capture_initial_state();
    const std::size_t before = budget;
    const UserMachine& machine = stored();
    const bool was_valid = status_.valid;
    const std::uint64_t replayed_through = replayed_through_;
    // The user's functions may destroy the Replicated, so check machine_ after each of them.
    if (machine_ != nullptr && !status_.valid && budget > 0 && may_restore(machine)) {
        --budget;
        restore(machine);
    }
    while (machine_ != nullptr && status_.valid) {
        pass_checkpoints(machine);
        if (machine_ == nullptr || !status_.valid) break;
        if (budget == 0 || cursor_ == machine.commands.end()) break;
        --budget;
        apply_next(machine);
    }
    // If a difference is expected, almost every checkpoint finds a checksum mismatch and
    // invalidates the state. Restore the state at once, so that the user does not see is_current()
    // turn false at each checkpoint. Begin a replay at once too, or the worker would detach the
    // replica from the running checkpoint.
    if (was_valid && !status_.valid &&
        (replayed_through_ > replayed_through ||
         expects_difference(machine.control->snapshot_report))) {
        advance(budget);
    } else if (machine_ != nullptr) {
        update_status(machine);
    }
    return before - budget;
}

bool MachineReplica::may_restore(const UserMachine& stored) const {
    const Checkpoint& checkpoint = stored.control->checkpoint;
    if (status_.version < stored.control->required_version()) return false;
    if (checkpoint.id == awaited_snapshot_ && checkpoint.is_running()) return false;
    return stored.control->snapshot_id != rejected_snapshot_ || backend_.monotonic() >= retry_at_;
}

void MachineReplica::restore(const UserMachine& stored) {
    const UserMachine::Control& control = *stored.control;
    const std::string_view bytes = control.snapshot.view();
    const auto state_bytes = static_cast<std::size_t>(control.snapshot_report.state_bytes);
    const base::Nanos began = backend_.monotonic();
    untouched_ = downgraded_ = is_placeholder_ = false;
    const io::RoundTrip previous = std::exchange(status_.round_trip, io::RoundTrip::exact);
    std::optional<std::string> failure;
    std::string_view trailer = bytes.substr(state_bytes);
    SourceTable sources;
    if (!sources.read(trailer)) {
        failure = "its table of sources is malformed";
    } else if (control.snapshot_id != 0) {
        failure = exception_of([&] { machine_->restore(bytes.substr(0, state_bytes)); });
        // Record that the state now includes the snapshot's commands, even if verify_restore()
        // fails below. After a group reset, is_carried_over() needs this to detect lost commands.
        if (!failure && stored.commands.begin() > 0 && control.snapshot_id > furthest_.index) {
            furthest_ = {control.snapshot_id, {}};
        }
        if (!failure && machine_ != nullptr) failure = verify_restore(stored);
    } else if (initial_state_) {
        failure = exception_of([&] { machine_->restore(initial_state_->view()); });
    } else {
        failure = "the initial state is not available";
    }
    accepts_commands_ = !failure;
    status_.restoring = false;
    status_.retries_restore = failure.has_value();
    status_changed_ = true;
    if (failure) {
        const bool is_repeated =
            std::exchange(rejected_snapshot_, control.snapshot_id) == control.snapshot_id &&
            retry_at_ != base::long_ago;
        const base::Nanos now = backend_.monotonic();
        retry_at_ = now + std::max(restore_pause, 10 * (now - began));
        if (is_repeated) return;
        return report(ErrorCode::machine_failed,
                      "restore() rejected the snapshot at index " +
                          std::to_string(control.snapshot_id) + ": " + *failure +
                          "; this replica applies no commands until it accepts a snapshot");
    }
    new_sources_.replace_table(std::move(sources));
    replies_.merge(trailer);
    cursor_ = stored.commands.begin();
    failed_.clear();
    digests_.restart(control.snapshot_id);
    has_common_origin_ = control.snapshot_id != 0;
    if (control.snapshot_id > status_.passed) {
        dispute_.reset();
        is_disputed_ = has_unmet_claim_ = false;
        difference_ = Difference::none;
    }
    retry_at_ = base::long_ago;
    awaits_verdict_ = false;
    status_.valid = true;
    status_.passed = control.snapshot_id;
    status_.snapshot = {.took = status_.snapshot.took};
    if (has_doubtful_restore()) {
        if (!problem_ || status_.round_trip != previous) report_doubtful_restore();
    } else if (is_trusted()) {
        clear_problem();
    }
}

void MachineReplica::apply_next(const UserMachine& stored) {
    const std::string_view bytes = stored.commands.from(cursor_);
    // An inconsistent Raft snapshot may have moved the records.
    if (!starts_with_whole_record(bytes)) return invalidate();
    const CommandRecord record = CommandRecord::read(bytes.data());
    if (record.size() < bytes.size() / prefetched_records)
        __builtin_prefetch(bytes.data() + prefetched_records * record.size());
    std::string_view command =
        bytes.substr(CommandRecord::header_bytes, static_cast<std::size_t>(record.command_bytes));
    const auto numbered =
        record.is_numbered ? consensus::NumberedCommand::read(command) : std::nullopt;
    if (record.is_numbered && !numbered) return invalidate();
    untouched_ = false;
    cursor_ += record.size();
    if (record.index > furthest_.index) furthest_ = record;
    const io::MachineView& view = backend_.feed.view();
    const bool is_first_attempt = record.sender == status_.member && record.index > last_own_ &&
                                  record.index - view.machines.index_base() > view.restarted_at;
    if (is_first_attempt) last_own_ = record.index;
    has_submitted_ |= is_first_attempt;
    signals().cursor.store(cursor_, std::memory_order_relaxed);
    if (numbered) {
        if (auto outcome = sources_.check(*numbered)) {
            return skip_numbered(record, sources_.original_index(*numbered), std::move(*outcome),
                                 is_first_attempt);
        }
        command = numbered->command;
    }
    RecentReplies::Reply reply;
    const auto what = exception_of([&] {
        reply.text = machine_->apply(command, {record.index, record.sender, record.timestamp_ns});
    });
    if (compares_snapshots_) digests_.add(record, reply.text, what.has_value());
    if (stored.control->is_provisional(record.index))
        judge_provisional(record.index, what.has_value(), record.index <= replayed_through_);
    if (!what && !status_.failures.empty()) {
        status_changed_ |= std::erase_if(status_.failures, [&](const io::FailureText& each) {
                               return each.index == record.index;
                           }) > 0;
    }
    if (what) {
        failed_.push_back({record.index, record.sender});
        if (is_first_attempt) status_.waived.push_back(record.index);
        current_in_ = 0;
        report_failure(record, *what);
        // Snapshots hold this reply, so it omits the name of the submitter, who receives it.
        reply = {"state machine \"" + name() +
                     "\": apply() threw for the committed command at index " +
                     std::to_string(record.index) + ": " + *what,
                 RecentReplies::Reply::Kind::failed};
    } else if (record.is_proposal && record.sender == status_.member &&
               std::ranges::binary_search(stored.control->waived, record.index)) {
        // The group has waived the command for this member, so a snapshot may still drop it.
        reply = {
            "the proposal has passed, but its reply is not available, because this member "
            "was out of the group or had no replica: do not propose it again",
            RecentReplies::Reply::Kind::lost};
    }
    if (numbered) new_sources_.add_to_table(*numbered, record.index, reply);
    replies_.add(record, std::move(reply));
}

void MachineReplica::judge_provisional(std::uint64_t index, bool has_failed, bool is_final) {
    if (backend_.feed.view().is_observer || (has_failed && !is_final)) return;
    std::vector<std::uint64_t>& indexes = has_failed ? status_.rejected : status_.confirmed;
    const auto at = std::ranges::lower_bound(indexes, index);
    if (at == indexes.end() || *at != index) indexes.insert(at, index);
    status_changed_ = true;
}

void MachineReplica::report_failure(const CommandRecord& record, const std::string& what) {
    std::string text = "apply() threw for the committed command at index " +
                       std::to_string(record.index) + " from " + backend_.name_of(record.sender) +
                       ": " + what;
    report(ErrorCode::machine_failed, text);
    std::vector<io::FailureText>& failures = status_.failures;
    const std::uint64_t snapshot_id = stored().control->snapshot_id;
    std::erase_if(failures, [&](const io::FailureText& each) { return each.index < snapshot_id; });
    // Keep the first text of a command, because its submitter may since have left the roster.
    const auto at = std::ranges::lower_bound(failures, record.index, {}, &io::FailureText::index);
    if (at != failures.end() && at->index == record.index) return;
    text.resize(std::min(text.size(), consensus::ReplicaNote::max_problem_bytes));
    failures.insert(at, io::FailureText{record.index, std::move(text)});
    if (failures.size() > max_failure_texts) failures.pop_back();
}

/// A duplicate that succeeds acknowledges its original, even if that was waived. So no snapshot may
/// drop the original's effect unless the duplicate is waived too.
void MachineReplica::skip_numbered(const CommandRecord& record, std::uint64_t original_index,
                                   RecentReplies::Reply outcome, bool is_first_attempt) {
    const bool has_failed =
        std::ranges::binary_search(failed_, original_index, {}, &io::FailedCommand::index);
    if (has_failed) failed_.push_back({record.index, record.sender});
    // The digests count every stored command of a submitter, as its waivers do.
    if (compares_snapshots_) digests_.add(record, {}, has_failed);
    const bool reports_failure = outcome.kind == RecentReplies::Reply::Kind::failed;
    // The snapshots for a checkpoint between the two commands cannot account for the duplicate.
    const UserMachine::Control& control = *stored().control;
    const bool may_be_dropped = control.checkpoint.is_running() &&
                                original_index < control.checkpoint.id &&
                                control.checkpoint.id < record.index &&
                                (std::ranges::binary_search(control.waived, original_index) ||
                                 std::ranges::binary_search(status_.waived, original_index) ||
                                 std::ranges::binary_search(control.dropped, original_index) ||
                                 control.is_provisional(original_index));
    if ((reports_failure || !may_be_dropped) && control.is_provisional(record.index)) {
        judge_provisional(record.index, reports_failure,
                          !has_failed || record.index <= replayed_through_);
    }
    if (!is_first_attempt) return replies_.add(record, std::move(outcome));
    if (reports_failure || may_be_dropped) {
        status_.waived.push_back(record.index);
        status_changed_ = true;
    }
    // Without a reply, the request ends with unknown_outcome.
    if (reports_failure || !may_be_dropped) replies_.add(record, std::move(outcome));
}

bool MachineReplica::is_trusted() const {
    return can_run_ && status_.valid && failed_.empty() && !is_disputed_ && !is_placeholder_ &&
           difference_ != Difference::recurred;
}

void MachineReplica::update_status(const UserMachine& stored) {
    // The replicas' initial states may differ until a snapshot is stored, so retry an abandoned
    // first checkpoint. Limit the retries, because this replica may never have a usable snapshot.
    const bool lacks_first_snapshot =
        stored.control->snapshot_id == 0 && snapshots_taken_ < max_first_snapshots &&
        stored.control->checkpoint.phase == Checkpoint::Phase::abandoned;
    const bool wants_checkpoint = status_.valid && !awaits_verdict_ && !taking_ &&
                                  (!failed_.empty() || differed_late_ || has_skipped_ || dispute_ ||
                                   difference_ != Difference::none || lacks_first_snapshot);
    status_changed_ |=
        std::exchange(status_.wants_checkpoint, wants_checkpoint) != wants_checkpoint;
    if (!status_.valid) {
        pending_from_ = may_restore(stored) ? 0 : nothing_pending;
    } else if (cursor_ == stored.commands.end()) {
        pending_from_ = nothing_pending;
    } else {
        // A command that was carried over from an earlier incarnation has no log index.
        const std::string_view bytes = stored.commands.from(cursor_);
        const std::uint64_t index =
            starts_with_whole_record(bytes) ? CommandRecord::read(bytes.data()).index : 0;
        pending_from_ = index - std::min(index, backend_.feed.view().machines.index_base());
        // A sync must not complete in mid-replay, or its read would go back in time.
        if (index <= furthest_.index) pending_from_ = 0;
    }
    const bool current = is_trusted() && cursor_ >= caught_up_at_;
    const std::uint64_t period = current ? synced_ : 0;
    if (current_in_.load(std::memory_order_relaxed) != period) current_in_ = period;
    const bool ready = period != 0 || (status_.ready && is_trusted());
    status_changed_ |= std::exchange(status_.ready, ready) != ready;
    status_changed_ |= std::exchange(status_.current_in, period) != period;
    signals().cursor.store(cursor_, std::memory_order_relaxed);
    if (signals().applied.load(std::memory_order_relaxed) != cursor_) signals().applied = cursor_;
    publish_claim();
    const auto is_settled = [&](std::uint64_t index) {
        return !stored.control->is_provisional(index);
    };
    status_changed_ |= std::erase_if(status_.confirmed, is_settled) > 0;
    status_changed_ |= std::erase_if(status_.rejected, is_settled) > 0;
    // Forget the waived commands (those that this member will never report as successful) that
    // precede the stored snapshot. Keep an index equal to `snapshot_id`: the command that creates a
    // machine has the same index as the first snapshot, but is not part of that snapshot.
    status_.waived.erase(status_.waived.begin(),
                         std::ranges::lower_bound(status_.waived, stored.control->snapshot_id));
}

/// Passes this member's *claim*, a digest of the replies to its commands, to the worker, which
/// writes it to the log (consensus::ReplyClaim).
///
/// A replica with older code may apply a command differently. It notices that when its replies
/// differ from the claim, and then delays compaction. A machine that declares a version needs no
/// claim, because is_outdated() detects older code.
void MachineReplica::publish_claim() {
    if (!has_submitted_ || status_.version != 0) return;
    if (signals().claim_snapshot != digests_.snapshot()) {
        signals().claim = 0;
        signals().claim_snapshot = digests_.snapshot();
    }
    // Publish 0 (no claim) if this replica's state may be wrong or incomplete. A digest of wrong
    // replies could keep the correct replicas from storing a snapshot.
    const bool is_valid = is_trusted() && digests_.is_complete() && !has_doubtful_restore();
    signals().claim.store(is_valid ? digests_.claim() : 0, std::memory_order_release);
}

bool MachineReplica::is_current() const {
    const std::uint64_t period = current_in_.load();
    return period != 0 && period == backend_.feed.synced();
}

std::size_t MachineReplica::notify() {
    // A handler may replace itself or stop the replica, so call a copy. It may also cause a nested
    // call through await().
    std::size_t handled = 0;
    if (current_in_ == 0 && std::exchange(notified_current_, false) && on_current) {
        ++handled;
        std::function{on_current}(false);
    }
    while (!errors_.empty()) {
        const Error error = std::move(errors_.front());
        errors_.pop_front();
        if (!on_error) continue;
        ++handled;
        std::function{on_error}(error);
    }
    if (is_current() && !std::exchange(notified_current_, true) && on_current) {
        ++handled;
        std::function{on_current}(true);
    }
    return handled;
}

void MachineReplica::fill_reply(RequestDone& done, bool is_numbered) {
    using Kind = RecentReplies::Reply::Kind;
    const bool was_reset = io::tagged_member(done) != status_.member;
    done.poll = {};
    done.data = {};
    if (was_reset) {
        done.error = Error{ErrorCode::lost,
                           "the command was committed, but the group was reset before this replica "
                           "applied it: check whether the new state includes it"};
        return;
    }
    done.index += backend_.feed.view().machines.index_base();
    std::optional<RecentReplies::Reply> reply = replies_.take(done.index);
    done.repeated = reply && reply->is_repeated;
    if (!reply) {
        if (done.index > last_own_) {
            status_.waived.push_back(last_own_ = done.index);
            status_changed_ = true;
        }
        done.error = Error{
            ErrorCode::reply_lost,
            "the command was committed at index " + std::to_string(done.index) +
                ", but its reply is not available, because " +
                (status_.valid ? "a snapshot has replaced it" : "this replica has no valid state") +
                ": do not submit it again"};
        if (is_numbered) done.error = unknown_numbered_outcome();
    } else if (reply->kind != Kind::ok) {
        done.error = Error{reply->kind == Kind::failed    ? ErrorCode::machine_failed
                           : reply->kind == Kind::refused ? ErrorCode::refused
                                                          : ErrorCode::reply_lost,
                           std::move(reply->text)};
    } else if (std::ranges::binary_search(status_.waived, done.index)) {
        done.error = Error{ErrorCode::machine_failed,
                           "the command is committed, but an earlier attempt to apply it failed: "
                           "do not submit it again"};
    } else if (!reply->text.empty()) {
        done.data = Payload(std::move(reply->text));
    }
}

std::optional<Error> MachineReplica::fault() const {
    if (status_.closed) return problem_;
    if (machine_ == nullptr) {
        return Error{ErrorCode::machine_failed,
                     "the Replicated was destroyed before its sync completed"};
    }
    if (is_trusted()) return std::nullopt;
    if (!can_run_ && problem_) return problem_;
    return Error{ErrorCode::machine_failed, "the replica of \"" + name() +
                                                "\" has no valid state: wait until it is current" +
                                                (problem_ ? " (" + problem_->message + ")" : "")};
}

}  // namespace quorate::group
