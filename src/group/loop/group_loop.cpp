#include "group/loop/group_loop.h"

#include <algorithm>

#include "group/loop/loop_impl.h"

namespace quorate::group {

namespace {
/// The longest interval between checks for request timeouts.
constexpr Nanos request_grain = std::chrono::milliseconds(100);
}  // namespace

GroupLoop::GroupLoop(LoopOptions options, io::Clock& clock, io::Transport& transport,
                     io::Mailbox& mailbox, io::Alarm& alarm, io::LogStore* store,
                     io::LogStore::Stored stored)
    : impl_(std::make_unique<Impl>(std::move(options), clock, transport, mailbox, alarm, store,
                                   std::move(stored))) {}
GroupLoop::~GroupLoop() = default;

void GroupLoop::turn(io::Inputs& inputs) {
    impl_->turn(inputs);
}
Nanos GroupLoop::next_deadline() const {
    return impl_->next_deadline_;
}
std::uint64_t GroupLoop::untold_losses() const {
    return impl_->context_.outbox.untold();
}
bool GroupLoop::finished() const {
    return impl_->finished();
}
bool GroupLoop::has_backlog() const {
    return impl_->requests_.has_backlog();
}
void GroupLoop::sync_for_backup(std::uint64_t ticket) {
    if (impl_->group_.raft) impl_->log_.syncs().ask_for_backup(ticket);
}
std::uint64_t GroupLoop::take_synced_ticket() {
    return impl_->group_.raft ? impl_->log_.syncs().take_synced_ticket() : 0;
}
MemberId GroupLoop::id() const {
    return impl_->context_.self;
}
const Timing& GroupLoop::timing() const {
    return impl_->context_.timing();
}
const raft::Raft* GroupLoop::raft() const {
    return impl_->group_.raft.get();
}
const consensus::StateMachine* GroupLoop::machine() const {
    return impl_->group_.machine.get();
}
GroupStatus GroupLoop::status() const {
    return impl_->status_.publisher().status();
}
const DropCounters& GroupLoop::drops() const {
    return impl_->context_.drops;
}
Nanos GroupLoop::promised_until() const {
    return impl_->membership_.promised_until();
}

void GroupLoop::Impl::turn(io::Inputs& inputs) {
    read_clock();
    const bool had_stopped = finished();
    if (context_.life.phase() == Phase::created) start();
    if (!finished()) {
        context_.outbox.flush();
        context_.measurements.turn_began(now(), next_deadline_);
        take_inputs(inputs);
        read_clock();
        if (!finished()) settle();
        if (finished()) requests_.take_commands({});  // Fails the requests in the backlog.
    } else {
        // The Left event may still be waiting for mailbox space. Fail any new requests meanwhile.
        voting_.record_dispatches();
        requests_.take_commands(inputs.commands);
        context_.outbox.flush();
    }
    if (finished() && !had_stopped) context_.outbox.post(Left{});  // It follows all completions.
    last_turn_ = context_.time;
    arm_timers();
}

void GroupLoop::Impl::take_inputs(io::Inputs& inputs) {
    log_.begin_turn();
    const bool interrupted = context_.copy_budget.is_spent();
    context_.copy_budget = CopyBudget(context_.options.copied_a_turn);
    notice_lateness();
    // The lease runs before Raft, so that a member whose component has failed declines leadership.
    lease_.run_if_due();
    for (const io::Written& written : inputs.written)
        log_.written(written) ? voting_.written(written.number) : stop();
    for (const io::TransportEvent& event : inputs.arrived) {
        if (finished()) break;
        // Read the clock for each event. After a pause in mid-iteration, a stale reading would make
        // expired lease grants appear valid.
        read_clock();
        route(event);
    }
    if (membership_.is_due()) {
        for (const io::FrameArrived& held : membership_.take_held_frames()) {
            if (!finished()) route(held);
        }
    }
    // A leader's last block precedes the request that hands leadership over.
    if (!finished() && messages_.has_mirrors()) messages_.send_blocks();
    // A replica's version precedes its commands in the log, and its waivers precede a Leave.
    machines_.report_replicas();
    // The requests that a spent copy budget has postponed precede the new ones.
    if (interrupted && !finished()) {
        requests_.go_on_with_requests();
        log_.proposer().on_turn();
    }
    requests_.take_commands(inputs.commands);
    for (io::ClientRequests& asked : inputs.clients) route(asked);
    if (messages_.is_woken()) messages_.direct().flush();
}

void GroupLoop::Impl::notice_lateness() {
    const Moment& time = context_.time;
    Nanos late = next_deadline_ < now() ? now() - next_deadline_ : Nanos{0};
    const Nanos asleep = (time.elapsed - last_turn_.elapsed) - (time.raw - last_turn_.raw);
    late += std::max(asleep, Nanos{0});
    // The timers' clock stops during a suspend, so the subsystems must arm them again.
    if (asleep > std::chrono::milliseconds(1)) context_.status_changed();
    if (next_deadline_ <= now()) status_.publisher().note_lateness(late);
    if (late < context_.timing().heartbeat) return;
    if (late >= context_.timing().election_min) {
        // This member was stalled, so its peers' silence meanwhile does not indicate a failure.
        const std::string line = "the group's thread stalled for " +
                                 std::to_string(late.count() / 1000000) +
                                 " ms: check this machine's load, swap and CPU quota, and whether "
                                 "the process or the machine was paused";
        // An overloaded follower can stall several times a second, which would flood the log.
        const bool led_others = group_.leads() && group_.roster().size() > 1;
        led_others || late >= std::chrono::seconds(1) ? context_.log_warning(line)
                                                      : context_.log_info(line);
        context_.stall_ended_at = now();
        context_.status_changed();  // The published status may be out of date.
        context_.measurements.on_local_stall();
    }
    for (Subsystem* each : in_opening_order_) each->stalled(late);
}

/// Raft's output is processed in every iteration, because any input may have changed the replica.
void GroupLoop::Impl::settle() {
    if (group_.raft && group_.raft->next_deadline() <= now()) group_.raft->tick(context_.time);
    status_.diagnostics().on_raft_step();
    // The subsystems must see the entries that the inputs have committed.
    log_.process_output();
    if (context_.timers.at(Timer::heartbeat) <= now()) on_heartbeat();
    if (finished()) return;
    notice_changes();
    std::apply([](auto&... each) { (each.run_if_due(), ...); }, in_running_order());
    if (context_.life.is_leaving()) {
        // Requests that waited for the first leader, or for a source's start, precede the Leave.
        const bool had_queued = requests_.has_queued();
        requests_.go_on_with_requests();
        if (had_queued) log_.forward();  // This may be the last loop iteration.
        membership_.continue_leaving(requests_.awaits_source_start());
    }
    if (finished()) return;
    // Propose, send and apply whatever the steps above have produced.
    context_.timers.set(Timer::backlog, base::never);
    requests_.go_on_with_requests();
    log_.proposer().on_turn();
    log_.forward();
    log_.process_output();
    // A copied data directory must be retired before a lease is published.
    membership_.retire_if_copy();
    if (finished()) return;
    notice_changes();
    status_.diagnostics().on_raft_step();
    publish();
}

void GroupLoop::Impl::on_heartbeat() {
    context_.timers.set(Timer::heartbeat,
                        now() + std::min<Nanos>(context_.timing().heartbeat, request_grain));
    context_.status_changed();
    // Membership may abandon the incarnation or stop the member, and status reports the result.
    for (Subsystem* each :
         std::array<Subsystem*, 6>{&log_, &voting_, &lease_, &membership_, &messages_, &status_}) {
        if (!finished()) each->on_heartbeat();
    }
}

/// Wakes the subsystems that depend on what Raft or an applied entry has changed.
void GroupLoop::Impl::notice_changes() {
    notice_leader();
    View view{.phase = context_.life.phase(), .leader = group_.leader()};
    if (const Raft* raft = group_.raft.get()) {
        view.role = raft->role();
        view.term = raft->term();
        view.applied_term = log_.driver().applied_term();
        view.epoch = group_.epoch();
        view.configuration = raft->configuration_index();
        view.stops_reported = raft->stops_reported();
        view.has_committed = raft->commit_index() > CarriedState::index;
        view.is_up_to_date = raft->is_up_to_date();
        view.is_handing_on = raft->handing_on();
        const std::uint64_t changed_at = group_.machine->registry_changed_at();
        if (std::exchange(registry_changed_at_, changed_at) != changed_at) sessions_.wake();
    }
    if (std::exchange(view_, view) != view) context_.status_changed();
    if (!context_.take_news()) return;
    for (Subsystem* each : in_opening_order_) each->wake();
}

void GroupLoop::Impl::publish() {
    // The machines precede the lease, so that a new lease holder finds all commands there.
    machines_.publish();
    lease_.conclude_if_active();
    // The status has the lease's fencing token. An old lease ends before it, and a new one begins
    // after it, so that a reader never pairs a lease with another token.
    const Nanos lease_until = lease_.leadership().shorten();
    status_.publish();
    lease_.leadership().extend(lease_until);
    // continue_alone() completes after the lease that it has gained.
    membership_.conclude_if_active();
    voting_.conclude_if_active();
    machines_.conclude_if_active();
    // The session follows the status, so that the component sees the quorum first. Views need it.
    sessions_.conclude_if_active();
    if (!group_.raft) return;
    const raft::Index applied = log_.driver().applied_index();
    if (!status_.publisher().has_released_views())
        status_.publisher().release_views(sessions_.has_session(), applied);
    // A sync completes last, so that its caller reads the state that it waited for.
    if (!log_.syncs().applied(applied)) return;
    machines_.publish();
    lease_.check_data();
}

void GroupLoop::Impl::arm_timers() {
    if (finished()) {
        next_deadline_ =
            context_.outbox.empty() ? base::never : now() + context_.timing().heartbeat;
        return;
    }
    TimerTable& timers = context_.timers;
    timers.set(Timer::raft, log_.output_due_at());
    // A subsystem may have had input after its place in this iteration. The log arms timers
    // instead.
    const auto has_input = [this](const auto&... each) {
        const Subsystem* const log = &log_;
        return ((&each != log && each.is_woken()) || ...);
    };
    if (context_.copy_budget.is_spent() || std::apply(has_input, in_running_order()))
        timers.arm(Timer::backlog, now());
    // While replayed messages (MemberOptions::replay_from) wait for mailbox space, wake up often,
    // because the component does not signal when it frees space.
    if (context_.outbox.replays())
        timers.arm(Timer::backlog, now() + context_.timing().heartbeat / 10);
    next_deadline_ = std::max(timers.next_wake_up(), now());
}

}  // namespace quorate::group
