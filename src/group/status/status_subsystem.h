// The front class of the status, the metrics and the queries of external clients, which can also
// read and change the registry (inspections.h). It makes no protocol decisions.
//
// It reads the state of membership, log, lease, voting and machines. For a client's order, it also
// needs the log to propose and to sync, and membership to continue alone.
#pragma once

#include "group/core/subsystem.h"
#include "group/status/diagnostics_collector.h"
#include "group/status/inspections.h"
#include "group/status/key_comparison.h"
#include "group/status/path_watch.h"
#include "group/status/status_publisher.h"

namespace quorate::group {

class StatusSubsystem final : public Subsystem {
public:
    StatusSubsystem(const Services& services, MembershipSubsystem& membership, LogSubsystem& log,
                    Leadership& leadership, VotingSubsystem& voting,
                    const MachineSubsystem& machines);

    // ---- offers ----
    StatusPublisher& publisher() { return publisher_; }
    /// Records Raft's messages and steps in the election history and the metrics.
    DiagnosticsCollector& diagnostics() { return diagnostics_; }
    SeatWatch& seats() { return seats_; }
    ElectionTrigger why_elected(MemberId leader, raft::Term term);
    /// Returns the endpoints of recent clients, whose links should stay open.
    const std::map<std::string, Nanos>& clients() { return inspections_.askers(); }

    // ---- inputs ----
    void handle(const wire::Header& from, const wire::Inspect& query,
                const io::FrameArrived& arrived);
    void handle(const wire::Header& from, const wire::Hello& frame);
    void handle(const wire::Header& from, const wire::HelloReply& frame);
    /// Members never send Inspect, so this response is unsolicited.
    void handle(const wire::Header&, const wire::Inspection&) {
        ++context_.drops[DropCause::stale];
    }
    void handle(const io::ClientRequests& requests);
    void handle(const consensus::RegistryChanged& effect);
    void handle(const consensus::RosterJoined& effect) { missing_.met(effect.member); }
    void handle(const consensus::RosterMoved& effect) { missing_.met(effect.member); }

    // ---- steps ----
    /// Publishes the commit index, the registry, the status and the elections, if they are new.
    void publish();
    /// Publishes the last status of a member that has stopped.
    void publish_stop();
    void incarnation_began() override;
    void incarnation_ends(LifeEvent ending) override;
    void snapshot_installed(const consensus::StateMachine&) override { meet_roster(); }
    void on_heartbeat() override;

private:
    void run() override { inspections_.on_turn(); }
    void complete_status(GroupStatus& status);
    void meet_roster();
    void list_transfers(std::vector<TransferStatus>& transfers) const;
    // ---- waiting_for.cpp ----
    std::string waiting_for(const GroupStatus& status) const;
    std::string waiting_outside() const;

    MembershipSubsystem& membership_;
    Leadership& leadership_;
    VotingSubsystem& voting_;
    const MachineSubsystem& machines_;
    DiagnosticsCollector diagnostics_;
    MissingMembers missing_;
    SeatWatch seats_;
    StatusPublisher publisher_;
    Inspections inspections_;
    PathWatch path_watch_;
    KeyComparison key_comparison_;
};

}  // namespace quorate::group
