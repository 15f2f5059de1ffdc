// The values that a group's worker and its component exchange about user state machines. The worker
// publishes the stored snapshots and commands. The component publishes the state of its replicas,
// from which the worker drives the checkpoints. Each side reads only the other's latest value, so
// nothing queues up and nothing is lost.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "consensus/user_machines.h"
#include "io/reply_digest.h"
#include "quorate/events.h"

namespace quorate::io {

/// The worker's copy of the group's machines. For one `member`, each view extends the one before.
struct MachineView {
    IncarnationId incarnation;
    MemberId member;            ///< this member's id; none before it has entered an incarnation
    std::uint64_t applied = 0;  ///< the log index up to which `machines` is complete
    /// Nonzero if this member has completed a sync and has stayed in contact with the group since.
    /// Each such period has a new number.
    std::uint64_t synced = 0;
    bool is_observer = false;
    /// This member's commands up to this log index date from before its last restart. They must not
    /// be waived (LocalReplica::waived), because the previous process may have reported them as
    /// successful. 0 if the member has not restarted.
    std::uint64_t restarted_at = 0;
    consensus::UserMachines machines;
};

/// A command for which apply() threw.
struct FailedCommand {
    std::uint64_t index = 0;
    MemberId sender;
};

/// Describes a FailedCommand for warnings and the status.
struct FailureText {
    std::uint64_t index = 0;
    std::string text;  ///< names the index, the submitter and the exception
};

/// Evidence that this replica's state is wrong. When the replicas compare snapshots (a checkpoint),
/// each member reports a digest of the replies that it received for its own commands. If this
/// replica computed different replies for those commands, its state lacks an effect that a user has
/// already seen. See find_dispute() in group/machines/checkpoint_rules.h.
struct Dispute {
    MemberId claimant;        ///< the member whose report contradicts this replica
    std::size_t reports = 0;  ///< how many replicas sent a SnapshotReport for the checkpoint
};

/// The result of a check that restore() lost no data. Right after restore(), the replica calls
/// snapshot() and compares the output with the bytes that it restored.
///
/// Any result but `exact` makes the replica *unverified*, and the group then prefers to store
/// another replica's snapshot. The replica is verified again once it produces a snapshot with the
/// same checksum as the stored one (docs/internals/replicas.md, Unverified replicas).
enum class RoundTrip : std::uint8_t {
    exact,      ///< equal bytes, or the check was not needed
    reordered,  ///< the same bytes in another order, as from a hash table
    longer,     ///< more bytes, as after a change of format
    /// Data may be missing: snapshot() returned different bytes of the same size, or returned the
    /// initial state as if restore() had done nothing.
    altered,
    shorter,  ///< fewer bytes: data is probably missing
};

/// The result of a replica's snapshot() for a checkpoint.
struct LocalSnapshot {
    std::uint64_t checkpoint = 0;  ///< 0 if there is no snapshot
    consensus::SnapshotReport report = {};
    // The two parts of the snapshot. They are empty once another replica's snapshot was chosen.
    Payload state = {};
    Payload replies = {};
    base::Nanos took{};  ///< the time that the replica needed to take it
    std::vector<FailedCommand> failed = {};
    /// For each member, a digest of this replica's replies to the commands that the member has
    /// submitted since the group's stored snapshot.
    std::map<MemberId, ReplyDigest> reply_digests = {};
    /// Set if an earlier checkpoint found evidence that this replica's state is wrong.
    std::optional<Dispute> dispute = {};
    /// True if every snapshot() so far has returned the initial state. This suggests that the
    /// machine is a stub, which keeps no state and exists only to submit commands.
    bool inert = false;
    /// True if a newer version of the state machine wrote the stored snapshot, and this
    /// replica's state may lack some of the snapshot's data.
    bool downgraded = false;
    /// True if the last checkpoint showed that this replica's replies to some member's commands
    /// differ from the replies that the member itself received (consensus::ReplyClaim).
    bool has_unmet_claim = false;
    RoundTrip round_trip = RoundTrip::exact;
};

/// The values that a replica and the worker thread share as atomics. They are not fields of
/// LocalReplica, which is published by copying, because they either change too often or are written
/// by both threads.
struct ReplicaSignals {
    std::atomic<std::uint64_t> cursor{0};
    /// Like `cursor`, but it passes a command only after apply() has returned.
    std::atomic<std::uint64_t> applied{0};
    /// A digest of the replies that this member has received for its own commands, or 0 if there is
    /// none to publish. It covers the commands after the snapshot whose id is `claim_snapshot`. The
    /// worker writes it to the log (consensus::ReplyClaim), so that the other replicas can check
    /// that they computed the same replies.
    ///
    /// The replica must set `claim` to 0 before it changes `claim_snapshot`. Otherwise the worker
    /// could read the old digest together with the new snapshot id.
    std::atomic<std::uint64_t> claim{0};
    std::atomic<std::uint64_t> claim_snapshot{0};
    /// Decides which thread handles this member's commands that were still unapplied when the
    /// replica was destroyed. Two threads compete, and the first to set this flag wins:
    /// - The application's thread passes the commands to a new replica.
    /// - The worker, when the member leaves the group, declares in the log that the commands will
    ///   never be reported as successful (see LocalReplica::waived).
    std::atomic<bool> rest_taken{false};
    /// True once the worker or the replica has seen that the state machine was removed from the
    /// group (Replicated::remove()).
    std::atomic<bool> removed{false};
    /// ReplicatedOptions::rollback_version, or 0 once the update is confirmed.
    std::atomic<std::uint32_t> rollback_version{0};
};

struct LocalReplica {
    std::string name;
    std::size_t snapshot_after_bytes = 0;
    base::Nanos snapshot_interval{};
    MemberId member;     ///< the MachineView::member to which the following fields refer
    bool valid = false;  ///< true if the replica is applying commands
    /// True if the replica requests a checkpoint (a comparison of all replicas' snapshots), for
    /// example to check its state after apply() threw.
    bool wants_checkpoint = false;
    std::uint64_t passed = 0;  ///< the id of the last checkpoint that the replica has reached
    /// The last checkpoint after which the replica replayed its commands to reproduce an exception.
    std::uint64_t replayed_after = 0;
    bool retries_restore = false;  ///< true if the replica must be woken to call restore() again
    LocalSnapshot snapshot = {};
    std::uint32_t version = 0;
    bool required_for_lease = false;
    std::shared_ptr<ReplicaSignals> signals = {};  ///< never null; also identifies the replica
    /// True while restore() is pending or running, except for the retries after a failed restore().
    /// The flag shows the other replicas that a checkpoint report may still come from this one.
    bool restoring = false;
    /// True if the replica has caught up with the group (Replicated::is_current()) at least once
    /// since its last fault or restore.
    bool ready = false;
    /// The value of MachineView::synced when the replica caught up, or 0 if it is not caught up.
    /// The worker treats the replica as current only while `synced` keeps this value. Losing
    /// contact with the group changes `synced`, so the worker need not wait for the replica to
    /// notice.
    std::uint64_t current_in = 0;
    std::string problem = {};  ///< describes the replica's present problem, if any
    std::uint64_t errors = 0;  ///< the number of problems so far
    std::optional<Error> last_error = {};
    /// The log indexes, ascending, of this member's *waived* commands: those that it will never
    /// report as successful, for example because apply() threw. The application cannot rely on
    /// their effects, so a snapshot is allowed to lack them.
    std::vector<std::uint64_t> waived = {};
    /// The log index of this member's last own command that this process has applied or waived. Set
    /// only if `closed`, so that a new replica or the worker can handle the commands after it.
    std::uint64_t last_own = 0;
    /// True if the replica was destroyed, or its machine was removed from the group. The
    /// LocalReplica is still published to the worker afterwards, because the worker may have yet to
    /// write `waived` and ReplicaSignals::claim to the log.
    bool closed = false;
    RoundTrip round_trip = RoundTrip::exact;
    /// On a full member, the provisional commands that this replica has applied, and those for
    /// which apply() has also thrown in a replay. Both lists ascend, and may include settled
    /// commands.
    std::vector<std::uint64_t> confirmed = {};
    std::vector<std::uint64_t> rejected = {};
    /// The first commands whose latest apply() threw, in order. Those that the stored snapshot has
    /// replaced stay until the next exception, so that the worker can report them.
    std::vector<FailureText> failures = {};

