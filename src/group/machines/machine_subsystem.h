// The front class of the user state machines on the worker: their checkpoints, the reports on this
// member's replicas, and the view that the component reads. Replicas, in this folder too, runs on
// the component's thread.
//
// It needs:
// - membership: whether this member has a quorum;
// - log: to propose commands, to sync, and the applied index.
#pragma once

#include <optional>

#include "group/core/subsystem.h"
#include "group/machines/machine_publisher.h"
#include "group/machines/replica_reporter.h"

namespace quorate::group {

class MachineSubsystem final : public Subsystem {
public:
    MachineSubsystem(const Services& services, const QuorumWatch& watch, LogSubsystem& log)
        : Subsystem(services, {Timer::checkpoints, Timer::checkpoints}),
          log_(log),
          publisher_(services, watch) {}

    // ---- offers ----
    /// Call it before proposing `command`, or a poll on it (CheckpointDriver::before_command()).
    void before_command(RequestId request, const consensus::AddressedCommand& command);
    /// Returns whether the component has had a replica, or has submitted a command.
    bool is_in_use() const { return is_in_use_ = is_in_use_ || !mailbox_.replicas().empty(); }
    std::uint64_t synced() const { return publisher_.synced(); }
    void list_uploads(std::vector<TransferStatus>& transfers) const {
        if (checkpoints_) checkpoints_->list_uploads(transfers);
    }

    // ---- inputs ----
    void handle(const consensus::CommandStored& effect);

    // ---- steps ----
    void report_replicas() {
        if (reporter_ && is_in_use()) reporter_->on_turn(mailbox_.replicas());
    }
    /// Publishes the machines if the component needs a newer view.
    void publish();
    void member_leaves() override;
    void incarnation_began() override;
    void incarnation_ends(LifeEvent ending) override;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    bool has_shared_input() const override { return is_in_use(); }
    void run() override;
    void conclude() override;

    LogSubsystem& log_;
    mutable bool is_in_use_ = false;
    MachinePublisher publisher_;  ///< Outlasts an incarnation, as the component's replicas do.
    std::optional<CheckpointDriver> checkpoints_;
    std::optional<ReplicaReporter> reporter_;
};

}  // namespace quorate::group
