#include "group/machines/machine_subsystem.h"

#include "group/log/log_subsystem.h"

namespace quorate::group {

void MachineSubsystem::before_command(RequestId request,
                                      const consensus::AddressedCommand& command) {
    is_in_use_ = true;
    if (checkpoints_) checkpoints_->before_command(request, command, mailbox_.replicas());
}

void MachineSubsystem::handle(const consensus::CommandStored& effect) {
    if (effect.from != context_.self) return;
    publisher_.on_own_command(effect.request, effect.index);
    if (effect.machine.size() == 0 && !effect.error) checkpoints_->on_removal(effect.request);
}

void MachineSubsystem::publish() {
    if (group_.raft) publisher_.publish(log_.driver().applied_index(), log_.syncs().is_synced());
}

void MachineSubsystem::member_leaves() {
    if (!reporter_) return;
    reporter_->on_leave(mailbox_.replicas(),
                        publisher_.restarted_at(log_.driver().applied_index()));
}

void MachineSubsystem::incarnation_began() {
    const auto propose = [this](consensus::Command command) {
        return !log_.proposer().propose(std::move(command));
    };
    checkpoints_.emplace(services(), propose);
    reporter_.emplace(services(), propose);
}

void MachineSubsystem::incarnation_ends(LifeEvent) {
    publisher_.publish(log_.driver().applied_index(), false);
    checkpoints_.reset();
    reporter_.reset();
}

void MachineSubsystem::run() {
    if (!group_.raft) return;
    const std::span<const io::LocalReplica> replicas = mailbox_.replicas();
    reporter_->on_turn(replicas);
    checkpoints_->on_turn(replicas);
    publisher_.on_turn(log_.syncs(), replicas);
}

void MachineSubsystem::conclude() {
    if (checkpoints_ && checkpoints_->has_work()) context_.timers.arm(Timer::checkpoints, now());
}

}  // namespace quorate::group
