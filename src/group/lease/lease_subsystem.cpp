#include "group/lease/lease_subsystem.h"

#include "group/machines/machine_subsystem.h"
#include "group/messages/message_subsystem.h"
#include "group/status/status_subsystem.h"
#include "support/reserved_properties.h"

namespace quorate::group {

void LeaseSubsystem::handle(const io::Resign& command) {
    on_planned_stop("the component resigned");
    leadership_.withdraw();
    leadership_.resign(command.pause);
    context_.done(command.request);
}

void LeaseSubsystem::handle(const io::SetPriority& command) {
    context_.options.member.priority = command.priority;
    context_.done(command.request);
}

void LeaseSubsystem::handle(io::SetReady& command) {
    if (!context_.may_hold_lease()) {
        return context_.failed(command.request, ErrorCode::bad_argument,
                               "cannot report readiness: an observer, a witness or a "
                               "tie-breaker never holds the lease");
    }
    if (!program_ && !Program::reserve_property(properties_)) {
        return context_.failed(command.request, ErrorCode::too_large,
                               "cannot report readiness: it takes a property, and this member "
                               "has the maximum of 16. Remove one with set_property()");
    }
    context_.options.retained->readiness = {command.ready, std::move(command.reason)};
    apply_readiness();
    context_.done(command.request);
}

/// Applies RetainedSettings::readiness, unless that is empty or this member cannot hold the lease.
void LeaseSubsystem::apply_readiness() {
    if (!context_.options.retained->readiness) return;
    if (!context_.may_hold_lease()) {
        // The component has rejoined in another role.
        context_.options.retained->readiness.reset();
        properties_.assign({support::program_property, ""});
        return;
    }
    if (!program_) {
        program_.emplace(services(), leadership_, properties_, proposer_, messages_.direct(),
                         status_.publisher());
    }
    program_->on_readiness();
}

void LeaseSubsystem::member_began() {
    hold_off_.heard_of(stored_epoch_.load());
    apply_readiness();
}

void LeaseSubsystem::member_ends() {
    leadership_.withdraw();
    // The process may go on serving the metrics.
    if (program_) context_.measurements.values().program_state = "failed";
}

void LeaseSubsystem::leader_elected(MemberId leader) {
    if (program_) program_->on_leader_elected(status_.why_elected(leader, group_.term()));
}

void LeaseSubsystem::on_heartbeat() {
    properties_.report_silence(leadership_.is_component_silent());
}

void LeaseSubsystem::check_data() {
    leadership_.data().update(machines_.synced(), messages_.required_mirrors());
}

bool LeaseSubsystem::has_shared_input() const {
    return program_ || machines_.is_in_use() || messages_.has_mirrors() ||
           leadership_.is_event_wanted();
}

void LeaseSubsystem::run() {
    check_data();
    leadership_.on_turn();
    if (leadership_.revokes_locks()) properties_.report_silence(true);
}

void LeaseSubsystem::conclude() {
    if (leadership_.data().needs_takeover()) {
        status_.publisher().show_registry();
        leadership_.data().take_over();
    }
    if (group_.raft) check_data();
    stored_epoch_.on_turn();
    if (program_) program_->on_turn();
    leadership_.arm_timers();
}

}  // namespace quorate::group
