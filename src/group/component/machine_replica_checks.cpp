// A replica's part in checkpoints: it takes a snapshot at the checkpoint's position, and compares
// the checksum with the one that the group chooses.
#include <sodium.h>

#include <algorithm>
#include <utility>

#include "group/component/machine_replica.h"

namespace quorate::group {

namespace {

static_assert(max_snapshot_bytes + RecentReplies::max_encoded_bytes ==
              consensus::UserMachines::max_snapshot_bytes);

std::uint64_t checksum_of_state(std::string_view state) {
    constexpr unsigned char key[crypto_shorthash_KEYBYTES] = {};
    unsigned char sum[crypto_shorthash_BYTES];
    crypto_shorthash(sum, reinterpret_cast<const unsigned char*>(state.data()), state.size(), key);
    return base::load_le64(reinterpret_cast<const char*>(sum));
}

}  // namespace

/// A slow replica can reach a checkpoint that has already finished. It then compares its state with
/// the stored snapshot.
void MachineReplica::pass_checkpoints(const UserMachine& stored) {
    const UserMachine::Control& control = *stored.control;
    const consensus::Checkpoint& checkpoint = control.checkpoint;
    if (status_.snapshot.checkpoint != 0) check_verdict(stored);
    if (status_.valid && status_.passed < control.snapshot_id &&
        cursor_ == stored.commands.begin()) {
        take_snapshot(control.snapshot_id);
        check_verdict(stored);
    }
    if (machine_ == nullptr || !status_.valid) return;
    if (status_.passed >= checkpoint.id || cursor_ != checkpoint.offset) return;
    if (checkpoint.is_running()) {
        take_snapshot(checkpoint.id);
        // An upload that is under way may come from an earlier replica of this member, whose bytes
        // must not be mixed with these.
        if (checkpoint.chosen) status_.snapshot.state = status_.snapshot.replies = {};
        check_verdict(stored);
    } else {
        status_.passed = checkpoint.id;
        status_changed_ = true;
    }
}

void MachineReplica::take_snapshot(std::uint64_t checkpoint) {
    const base::Nanos began = backend_.monotonic();
    io::LocalSnapshot snapshot{.checkpoint = checkpoint};
    snapshot.report.failures = failures_;
    // One replay suffices for this member's own commands. Otherwise a steady stream of commands
    // that throw would keep a lone replica from ever storing a snapshot.
    snapshot.report.needs_confirmation =
        last_foreign_failure_ > verified_through_ || (failures_ > 0 && !has_replayed_);
    const char* const consequence =
        "; the group stores all further commands until a snapshot succeeds, up to a limit";
    std::string state;
    if (const auto what = exception_of([&] { state = machine_->snapshot(); })) {
        report(ErrorCode::machine_failed, "snapshot() threw: " + *what + consequence);
    } else if (state.size() > max_snapshot_bytes) {
        report(ErrorCode::too_large,
               "the snapshot of " + std::to_string(state.size()) +
                   " bytes exceeds the limit of 512 MiB, so shrink the state" + consequence);
    } else {
        snapshot.state = Payload(std::move(state));
        snapshot.replies = Payload(replies_.encode());
        snapshot.report.has_snapshot = true;
        // Without checksums, replicas still agree or disagree on their number of exceptions.
        snapshot.report.checksum =
            compares_snapshots_ ? checksum_of_state(snapshot.state.view()) : failures_;
        snapshot.report.state_bytes = snapshot.state.size();
        snapshot.report.total_bytes = snapshot.state.size() + snapshot.replies.size();
    }
    snapshot.took = backend_.monotonic() - began;
    awaits_verdict_ = true;
    status_.passed = checkpoint;
    status_.snapshot = std::move(snapshot);
    status_changed_ = true;
}

/// Compares the last snapshot once the group has chosen one, and frees it unless it is being
/// uploaded.
void MachineReplica::check_verdict(const UserMachine& stored) {
    const UserMachine::Control& control = *stored.control;
    const consensus::Checkpoint& checkpoint = control.checkpoint;
    const std::uint64_t id = status_.snapshot.checkpoint;
    const bool is_latest = checkpoint.id == id;
    if (is_latest && checkpoint.phase == consensus::Checkpoint::Phase::collecting) return;
    if (std::exchange(awaits_verdict_, false)) {
        if (is_latest && checkpoint.chosen) {
            compare_with(*checkpoint.chosen, checkpoint);
        } else if (control.snapshot_id == id) {
            compare_with(control.snapshot_report, {});
        } else if (is_latest && last_failure_ > std::max(verified_through_, replayed_through_)) {
            // No other replica could confirm this state. Rebuild it, in case the exception was
            // transient.
            replayed_through_ = last_failure_;
            if (!std::exchange(has_replayed_, true)) status_.replayed_after = id;
            invalidate();
        }
    }
    if (is_latest && checkpoint.is_running() && checkpoint.chosen->replica == status_.member)
        return;
    status_.snapshot = {.took = status_.snapshot.took};
    status_changed_ = true;
}

/// `checkpoint` provides the other replicas' reports, if they are still known.
void MachineReplica::compare_with(const consensus::SnapshotReport& chosen,
                                  const consensus::Checkpoint& checkpoint) {
    const consensus::SnapshotReport own = status_.snapshot.report;
    const std::uint64_t id = status_.snapshot.checkpoint;
    has_replayed_ = false;
    const std::string differs = " differs from that of " + backend_.name_of(chosen.replica) +
                                " at index " + std::to_string(id) +
                                " and will be replaced: check that all replicas start in the same "
                                "state, and that apply() and snapshot() are deterministic";
    if (own.has_snapshot && own.checksum == chosen.checksum) {
        failures_ -= own.failures;
        // The command that creates a machine has the index of the first checkpoint, but follows it.
        verified_through_ = id - 1;
        if (failures_ == 0 && can_run_) problem_.reset();
    } else if (own.has_snapshot || own.failures > 0) {
        // An exception explains the difference, and has been reported already.
        if (own.failures == 0) report(ErrorCode::diverged, "this replica's state" + differs);
        invalidate();
        awaited_snapshot_ = id;
        accepts_commands_ = false;
        return;
    }
    for (const consensus::SnapshotReport& other : checkpoint.reports) {
        if (other.has_snapshot && other.failures == 0 && other.checksum != chosen.checksum) {
            report(ErrorCode::diverged, "the state of " + backend_.name_of(other.replica) + differs,
                   false);
        }
    }
}

}  // namespace quorate::group
