// The front class of the component's lease, and of the component as a program of a standby group.
//
// It needs:
// - machines and messages: whether the replicas and the mirrors are current;
// - status: the published registry, which the lease must not precede;
// - membership: the properties that report a silent component and a Program's state;
// - for a Program only: the log's proposer, messages, and the status.
#pragma once

#include <optional>

#include "group/core/subsystem.h"
#include "group/lease/program.h"
#include "group/lease/stored_epoch.h"

namespace quorate::group {

class LeaseSubsystem final : public Subsystem {
public:
    LeaseSubsystem(const Services& services, Properties& properties, Proposer& proposer,
                   MessageSubsystem& messages, const MachineSubsystem& machines,
                   StatusSubsystem& status)
        : Subsystem(services, {Timer::lease_end, Timer::component}),
          properties_(properties),
          proposer_(proposer),
          messages_(messages),
          machines_(machines),
          status_(status) {}

    // ---- offers ----
    Leadership& leadership() { return leadership_; }
    /// Announces the end of the program's activation, if there is one.
    void on_planned_stop(const char* detail) {
        if (program_) program_->on_planned_stop(detail);
    }
    void on_news(std::string_view data) {
        if (program_) program_->on_news(data);
    }

    // ---- inputs ----
    void handle(const io::Resign& command);
    void handle(const io::SetPriority& command);
    void handle(io::SetReady& command);

    // ---- steps ----
    /// Reevaluates the component's data. Call it after the machines have been published.
    void check_data();
    void member_began() override;
    void member_leaves() override { leadership_.release(); }
    void member_ends() override;
    void incarnation_began() override { leadership_.on_turn(); }
    void incarnation_ends(LifeEvent) override { leadership_.withdraw(); }
    void leader_elected(MemberId leader) override;
    void on_heartbeat() override;

private:
    /// The component changes its replicas and mirrors, and a program follows each renewal of the
    /// lease.
    bool has_shared_input() const override;
    void run() override;
    void conclude() override;
    void apply_readiness();

    Properties& properties_;
    Proposer& proposer_;
    MessageSubsystem& messages_;
    const MachineSubsystem& machines_;
    StatusSubsystem& status_;
    StoredEpoch stored_epoch_{*this};
    Leadership leadership_{*this};
    std::optional<Program> program_;  ///< Empty until the component reports its readiness.
};

}  // namespace quorate::group
