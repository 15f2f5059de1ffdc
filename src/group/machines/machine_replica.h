// One replica of a user state machine. It follows the worker's view of the stored snapshot and
// commands, calls the user's functions, and checks its state against the other replicas at each
// checkpoint. The component's thread owns it.
//
// Invariant: while the replica is valid, the user's state is the result of applying all commands
// before `cursor_`. Only an exception from apply() or a non-deterministic apply() can break that,
// and the next checkpoint detects both.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "group/machines/new_sources.h"
#include "group/machines/recent_replies.h"
#include "group/machines/replication_feed.h"
#include "group/machines/reply_digests.h"
#include "group/machines/snapshot_task.h"
#include "group/machines/source_table.h"
#include "quorate/state_machine.h"

namespace quorate::group {

/// Returns the error for a numbered command whose outcome no replica of this member can supply. The
/// command is in the log, but the replicas may have refused it.
Error unknown_numbered_outcome();

/// A replica's access to its group.
struct ReplicaBackend {
    ReplicationFeed& feed;
    std::function<void()> wake_worker;
    std::function<void()> wake;  ///< triggers a dispatch on the component's thread
    /// Returns an error if this member can never hold a state machine, and nullopt otherwise.
    std::function<std::optional<Error>()> never;
    std::function<std::size_t()> max_outstanding;  ///< returns MemberOptions::mailbox_commands
    std::function<std::string(MemberId)> name_of;
    std::function<base::Nanos()> monotonic;
    /// Must trigger a dispatch after each task. If it is empty, the next dispatch runs the task.
    RunInBackground background = {};
};

class MachineReplica {
public:
    MachineReplica(const ReplicaBackend& backend, std::string name, StateMachine& machine,
                   const ReplicatedOptions& options);

    /// Determines from the current view whether the replica is still valid and current. Calls none
    /// of the user's functions.
    void inspect_view();
    /// Restores the state if necessary, and applies commands from the current view. Each restore
    /// and each command takes one from `budget`. Returns how many there were.
    std::size_t advance(std::size_t& budget);
    /// Runs the handlers of pending errors and of a change of is_current(). Returns how many ran.
    std::size_t notify();
    /// Records that the member has left the group. The state stays readable.
    void member_left();
    /// Stops all further calls to the machine and the handlers. Waits for a snapshot that is being
    /// taken in the background.
    void stop();
    /// Reports `error` and stops the replica before it has started.
    void reject(Error error);
    /// Returns the status to publish to the worker after this replica has been destroyed.
    io::LocalReplica closed_status() const;
    /// Takes over from `previous`, this member's destroyed replica of the same machine. Copies its
    /// record of this member's commands: the index of the last one that it handled, and the list of
    /// those that must never be reported as successful. Call it before inspect_view().
    void succeed(io::LocalReplica previous);

    /// Returns whether advance() has work left in the current view for entries up to `log_index`.
    bool is_behind(std::uint64_t log_index) const { return pending_from_ <= log_index; }
    bool has_backlog() const { return pending_from_ != nothing_pending; }
    /// Returns whether advance() can complete a snapshot that was begun in the background.
    bool has_snapshot_to_finish() const {
        return task_ && (task_->is_done() || !backend_.background);
    }
    /// Replaces the tag in the outcome of a submitted command with the reply, or with an error.
    void fill_reply(RequestDone& done, bool is_numbered);
    std::uint64_t last_sequence(std::string_view source) const {
        return sources_.last_sequence(source);
    }
    /// Returns an error if the state may not reflect all commands that advance() has reached.
    std::optional<Error> fault() const;

    const std::string& name() const { return status_.name; }
    const io::LocalReplica& status() const { return status_; }
    /// Returns whether status() has changed since the last call.
    bool take_status_change() { return std::exchange(status_changed_, false); }
    const std::optional<Error>& problem() const { return problem_; }

    // Any thread may call these functions while the group exists.
    io::ReplicaSignals& signals() const { return *status_.signals; }
    Result<std::shared_ptr<io::SourceStart>> on_submit(const consensus::NumberedCommand& command) {
        return new_sources_.on_submit(command);
    }
    std::uint32_t common_version() const { return common_version_.load(std::memory_order_relaxed); }
    bool is_current() const;
    /// Returns false if the replica could not apply a new command.
    bool accepts_commands() const { return accepts_commands_.load(std::memory_order_relaxed); }

    std::function<void(bool)> on_current;
    std::function<void(const Error&)> on_error;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    static constexpr std::uint64_t nothing_pending = ~std::uint64_t{0};
    using UserMachine = consensus::UserMachine;