    bool is_unverified() const { return round_trip != RoundTrip::exact; }
    /// Returns the version as which the replica counts: that of a possible rollback, if such a
    /// replica could still use the stored data.
    std::uint32_t counted_version(const consensus::UserMachine::Control& control) const {
        const std::uint32_t rollback = signals->rollback_version;
        const bool may_return = rollback != 0 && rollback >= control.required_version() &&
                                rollback >= control.snapshot_report.version;
        return may_return ? rollback : version;
    }
};

// The worker cannot put the reply into the outcome of a submitted command. It tags the outcome with
// the machine's name and its own member id, in fields that such an outcome does not otherwise use,
// and the component replaces the tag with the reply.
//
// The tag's data is AddressedCommand::machine. For a proposal, the poll's id follows in
// hexadecimal. If the group has dropped the command, an error message comes last.
inline constexpr char poll_mark = '?';
inline constexpr char failure_mark = '!';
inline RequestDone tagged_outcome(RequestId request, std::uint64_t index, Payload machine,
                                  MemberId member, PollId poll = {}) {
    // `machine` is empty for a request to remove a machine. A removal has no reply, and so no tag.
    if (machine.size() == 0) return {request, {}, index, {}};
    if (poll) machine = Payload(machine.str() + poll_mark + poll.hex());
    return {request, {}, index, PollId{member.high, member.low}, std::move(machine)};
}
struct OutcomeTag {
    std::string_view machine;
    bool is_numbered = false;
    PollId poll;
    std::string_view failure;  ///< unless empty, the request must not succeed
};
inline OutcomeTag tag_of(const RequestDone& done) {
    const std::string_view data = done.data.view();
    std::size_t mark = 0;
    while (mark < data.size() && data[mark] != poll_mark && data[mark] != failure_mark) ++mark;
    const consensus::AddressedCommand address{data.substr(0, mark), {}};
    OutcomeTag tag{address.name(), address.is_numbered(), {}, {}};
    if (mark == data.size()) return tag;
    const std::size_t failure = data.find(failure_mark, mark);
    if (failure != mark)
        tag.poll = PollId::from_hex(data.substr(0, failure).substr(mark + 1)).value_or(PollId{});
    if (failure != data.npos) tag.failure = data.substr(failure + 1);
    return tag;
}
inline bool is_tagged(const RequestDone& done) {
    return done.index != 0 && done.data.size() > 0;
}
inline MemberId tagged_member(const RequestDone& done) {
    return {done.poll.high, done.poll.low};
}

}  // namespace quorate::io
