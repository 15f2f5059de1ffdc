// The part of GroupLoop that notifies the subsystems when the member, an incarnation or a
// leadership begins or ends.
#include "group/loop/loop_impl.h"

#include "codec/snapshot_image.h"

namespace quorate::group {

GroupLoop::Impl::Impl(LoopOptions options, io::Clock& clock, io::Transport& transport,
                      io::Mailbox& mailbox, io::Alarm& alarm, io::LogStore* store,
                      io::LogStore::Stored stored)
    : context_(std::move(options), clock, mailbox),
      transport_(transport),
      services_{context_, group_, peers_, sender_, transport, mailbox, hold_off_},
      voting_(services_, alarm, log_, machines_) {
    read_clock();
    last_turn_ = context_.time;
    context_.wake_at(next_deadline_ = now());
    context_.store = store;
    membership_.prepare(stored);
    context_.outbox.set_requests_before(context_.numbers_before_run());
    if (stored.base || stored.refusal || stored.remains) stored_ = std::move(stored);
}

void GroupLoop::Impl::start() {
    context_.life.apply(LifeEvent::start);
    context_.outbox.post(Started{context_.self, context_.options.name, transport_.endpoint()});
    for (Subsystem* each : in_opening_order_) each->member_began();
    if (stored_) recover(*std::exchange(stored_, {}));
    // Joining a leaderless group needs no peer. Join it before handling any request, so that a
    // message sent right after join_group() does not fail.
    if (context_.is_leaderless() && !finished()) membership_.look_for_group();
}

/// Recovers a durable member's incarnation from its data directory after a restart.
void GroupLoop::Impl::recover(io::LogStore::Stored stored) {
    std::optional<ReplayedLog> again = membership_.begin_recovery(stored);
    if (!again) return;
    voting_.begin_recovery(stored);
    enter(std::make_unique<Raft>(log_.raft_options(hold_off_.withhold_until()), context_.time,
                                 std::move(stored.base), stored.hard_state,
                                 std::move(stored.entries), stored.applied),
          std::move(again->machine));
    membership_.end_recovery(stored);
    voting_.end_recovery();
    log_.end_recovery(stored.rebooted, std::move(*again));
}

void GroupLoop::Impl::enter(std::shared_ptr<const raft::Snapshot> snapshot,
                            std::unique_ptr<consensus::StateMachine> machine,
                            Nanos withhold_until) {
    enter(std::make_unique<Raft>(log_.raft_options(withhold_until), context_.time,
                                 std::move(snapshot)),
          std::move(machine));
    // Queue the age before the snapshot. Without a stored age, a restart would estimate it from the
    // wall clock.
    membership_.store_age();
    log_.driver().writes().begin();
}

void GroupLoop::Impl::enter(std::unique_ptr<Raft> raft,
                            std::unique_ptr<consensus::StateMachine> machine) {
    context_.life.apply(LifeEvent::enter);
    group_.enter(std::move(raft), std::move(machine));
    for (Subsystem* each : in_opening_order_) each->incarnation_began();
    context_.status_changed();
    if (!group_.has(context_.self)) return;
    membership_.report_joined();
    voting_.resume_polls(nullptr);  // The component can vote only once it has joined.
}

/// Replaces the state machine with the leader's snapshot, which a member receives when it is too
/// far behind. The component first learns of the outcomes that it missed, and then of the new
/// state.
void GroupLoop::Impl::install(const raft::Snapshot& snapshot) {
    const consensus::StateMachine& restored = codec::LoadedImage::in(snapshot).machine();
    // There is nothing to install if this member has just entered with this snapshot.
    if (restored.applied() == group_.machine->applied()) return;
    voting_.report_skipped(restored);
    const consensus::StateMachine former = std::exchange(*group_.machine, restored);
    for (Subsystem* each : in_opening_order_) each->snapshot_installed(former);
    membership_.report_snapshot(snapshot.index, former);
    voting_.resume_polls(&former);
}

void GroupLoop::Impl::notice_leader() {
    if (!group_.raft) return;
    if (!group_.leads() && membership_.watch().led_since() != base::never) {
        for (Subsystem* each : in_closing_order_) each->leadership_ended();
    }
    if (membership_.begins_to_lead()) {
        for (Subsystem* each : in_opening_order_) each->leadership_began();
    }
    if (const MemberId leader = membership_.report_leader()) {
        for (Subsystem* each : in_opening_order_) each->leader_elected(leader);
    }
}

void GroupLoop::Impl::begin_to_leave() {
    for (Subsystem* each : in_closing_order_) each->member_leaves();
}

void GroupLoop::Impl::withdraw_leases() {
    lease_.leadership().withdraw();
    sessions_.withdraw_lease();
}

void GroupLoop::Impl::stop() {
    if (finished()) return;
    for (Subsystem* each : in_closing_order_) each->member_ends();
    end_incarnation(LifeEvent::stop);
    membership_.complete_stop();
    context_.log_info("this member has stopped");
    sessions_.publish_stop();
    status_.publish_stop();
}

/// Fails the requests last, so that the component has learned of the lost lease and leader by then.
void GroupLoop::Impl::end_incarnation(LifeEvent ending) {
    if (group_.raft) {
        for (Subsystem* each : in_closing_order_) each->incarnation_ends(ending);
    }
    group_.leave();
    context_.life.apply(ending);
    requests_.forget_queued();
    context_.requests.fail_all(ending);
}

}  // namespace quorate::group