    const UserMachine& stored() const;
    void follow_member(const io::MachineView& view);
    bool is_carried_over(const io::MachineView& view) const;
    /// For these two functions, `found` is this machine in the current view, or null.
    bool was_removed(const UserMachine* found);
    void check_support(const UserMachine* found);
    void capture_initial_state();
    bool may_restore(const UserMachine& stored) const;
    void restore(const UserMachine& stored);
    /// Returns whether the state of the user's StateMachine can be relied on. Returns false if:
    /// - the replica cannot run in this group, or must be restored first;
    /// - the replica is on an observer, and its restore() discards the snapshot;
    /// - apply() threw, and no checkpoint has verified the state since; or
    /// - the state has repeatedly differed from another replica's.
    bool is_trusted() const;
    void apply_next(const UserMachine& stored);
    /// Handles a numbered command that the table of sources has answered with `outcome`.
    void skip_numbered(const consensus::CommandRecord& record, std::uint64_t original_index,
                       RecentReplies::Reply outcome, bool is_first_attempt);
    /// Records the result of a provisional command for the worker, unless this is an observer.
    /// `is_final` is false for an exception that has yet to recur in a replay.
    void judge_provisional(std::uint64_t index, bool has_failed, bool is_final);
    /// Reports the exception `what` from apply(), and adds it to LocalReplica::failures.
    void report_failure(const consensus::CommandRecord& record, const std::string& what);
    void invalidate();
    void update_status(const UserMachine& stored);
    void publish_claim();
    /// Queues an error for the handler. If it `persists`, problem() returns it too.
    void report(ErrorCode code, const std::string& what, bool persists = true);
    void clear_problem();

    // machine_replica_checks.cpp
    void pass_checkpoints(const UserMachine& stored);
    /// Returns whether apply() has thrown for a provisional command that has not been replayed.
    bool must_replay_provisional(const UserMachine::Control& control) const;
    void take_snapshot(std::uint64_t checkpoint);
    void finish_snapshot(SnapshotTask::Output state);
    void finish_background_snapshot();
    /// Returns the last checkpoint whose position the replica has reached.
    std::uint64_t reached() const { return taking_ ? taking_->reached : status_.passed; }
    void pass_without_snapshot(std::uint64_t checkpoint);
    void compare_late(const consensus::SnapshotReport& chosen);
    bool is_initial(std::string_view state) const {
        return initial_state_ && initial_state_->view() == state;
    }
    /// Returns whether this replica's snapshot may differ from `chosen` although nothing is wrong:
    /// the replica is unverified, or it is an observer whose format may be newer.
    bool expects_difference(const consensus::SnapshotReport& chosen) const;
    void check_verdict(const UserMachine& stored);
    void compare_with(const consensus::SnapshotReport& chosen,
                      const consensus::Checkpoint& checkpoint);
    void report_others(const consensus::SnapshotReport& chosen,
                       const consensus::Checkpoint& checkpoint);
    std::string describe_difference(const consensus::SnapshotReport& chosen) const;
    void handle_abandoned(const UserMachine& stored);
    void accept_waived_failures(const UserMachine::Control& control);
    void adopt_first_snapshot(const UserMachine& stored);
    /// Checks the state that restore() has produced against the stored snapshot. Returns the reason
    /// if that state must not be used. Otherwise returns nullopt, and may record a tolerated
    /// difference in LocalReplica::round_trip.
    std::optional<std::string> verify_restore(const UserMachine& stored);
    /// Returns whether the last restore may have lost data, which problem() then reports.
    bool has_doubtful_restore() const { return status_.round_trip > io::RoundTrip::reordered; }
    void report_doubtful_restore();

    const ReplicaBackend& backend_;
    StateMachine* machine_;  ///< null once stopped
    const bool compares_snapshots_;
    io::LocalReplica status_;
    bool status_changed_ = true;

    // ---- the position in the group's history ----
    bool started_ = false;
    /// The state before the first command, to which a reset group returns. Nullopt if snapshot()
    /// threw.
    std::optional<Payload> initial_state_;
    bool untouched_ = true;      ///< true until the first apply() or restore()
    IncarnationId incarnation_;  ///< of the commands that were applied
    std::uint64_t cursor_ = 0;   ///< the offset of the next record in UserMachine::commands
    /// The latest command that the state has included since the last report of lost commands. Only
    /// its index is set if the state got it from a snapshot.
    consensus::CommandRecord furthest_;
    /// The id and the offset of the stored snapshot, and of the latest checkpoint, in the last
    /// view. That checkpoint may finish in the uncommitted entries that a founder carries over.
    std::pair<std::uint64_t, std::uint64_t> seen_snapshot_;
    std::pair<std::uint64_t, std::uint64_t> seen_checkpoint_;
    /// The lowest log index for which advance() has work left; 0 if it must restore or replay.
    std::uint64_t pending_from_ = 0;
    RecentReplies replies_;
    SourceTable sources_;  ///< covers the same commands as the user's state
    NewSources new_sources_{sources_};
    /// The index of this member's last applied or waived command. A new replica inherits the value
    /// in succeed(). Reset to 0 when this member's id (`submitter_`) changes.
    std::uint64_t last_own_ = 0;
    MemberId submitter_;
    /// The first Control::created_at that this replica saw. Used to detect the machine's removal.
    std::optional<std::uint64_t> created_at_;

    // ---- the snapshot that is being taken ----
    struct Taking {
        io::LocalSnapshot snapshot;  ///< all but the fields that depend on the state's bytes
        base::Nanos began{};
        /// The snapshot's checkpoint, or a later one that the replica has passed meanwhile.
        std::uint64_t reached = 0;
    };
    /// Reset if the state becomes invalid. The task then still runs, but its result is dropped.
    std::optional<Taking> taking_;
    std::shared_ptr<SnapshotTask> task_;  ///< null unless a task runs in the background

