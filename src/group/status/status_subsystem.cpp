#include "group/status/status_subsystem.h"

#include "group/log/log_subsystem.h"
#include "group/machines/machine_subsystem.h"
#include "group/membership/membership_subsystem.h"
#include "group/voting/voting_subsystem.h"

namespace quorate::group {

StatusSubsystem::StatusSubsystem(const Services& services, MembershipSubsystem& membership,
                                 LogSubsystem& log, Leadership& leadership, VotingSubsystem& voting,
                                 const MachineSubsystem& machines)
    : Subsystem(services, {Timer::inspections, Timer::inspections}),
      membership_(membership),
      leadership_(leadership),
      voting_(voting),
      machines_(machines),
      diagnostics_(services, membership.failure_detector(), membership.watch()),
      missing_(services, membership.watch()),
      seats_(services, membership.failure_detector(), membership.watch()),
      publisher_(services, membership.watch(), seats_, leadership, log.disk(),
                 [this](GroupStatus& status) { complete_status(status); }),
      inspections_(
          services, log.proposer(), membership.lone_founding(), diagnostics_.elections(),
          voting.history(), missing_,
          [&log](Nanos deadline, std::function<void()> on_synced) {
              log.syncs().ask_for_client(deadline, std::move(on_synced));
          },
          [this] { return publisher_.status(); }),
      path_watch_(services, membership.links()),
      key_comparison_(services, membership.links()) {}

void StatusSubsystem::complete_status(GroupStatus& status) {
    voting_.clocks().wall().write_offset(status);
    context_.measurements.values().clock_offset = status.clock_offset;
    context_.measurements.values().clock_offset_error = status.clock_offset_error;
    membership_.describe(status);
    status.keys_differ = key_comparison_.differing();
    if (!context_.life.is_leaving()) status.waiting_for = waiting_for(status);
}

ElectionTrigger StatusSubsystem::why_elected(MemberId leader, raft::Term term) {
    diagnostics_.on_raft_step();
    return diagnostics_.elections().why_elected(leader, term);
}

void StatusSubsystem::handle(const wire::Header& from, const wire::Inspect& query,
                             const io::FrameArrived& arrived) {
    inspections_.asked(from, query, sender_.origin_of(arrived));
}

void StatusSubsystem::handle(const wire::Header& from, const wire::Hello& frame) {
    missing_.compare(from.sender, frame.self, frame.standing, frame.spec);
}

void StatusSubsystem::handle(const wire::Header& from, const wire::HelloReply& frame) {
    missing_.compare(from.sender, frame.self, frame.standing, frame.spec);
}

void StatusSubsystem::handle(const io::ClientRequests& requests) {
    if (requests.needs_no_login) inspections_.exempt_own_host();
}

void StatusSubsystem::handle(const consensus::RegistryChanged& effect) {
    if (effect.from == context_.self && effect.visit != 0)
        inspections_.changed(effect.visit, outcome_of(effect));
}

void StatusSubsystem::publish() {
    diagnostics_.publish_elections();
    publisher_.publish();
}

void StatusSubsystem::publish_stop() {
    if (context_.options.retained->readiness) diagnostics_.publish_metrics();
    diagnostics_.log_for_component();
    context_.status_changed();
    publish();
}

void StatusSubsystem::meet_roster() {
    for (const MemberRecord& member : group_.roster()) missing_.met(member);
}

void StatusSubsystem::incarnation_began() {
    context_.measurements.on_local_stall();
    diagnostics_.elections().entered(now(), false);
    meet_roster();
}

void StatusSubsystem::incarnation_ends(LifeEvent ending) {
    if (ending == LifeEvent::abandon) diagnostics_.elections().left(now());
    publisher_.withhold_views();
}

/// Appends the snapshots and logs that this leader is sending.
void StatusSubsystem::list_transfers(std::vector<TransferStatus>& transfers) const {
    for (const MemberRecord& member : group_.roster()) {
        const auto transfer = group_.raft->transfer_to(context_.time, member.id);
        if (!transfer) continue;
        transfers.push_back({transfer->is_snapshot ? TransferKind::snapshot : TransferKind::log,
                             member.id, sender_.name_of(member.id), transfer->done_bytes,
                             transfer->total_bytes, transfer->bytes_per_second});
    }
}

void StatusSubsystem::on_heartbeat() {
    path_watch_.on_heartbeat();
    key_comparison_.on_heartbeat();
    missing_.on_heartbeat();
    context_.audit.on_heartbeat();
    GroupMetrics& metrics = context_.measurements.values();
    metrics.may_fail = seats_.may_fail();
    metrics.transfers.clear();
    if (group_.leads()) list_transfers(metrics.transfers);
    machines_.list_uploads(metrics.transfers);
    diagnostics_.publish_metrics();
}

}  // namespace quorate::group
