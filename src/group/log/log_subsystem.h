// The front class of the path from a request to an applied entry: it proposes commands, drives Raft
// and the disk, delivers ordered messages, and implements sync().
//
// It needs:
// - membership: whether this member has a quorum, and when it last heard a leader;
// - voting: the clocks that stamp a command, and the collector of votes;
// - machines: to create the machine that a command addresses;
// - sessions: a receiver for the rejected proposals of clients;
// - the loop: the steps that send Raft's messages and route the effects of applied entries.
#pragma once

#include <optional>

#include "group/core/subsystem.h"
#include "group/log/lag_watch.h"
#include "group/log/raft_driver.h"
#include "group/log/replayed_log.h"
#include "group/log/rollback_detector.h"
#include "group/log/stuck_leader_watch.h"

namespace quorate::group {

/// Returns the RequestDone event for a registry transaction.
RequestDone outcome_of(const consensus::RegistryChanged& effect);

class LogSubsystem final : public Subsystem {
public:
    /// This class sets `steps.delays_apply` itself.
    LogSubsystem(const Services& services, const QuorumWatch& watch, VotingSubsystem& voting,
                 MachineSubsystem& machines, SessionSubsystem& sessions, RaftDriver::Steps steps);

    // ---- offers ----
    Proposer& proposer() { return proposer_; }
    const DiskWatch& disk() const { return disk_; }

    // ---- offers that require an incarnation ----
    RaftDriver& driver() { return *driver_; }
    Syncs& syncs() { return *syncs_; }
    LagWatch& lag() { return *lag_; }
    /// Returns a function that calls Appender::append(), for the leader's own commands.
    auto appends() {
        return [this](const consensus::Command& command) { appender_->append(command); };
    }
    /// Appends or forwards a client's command. Returns false if there is no capacity for it now.
    bool submit_for_client(std::uint64_t request, consensus::Command& command);
    /// Return the protocol level at the end of a leader's log, and whether its commits have
    /// stalled. On a follower, they return 0 and false.
    std::uint16_t log_level() { return group_.leads() ? appender_->log_level() : std::uint16_t{0}; }
    bool is_stuck() const {
        return group_.leads() && stuck_leader_.is_stuck(context_, *group_.raft);
    }

    // ---- inputs ----
    void handle(io::SendOrdered& command, const Intake& intake);
    void handle(const io::RetryOrdered& command, const Intake& intake) {
        proposer_.retry(command, intake.staged);
    }
    void handle(io::SendTransaction& command, const Intake& intake);
    void handle(const io::Sync& command, const Intake& intake);
    void handle(const wire::Header& from, const wire::Proposals& frame);
    void handle(const wire::Header& from, const wire::ProposalReply& frame);
    void handle(const wire::Header& from, const wire::Sync& frame);
    void handle(const wire::Header& from, const wire::SyncReply& frame);
    void handle(const wire::Header& from, const wire::Hello& frame);
    void handle(const io::LinkRestored& event);
    void handle(consensus::Ordered& effect);
    void handle(const consensus::Repeated& effect);
    void handle(consensus::CommandStored& effect);
    void handle(const consensus::RegistryChanged& effect);
    void handle(const consensus::Malformed&) { ++context_.drops[DropCause::garbage]; }
    /// Returns whether `message` must be dropped, because this follower abandons a stuck leader.
    bool ignores(const raft::Message& message) const {
        return stuck_leader_.ignores(message, now());
    }
    /// Passes a message to Raft. Requires an incarnation.
    void receive(const wire::Header& from, const wire::RaftFrame& frame);
    /// Handles a completed write. Returns false if the disk has failed.
    bool written(const io::Written& written);

    // ---- steps ----
    /// Returns the options for a replica that grants no vote and no lease before `withhold_until`.
    raft::Options raft_options(Nanos withhold_until);
    void end_recovery(bool has_rebooted, ReplayedLog again);
    void begin_turn() {
        if (driver_) driver_->begin_turn();
    }
    /// Persists and sends Raft's output, and applies the committed entries.
    void process_output() {
        if (driver_ && !disk_.is_full()) driver_->process_output();
    }
    /// Returns when process_output() or Raft::tick() must be called next.
    Nanos output_due_at() const {
        if (!driver_) return base::never;
        return driver_->has_more() && !disk_.is_full() ? now() : group_.raft->next_deadline();
    }
    /// Sends the commands that this follower has proposed to the leader.
    void forward() {
        if (forwarder_) forwarder_->flush();
    }
    /// A leaving durable follower stops within this loop iteration, so there may be no later flush.
    void member_leaves() override { forward(); }
    void member_ends() override;
    void incarnation_began() override;
    void incarnation_ends(LifeEvent ending) override;
    void snapshot_installed(const consensus::StateMachine& former) override;
    void stalled(Nanos late) override;
    void on_heartbeat() override;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    void run() override;
    void note_leaderless(const wire::Header& from);
    bool delivers_messages() const;
    Message message_of(consensus::OrderedMessage&& message, raft::Index index, raft::Term term);

    const QuorumWatch& watch_;
    VotingSubsystem& voting_;
    MachineSubsystem& machines_;
    SessionSubsystem& sessions_;
    RaftDriver::Steps steps_;
    DiskWatch disk_{context_};
    Proposer proposer_{*this, watch_};
    // These describe one incarnation.
    std::optional<Appender> appender_;
    std::optional<Forwarder> forwarder_;
    std::optional<Syncs> syncs_;
    std::optional<LagWatch> lag_;
    std::optional<RaftDriver> driver_;
    RollbackDetector lost_entries_;
    StuckLeaderWatch stuck_leader_;
};

}  // namespace quorate::group