    // ---- verification ----
    /// The last checkpoint for which this replica has taken a snapshot, even before a replay.
    std::uint64_t last_snapshot_at_ = 0;
    /// True if the replica reached that checkpoint only after it had ended without an upload.
    bool is_late_ = false;
    /// True if the last snapshot was too late to be reported, and differed from the chosen one.
    bool differed_late_ = false;
    /// True if the replica has passed a checkpoint since its last snapshot, because it was busy.
    bool has_skipped_ = false;
    /// The choice of the last snapshot's checkpoint, if that ended without an upload while the
    /// snapshot was being taken. The next checkpoint may have replaced it in the view.
    std::optional<consensus::SnapshotReport> missed_choice_;
    /// The commands for which apply() threw, until a checkpoint verifies the resulting state.
    std::vector<io::FailedCommand> failed_;
    ReplyDigests digests_;
    std::optional<io::Dispute> dispute_;
    /// True if `dispute_` has been set at two checkpoints in a row. A dispute is evidence that this
    /// replica's state lacks the effect of a command that another member reported as successful.
    bool is_disputed_ = false;
    /// True if, at the last checkpoint, a submitter's claim differed from this replica's replies.
    bool has_unmet_claim_ = false;
    /// True once this replica has applied a command that this member submitted. Replaying a command
    /// of an earlier replica or process does not count. While false, publish_claim() does nothing.
    bool has_submitted_ = false;
    /// True while snapshot() has only ever returned the initial state.
    bool inert_ = true;
    /// True if the state may lack data from a snapshot that a newer version of the machine wrote.
    bool downgraded_ = false;
    /// True on an observer whose restore() discards the snapshot. Such a replica can submit
    /// commands, but is never current.
    bool is_placeholder_ = false;
    /// Tracks a mismatch with other replicas while CompactionPin defers compaction.
    /// - `replayed`: to repair the mismatch, this replica has restored the stored snapshot and
    ///   applied the stored commands again.
    /// - `recurred`: after that repair, its state still differed from the chosen snapshot.
    enum class Difference : std::uint8_t { none, replayed, recurred };
    Difference difference_ = Difference::none;
    /// Replicas may start from different initial states (see adopt_first_snapshot()). This flag is
    /// true once such a difference is ruled out or would be detected, because:
    /// - this replica has restored a stored snapshot;
    /// - the stored snapshot equals a state that this replica has had; or
    /// - this replica compares checksums at every checkpoint.
    bool has_common_origin_ = false;
    /// Lets adopt_first_snapshot() recognize the group's first stored snapshot as this replica's
    /// own. Holds the checkpoint id and checksum of this replica's latest snapshot. Updated only
    /// while `has_common_origin_` and `compares_snapshots_` are both false.
    std::pair<std::uint64_t, std::uint64_t> first_snapshot_;
    /// The number of snapshots that this replica has taken in the current incarnation.
    std::uint64_t snapshots_taken_ = 0;
    /// To repair a fault, the replica *replays*: it restores the stored snapshot and applies the
    /// commands again. These are the earliest time of the next replay for the same fault, and the
    /// current backoff interval.
    base::Nanos replay_at_ = base::long_ago;
    base::Nanos replay_pause_{};
    /// The highest index of a command that this replica has retried after apply() threw. If a
    /// command up to this index is in `failed_` again, it has thrown at least twice.
    std::uint64_t replayed_through_ = 0;
    /// True if this replica has restored the stored snapshot to retry the commands for which
    /// apply() threw (`failed_`). compare_with() resets it.
    bool has_replayed_ = false;
    bool awaits_verdict_ = false;  ///< true while status_.snapshot has not been compared
    /// The checkpoint whose snapshot will replace a state that was found to be wrong.
    std::uint64_t awaited_snapshot_ = 0;
    /// After restore() threw: the snapshot's id, and the time at which to try it again.
    std::uint64_t rejected_snapshot_ = 0;
    base::Nanos retry_at_ = base::long_ago;

    // ---- what the user sees ----
    std::uint64_t synced_ = 0;        ///< the last value of MachineView::synced
    std::uint64_t caught_up_at_ = 0;  ///< the cursor at which the replica becomes current
    /// False once the replica is closed, or the backend has reported that this member cannot run
    /// state machines.
    bool can_run_ = true;
    /// The value that MachineView::synced had when this replica caught up, or 0 if the replica is
    /// not current. MachineView::synced changes when the member loses contact with the group. So
    /// is_current() detects that loss at once, by comparing this field with the latest `synced`.
    std::atomic<std::uint64_t> current_in_{0};
    std::atomic<bool> accepts_commands_{true};
    std::atomic<std::uint32_t> common_version_{0};
    bool notified_current_ = false;
    std::optional<Error> problem_;
    std::deque<Error> errors_;  ///< not yet passed to on_error
};

}  // namespace quorate::group
