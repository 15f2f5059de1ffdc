// Proposes the checkpoint steps for this member's replicas of user state machines
// (docs/internals/replicas.md, User state machines).
//
// The driver derives the next step from the replicated state and from the replica status that the
// component's thread has published. It proposes a step repeatedly until the replicated state shows
// its effect. So it does not track whether a proposal succeeded, and needs no request numbers.
// Lives as long as an incarnation.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "base/send_window.h"
#include "group/core/services.h"
#include "group/machines/compaction_pin.h"
#include "io/machine_exchange.h"
#include "quorate/transfer_status.h"

namespace quorate::group {

class CheckpointDriver : Services {
public:
    /// Proposes a command. Returns false if it could be neither appended to the log nor forwarded
    /// to the leader.
    using Propose = std::function<bool(consensus::Command)>;

    CheckpointDriver(const Services& services, Propose propose)
        : Services(services), propose_(std::move(propose)) {}

    void on_turn(std::span<const io::LocalReplica> replicas);
    /// Call it before proposing `command`, or a poll on it. If the command's machine
    /// does not exist, proposes its creation, unless that would undo a removal (see may_create()).
    /// If the command removes a machine, records `request` for on_removal().
    void before_command(RequestId request, const consensus::AddressedCommand& command,
                        std::span<const io::LocalReplica> replicas);
    /// Call it when `request` has been applied. If this member's replica sent the request to remove
    /// its machine, sets that replica's ReplicaSignals::removed.
    void on_removal(RequestId request);
    /// Appends the snapshots that this member is uploading to `transfers`.
    void list_uploads(std::vector<TransferStatus>& transfers) const;
    /// Returns whether a checkpoint has advanced since the last on_turn(), or an upload can go on.
    bool has_work() const {
        return has_more_chunks_ || (!progress_.empty() &&
                                    group_.machine->user_machines().control_changed_at() != seen_);
    }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    using Step = consensus::ControlMachine::Step;
    /// This member's upload for one checkpoint, in one Raft term.
    struct Upload {
        std::uint64_t checkpoint = 0;
        raft::Term term = 0;
        std::uint64_t end = 0;  ///< the end of all chunks that were proposed
        /// The offset of the next chunk. It is below `end` while chunks are repeated.
        std::uint64_t next = 0;
        raft::Index last_index = 0;  ///< on the leader, the entry of the last chunk
        /// Its positions are log indexes on the leader, and byte offsets elsewhere.
        base::SendWindow window = {};
    };
    /// What this member has observed and proposed for one machine.
    struct Progress {
        /// The checkpoint's progress as last observed: (id, phase, uploaded bytes, reported).
        /// `reported` is true if the checkpoint is collecting reports and has this member's report.
        /// Timeouts count from `stage_since`, the time when `stage` last changed.
        std::tuple<std::uint64_t, consensus::Checkpoint::Phase, std::uint64_t, bool> stage;
        Nanos stage_since = base::never;
        /// The last step that was proposed, its checkpoint and the Raft term.
        std::optional<std::tuple<Step, std::uint64_t, raft::Term>> proposed;
        Nanos proposed_at{};
        Upload upload;
        /// These two fields keep a replica from recreating a machine that was removed. `replica`
        /// identifies the last local replica that ran while the machine existed. `created_at`
        /// distinguishes that machine from a later one of the same name.
        std::shared_ptr<const io::ReplicaSignals> replica;
        std::uint64_t created_at = 0;
        /// The last replica that has run while the machine was missing, and the first log index
        /// that was unapplied at that time. It must not recreate a machine that it has missed
        /// altogether.
        std::shared_ptr<const io::ReplicaSignals> creator;
        std::uint64_t creating_from = 0;
        /// The last replica that has requested a removal, its request, and the request's deadline.
        std::shared_ptr<io::ReplicaSignals> remover;
        RequestId removal = 0;
        Nanos removal_until = base::long_ago;
        CompactionPin pin;
    };

    /// Returns whether `replica` may create its machine if the machine does not exist. Creation
    /// must not undo a removal, so the result is false if:
    /// - the machine was removed during the replica's lifetime; or
    /// - the replica's own request to remove the machine is pending.
    bool may_create(const io::LocalReplica& replica, const Progress& progress) const;
    /// Returns whether the machine was created and removed while `replica` tried to create it.
    bool has_missed_removal(const io::LocalReplica& replica, const Progress& progress) const;
    void propose_creation(const std::string& name, Step step);
    void detach_removed(std::span<const io::LocalReplica> replicas);
    void drive(const io::LocalReplica& replica, Progress& progress);
    std::optional<Step> next_step(const io::LocalReplica& replica,
                                  const consensus::UserMachine& machine,
                                  const Progress& progress) const;
    /// Returns the submitter of a command for which this replica's apply() threw, if that submitter
    /// may have reported the command as successful. Returns an empty id if there is none. Ignores
    /// an observer that is newer than all full members, unless its command is provisional.
    MemberId find_acknowledger(const io::LocalSnapshot& own,
                               const consensus::UserMachine::Control& control) const;
    bool must_abstain(const io::LocalSnapshot& own, const consensus::UserMachine& machine) const;
    bool needs_upload(const io::LocalReplica& replica, const consensus::UserMachine& machine) const;
    /// Returns whether the oldest stored command would be a day old before the next periodic
    /// checkpoint.
    bool is_daily_upload_due(const io::LocalReplica& replica,
                             const consensus::UserMachine& machine) const;
    bool is_due(const io::LocalReplica& replica, const consensus::UserMachine& machine,
                Nanos waited) const;
    /// Returns whether `step` is new, or must be proposed again because it may have been lost.
    bool should_propose(Step step, std::uint64_t checkpoint, Progress& progress) const;
    Nanos longest_round_trip() const;
    void upload(const io::LocalReplica& replica, const consensus::UserMachine& machine,
                Progress& progress);

    const Propose propose_;
    std::map<std::string, Progress> progress_;
    std::uint64_t seen_ = 0;  ///< UserMachines::control_changed_at() in the last on_turn()
    bool has_more_chunks_ = false;
};

}  // namespace quorate::group
