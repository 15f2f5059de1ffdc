#include "apps/run/run_session.h"

#include <poll.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <thread>

#include "apps/common/descriptor.h"
#include "apps/common/ending_signals.h"
#include "apps/run/children.h"
#include "apps/run/monitor.h"
#include "support/milliseconds.h"
#include "support/threaded_file.h"

namespace quorate::apps {

namespace {

/// The longest pause that Group::resign() accepts
constexpr Duration longest_decline = std::chrono::hours(24);
/// An upper bound on the time for leaving the group and flushing the output
constexpr Duration longest_leave = std::chrono::seconds(10);
constexpr Duration between_child_lists = std::chrono::milliseconds(100);

}  // namespace

RunSession::RunSession(const RunCommandOptions& options, Coordinator& coordinator, int signals)
    : plan_(options.program),
      stop_within_(options.stop_within),
      once_(options.once),
      has_default_name_(options.member.name.empty()),
      timing_(options.member.groups.front().spec.timing),
      signals_(signals),
      output_(options.member.json ? Style::json : Style::readable,
              options.member.groups.front().name(), "run"),
      groups_(options.member, coordinator, output_),
      candidacy_({.warm = plan_.warm,
                  .has_health_check = !plan_.health_check.empty(),
                  .priority = options.member.groups.front().member.priority,
                  .preempt_after = options.preempt_after}),
      reporter_(groups_, manager_, boot_time()),
      fence_(plan_, options.fence_problem, output_),
      priority_(options.member.groups.front().member.priority) {
    if (!options.warning.empty()) output_.complain(options.warning);
    if (!options.fence_problem.empty()) output_.complain("warning: " + options.fence_problem);
    if (!manager_.problem().empty()) output_.complain(manager_.problem());
}

std::optional<Error> RunSession::join() {
    if (auto problem = groups_.join_all()) return problem;
    orders_file_ = support::ThreadedFile<std::thread, Descriptor>::load(
        session().options().member.data_dir, standby::orders_file_name(plan_.group),
        [](std::function<void()> body) { return std::thread(std::move(body)); });
    host_.emplace(session().group(), [this](const std::string& text) { output_.complain(text); });
    succession_.emplace(shared_.emplace(*host_, session().group().spec(), orders_file_.get()));
    return std::nullopt;
}

int RunSession::run() {
    // This thread forwards lease renewals, so it needs at least the group thread's priority.
    raise_priority_to(session().options().member.real_time.group.priority);
    started_at_ = boot_time();
    decline();
    while (guard_ || plan_.owes_standby || !groups_.gone()) {
        wait();
        groups_.report_alive();
        take_events();
        if (groups_.leaving()) exit();  // the group refused this member, or its disk failed
        reap_orphans();
        supervise_guard();
        fence_.update(session().group(), candidacy_.is_ready(boot_time()),
                      shared_->is_in_maintenance());
        follow_group();
        supervise_monitor();
        if (exits_ && !guard_ && !plan_.owes_standby) groups_.stop();
        if (exits_ && program_ != 0 && boot_time() >= next_extension_at_) extend_stop_timeout();
        groups_.follow_stops();
        manager_.report(groups_.all(), exits_);
        output_.flush();
        output_.drop_backlog();
    }
    output_.finish();
    const int status = groups_.exit_code();
    return status == exit_ok ? once_status_.value_or(status) : status;
}

void RunSession::wait() {
    enum { from_signals, from_watchdog };
    std::array<pollfd, 9> all{{{signals_, POLLIN, 0},
                               {manager_.watchdog(), POLLIN, 0},
                               {session().group().descriptor(), POLLIN, 0},
                               {guard_ && !draining_ ? guard_->descriptor() : -1, POLLIN, 0},
                               {monitor_.descriptor(), POLLIN, 0},
                               {fence_.descriptor(), POLLIN, 0},
                               {output_.events().waits_for(), POLLOUT, 0},
                               {output_.errors().waits_for(), POLLOUT, 0},
                               {manager_.waits_for(), POLLOUT, 0}}};
    // Lease renewals produce no event, so keep the timeout short, and let follow_group() poll the
    // group's status.
    const GroupOptions& options = session().options();
    Duration pause =
        std::min(timing_.heartbeat / (may_act() ? 5 : 1), *options.member.component_timeout / 2);
    if (state_ == LeaseState::granted) {
        // Wake up in time to renew the lease before the guard stops the program. After a timing
        // change, that may be less than a heartbeat away.
        const Duration until_stopped = granted_.until - granted_.stop_within - boot_time();
        pause =
            std::min(pause, std::max<Duration>(until_stopped / 3, std::chrono::milliseconds(1)));
    }
    const Duration now = boot_time();
    if (candidacy_.rests_until() > now) pause = std::min(pause, candidacy_.rests_until() - now);
    pause = std::clamp<Duration>(reporter_.next_update_at() - now, {}, pause);
    pause = std::clamp<Duration>(fence_.next_update_at() - now, {}, pause);
    if (draining_ || (guard_ && !guard_->is_open())) pause = std::chrono::milliseconds(1);
    const timespec timeout = to_timespec(pause);
    if (ppoll(all.data(), all.size(), &timeout, nullptr) <= 0) return;
    if (all[from_watchdog].revents != 0) manager_.report_alive(groups_.all());
    if (all[from_signals].revents == 0) return;
    if (const int number = read_signal(signals_)) take_signal(number);
}

void RunSession::take_signal(int number) {
    if (number != SIGUSR1 && number != SIGUSR2) {
        groups_.count_stop_signal();
        return exit();
    }
    if (guard_ && program_ != 0)
        return guard_->send_message(GuardOrder{.kind = GuardOrder::Kind::signal, .signal = number});
    output_.complain(std::string("ignoring SIG") + sigabbrev_np(number) +
                     ": the program is not running on this member");
}

void RunSession::take_events() {
    session().vote();
    // Limit the time spent here, so that a flood of events cannot delay lease renewals.
    const Duration limit = boot_time() + plan_.kill_within;
    while (const std::optional<Event> event = session().next_event()) {
        manager_.notice(session().group(), *event);
        if (const auto* elected = std::get_if<LeaderElected>(&*event))
            fence_.on_leader_elected(*elected);
        if (!pass_event(*event, *shared_)) session().report(*event);
        if (boot_time() >= limit) return;
    }
}

void RunSession::exit() {
    if (std::exchange(exits_, true)) return;
    fence_.stop();
    if (guard_) guard_->send_message(GuardOrder{GuardOrder::Kind::exit});
    if (!may_act()) decline();
    if (state_ == LeaseState::granted && !planned_)
        planned_ = {standby::Cause::planned, "quorate run was stopped"};
    extend_stop_timeout();
}

/// Asks the service manager to extend its stop timeout by the longest duration of a graceful
/// shutdown. One extension may not be enough, because the program can prolong its shutdown by
/// sending EXTEND_TIMEOUT_USEC=. The event loop therefore calls this function every second until
/// the program exits.
void RunSession::extend_stop_timeout() {
    next_extension_at_ = boot_time() + std::chrono::seconds(1);
    // Count `shutdown_within` twice, because the guard may wait that long for a --warm program to
    // read the "standby" command, and as long again for it to exit.
    manager_.extend_timeout(2 * plan_.shutdown_within + plan_.hook_timeout + longest_leave);
}

void RunSession::supervise_guard() {
    if (guard_) {
        if (guard_->is_open()) guard_seen_at_ = boot_time();
        while (finish_draining()) {
            const auto report = guard_->receive<GuardReport>();
            if (!report) break;
            take(*report);
        }
        if (guard_->is_open() || !clear_up_after_guard()) return;
    }
    const bool wanted = plan_.owes_standby || (!exits_ && session().started());
    if (!wanted || boot_time() < next_guard_at_) return;
    const GroupStatus status = session().group().status();
    plan_.member = status.id.hex();
    plan_.endpoint = status.endpoint;
    StartedChild started = start_child(Child::guard, plan_, output_.style() == Style::json);
    guard_ = std::move(started.line);
    guard_pid_ = started.pid;
    next_guard_at_ = boot_time() + between_starts;
    // If this guard dies before it reports `ready`, the next guard runs --on-standby again.
    plan_.cleans_up |= std::exchange(plan_.owes_standby, false);
    if (exits_) guard_->send_message(GuardOrder{GuardOrder::Kind::exit});
}

/// Cleans up after a guard that has exited, and declines the lease. The guard's death killed the
/// program's process group. Processes that had left that group are now children of this process,
/// and are killed here. Returns false if some of them have not exited yet; the caller must then
/// call it again. Stops waiting for them after `kill_timeout`.
bool RunSession::clear_up_after_guard() {
    const bool some_are_left = descendants_.kill_all();
    if (may_act()) connections_.reset();
    if (some_are_left && boot_time() < guard_seen_at_ + kill_timeout) return false;
    guard_.reset();
    if (!exits_)
        output_.complain(
            "the guard process, which supervises the program, died or stalled: starting a new "
            "guard");
    if (program_ != 0) take_end({GuardReport::Kind::ended, SIGKILL, ProgramEnd::guard_died});
    if (may_act()) {
        shared_->announce({granted_.epoch, granted_.term},
                          {standby::Cause::crash, "the guard process died or stalled"});
    }
    is_active_ = is_activating_ = start_ordered_ = false;
    plan_.owes_standby = may_act() || state_ == LeaseState::released;
    state_ = LeaseState::no_guard;
    decline();
    return true;
}

/// Exchanges messages with the monitor, and starts one if there is none. The cleanup after a dead
/// guard also kills the monitor, so a new monitor waits for the new guard.
void RunSession::supervise_monitor() {
    while (monitor_.is_open()) {
        const auto report = monitor_.receive<GuardReport>();
        if (!report) break;
        take(*report);
    }
    if (!monitor_.is_open()) {
        const bool wanted = needs_monitor(plan_) && !exits_ && guard_ && guard_->is_open();
        if (!wanted || boot_time() < next_monitor_at_) return;
        monitor_ = start_child(Child::monitor, plan_, output_.style() == Style::json).line;
        next_monitor_at_ = boot_time() + between_starts;
    }
    if (!alert_) return;
    MonitorOrder order{alert_->redundancy};
    alert_->problem.copy(order.problem.data(), order.problem.size() - 1);
    monitor_.send_message(order);
    alert_.reset();
}

/// Reaps all children that have exited. If this process is PID 1, they include the orphans of
/// health probes and `docker exec`. Also records which children do not belong to the program.
void RunSession::reap_orphans() {
    while (waitpid(-1, nullptr, WNOHANG) > 0) {
    }
    if (!guard_ || !guard_->is_open() || boot_time() < list_children_at_) return;
    if (!descendants_.adopts_unrelated()) return;
    list_children_at_ = boot_time() + between_child_lists;
    // While the guard lives, it adopts the program's orphans. So apart from the guard, all children
    // of this process are unrelated to the program, and must be spared when the guard dies. A dying
    // guard closes its socket before its children are reparented. So `children` contains none of
    // them if the socket is still open after the listing.
    std::vector<pid_t> children = children_of(getpid());
    std::erase(children, guard_pid_);
    pollfd hung_up{guard_->descriptor(), 0, 0};
    if (poll(&hung_up, 1, 0) == 0) descendants_.set_unrelated(std::move(children));
}

/// Handles TCP data that the stopped program sent and its peers have not acknowledged. After a
/// planned stop (a leadership transfer, a shutdown or exit status 0), the kernel may keep sending
/// the data, and finish_draining() decides whether to discard it. After any other stop, including a
/// failed health check, the data is discarded at once.
void RunSession::begin_draining() {
    if (!discards_data_ && (hands_over_ || planned_ || exits_ || program_succeeded_)) {
        draining_ = granted_.until;
    } else {
        connections_.reset();
    }
}

/// Returns true if the member no longer has to wait for the stopped program's unacknowledged TCP
/// data. The wait ends when the data is acknowledged, or when a planned leadership transfer or two
/// lease renewals show that this host is not partitioned. If the lease is about to expire before
/// either happens, discards the data and returns true.
bool RunSession::finish_draining() {
    if (!draining_) return true;
    const bool connected = hands_over_ || granted_.until > *draining_ + timing_.heartbeat * 3 / 2;
    if (!connections_.drained() && !connected) {
        if (boot_time() < granted_.until - granted_.kill_within) return false;
        connections_.reset();
    }
    draining_.reset();
    return true;
}

void RunSession::take(const GuardReport& report) {
    switch (report.kind) {
        case GuardReport::Kind::started:
            program_ = report.number;
            start_ordered_ = false;
            candidacy_.program_started(boot_time());
            return print_program_event("started");
        case GuardReport::Kind::readiness:
            return candidacy_.set_readiness(static_cast<Readiness>(report.number));
        case GuardReport::Kind::active:
            is_active_ = true;
            is_activating_ = false;
            shared_->record_activation(boot_time(), {granted_.epoch, granted_.term});
            return print_program_event("active",
                                       {{"epoch", granted_.epoch}, {"term", granted_.term}});
        case GuardReport::Kind::standby:
            return print_program_event("standby");
        case GuardReport::Kind::ended:
            return take_end(report);
        case GuardReport::Kind::stopped:
            is_active_ = is_activating_ = false;
            return begin_draining();
        case GuardReport::Kind::released:
            return take_release(report.number != 0);
        case GuardReport::Kind::ready:
            plan_.cleans_up = false;
            state_ = LeaseState::ineligible;
            return;
        case GuardReport::Kind::trouble:
            return output_.complain(report.message.data());
        case GuardReport::Kind::fenced:  // Fence has a channel of its own.
            return;
        case GuardReport::Kind::status:
            return reporter_.set_program_text(report.message.data());
        case GuardReport::Kind::health:
            if (report.message.front() != 0) {
                output_.complain(std::string(report.message.data()) +
                                 ": this member is not eligible until the check passes");
            }
            return candidacy_.set_health(report.message.data());
    }
}

void RunSession::take_end(const GuardReport& report) {
    const int status = report.number;
    print_program_event("ended", WIFEXITED(status) ? Json{{"status", WEXITSTATUS(status)}}
                                                   : Json{{"signal", WTERMSIG(status)}});
    program_ = 0;
    reporter_.set_program_text("");
    program_succeeded_ = status == 0;
    discards_data_ |= report.end != ProgramEnd::requested && status != 0;
    candidacy_.program_ended(boot_time(), report.end, status);
    if (report.end == ProgramEnd::daemonized) {
        output_.complain(
            "the program exited and left processes running, which were killed: it must stay in "
            "the foreground, so turn off its daemon mode");
    }
    if (!once_) return;
    constexpr int killed_by_signal = 128;  // as in a shell
    once_status_ = WIFEXITED(status) ? WEXITSTATUS(status) : killed_by_signal + WTERMSIG(status);
    exit();
}

/// Gives up the lease after an activation. `failed` is true if the program or --on-active ended it.
void RunSession::take_release(bool failed) {
    standby::Ending ending{standby::Cause::partition, "the member lost its lease"};
    if (failed) {
        ending = candidacy_.activation_failed(boot_time(), timing_.heartbeat);
    } else if (planned_) {
        ending = *planned_;
    }
    // A lease also ends early if the followers die, which at first looks like a transfer. The next
    // election then shows the cause.
    if (failed || planned_ || !hands_over_)
        shared_->announce({granted_.epoch, granted_.term}, ending);
    is_activating_ = false;
    state_ = LeaseState::released;
    decline();
}

void RunSession::print_program_event(const char* state, const Json& more) {
    Json line{{"event", "program"}, {"state", state}};
    if (program_ != 0) line["pid"] = program_;
    line.update(more);
    output_.write(plan_.group, line);
}

void RunSession::follow_group() {
    // Read boot_time() before steady_clock, so that a suspend or other delay between the two reads
    // can only make the computed lease expiry earlier.
    const Duration now = boot_time();
    const GroupStatus status = session().group().status();
    const Duration left = status.lease_until - std::chrono::steady_clock::now();
    // The registry is as old as the last event. Before an activation, it must be as recent as the
    // lease, or an order for maintenance could be missed.
    if (state_ == LeaseState::ready && status.lease) take_events();
    follow_orders(now, status);
    if (guard_) {
        if (status.timing && *status.timing != timing_) follow_timing(*status.timing, left);
        granted_.stop_within = plan_.stop_within;
        granted_.kill_within = plan_.kill_within;
        follow_eligibility(now);
        if (state_ == LeaseState::granted) {
            renew_activation(now, status, left);
        } else if (state_ == LeaseState::ready && !exits_ && status.lease &&
                   left > plan_.stop_within && !shared_->awaits_orders()) {
            begin_activation(now, status, left);
        }
    }
    report_status(now, status);
}

void RunSession::follow_orders(Duration now, const GroupStatus& status) {
    shared_->update(now, status);
    candidacy_.set_maintenance(shared_->is_in_maintenance(),
                               shared_->control().key_behind(shared_->name()));
    const std::uint8_t priority = succession_->priority(candidacy_.priority(now));
    if (priority != priority_ && session().group().set_priority(priority)) priority_ = priority;
}

void RunSession::follow_eligibility(Duration now) {
    if (exits_ || state_ == LeaseState::no_guard) return;
    if (plan_.warm && program_ == 0 && !may_act() && now >= candidacy_.rests_until() &&
        !std::exchange(start_ordered_, true))
        guard_->send_message(GuardOrder{GuardOrder::Kind::start});
    if (may_act()) return;
    const bool declines = state_ == LeaseState::ineligible || state_ == LeaseState::released;
    if (state_ == LeaseState::ineligible && candidacy_.is_eligible(now)) {
        apply_for_lease();
    } else if (declines && now >= declined_at_ + longest_decline / 2) {
        decline();
    } else if (!declines && !candidacy_.is_eligible(now)) {
        state_ = LeaseState::ineligible;
        decline();
    }
}

void RunSession::begin_activation(Duration now, const GroupStatus& status, Duration left) {
    granted_ = {GuardOrder::Kind::begin, now + left,       status.epoch, status.term, status.id,
                plan_.stop_within,       plan_.kill_within};
    if (status.endpoint.size() < granted_.endpoint.size()) {
        status.endpoint.copy(granted_.endpoint.data(), status.endpoint.size());
    }
    guard_->send_message(granted_);
    connections_.start(guard_pid_);
    hands_over_ = program_succeeded_ = discards_data_ = false;
    is_activating_ = true;
    planned_.reset();
    candidacy_.activation_began(now);
    succession_->activation_began();
    state_ = LeaseState::granted;
}

/// Forwards the lease to the guard, and begins a planned stop if there is a reason for one. The
/// renewals continue during that stop.
void RunSession::renew_activation(Duration now, const GroupStatus& status, Duration left) {
    const bool same_term = status.epoch == granted_.epoch && status.term == granted_.term;
    const bool goes_on = status.lease && same_term;
    hands_over_ = !goes_on && same_term && status.quorum && status.leader == status.id &&
                  now < granted_.until - granted_.stop_within;
    granted_.kind = goes_on       ? GuardOrder::Kind::renew
                    : hands_over_ ? GuardOrder::Kind::hand_over
                                  : GuardOrder::Kind::revoke;
    // Never move the deadline back. After a change to a faster timing, the status may show an
    // earlier expiry, but the member still keeps the lease until the expiry that it reported
    // before.
    if (goes_on) granted_.until = std::max(granted_.until, now + left);
    guard_->send_message(granted_);
    if (!goes_on) state_ = LeaseState::revoked;
    if (!goes_on || planned_ || !(is_active_ || is_activating_)) return;
    planned_ = candidacy_.reason_to_stop(reporter_.standby_is_ready());
    if (!planned_) planned_ = succession_->reason_to_hand_over(now, status);
    if (!planned_) return;
    // An unhealthy member may have lost its path to the device, so its data could arrive late.
    discards_data_ |= planned_->cause == standby::Cause::unhealthy;
    guard_->send_message(
        GuardOrder{.kind = GuardOrder::Kind::stop, .discards_data = discards_data_});
    output_.write(plan_.group, {{"event", "hand_over"},
                                {"cause", to_string(planned_->cause)},
                                {"detail", planned_->detail}});
}

void RunSession::report_status(Duration now, const GroupStatus& status) {
    using Phase = Candidacy::Phase;
    const bool cleans_up =
        may_act() || state_ == LeaseState::released || state_ == LeaseState::no_guard || exits_;
    const Phase waiting = standby::standby_phase(status, session().options().spec,
                                                 now - started_at_, shared_->awaits_orders());
    const Phase phase = is_active_ && planned_ ? Phase::stopping
                        : is_active_           ? Phase::active
                        : is_activating_       ? Phase::activating
                        : cleans_up            ? Phase::cleaning_up
                                               : waiting;
    standby::ProgramStatus program = candidacy_.status(now, phase);
    program.has_temporary_name = has_default_name_ && standby::has_process_id(shared_->name());
    program.storage = shared_->storage();
    program.priority = succession_->usual_priority();
    if (!plan_.fence.empty()) reporter_.set_fence(fence_.status());
    auto changed = reporter_.update(now, program, status, *host_);
    if (!changed || exits_) return;
    Json line{{"event", "redundancy"}, {"state", to_string(changed->redundancy)}};
    if (!changed->problem.empty()) line["problem"] = changed->problem;
    output_.write(plan_.group, line);
    alert_ = std::move(changed);
}

/// Adapts the stop times to a new group timing. The guard stops an active program `stop_within`
/// before the lease expires, so a longer `stop_within` could stop it at once. Such a change is
/// therefore postponed until `lease_left` covers the new value plus a margin for a late renewal.
void RunSession::follow_timing(const Timing& timing, Duration lease_left) {
    const StopTimes times = stop_times_by(timing, stop_within_);
    const bool needs_room = state_ == LeaseState::granted && times.stop_within > plan_.stop_within;
    const Duration usual_room = timing.election_min - timing.heartbeat - times.stop_within;
    const Duration room = std::max(timing.heartbeat, usual_room / 2);
    if (needs_room && lease_left <= times.stop_within + room) return;
    if (stop_within_ && times.stop_within < std::min(*stop_within_, plan_.stop_within)) {
        output_.complain("--stop-within is shortened: the group's new timing allows at most " +
                         support::in_ms(times.stop_within));
    }
    timing_ = timing;
    plan_.stop_within = times.stop_within;
    plan_.kill_within = times.kill_within;
}

/// Gives up the lease and declines it until apply_for_lease(). Ignores the result of resign(),
/// which is rejected only if the member has left the group or has too many outstanding requests.
void RunSession::decline() {
    declined_at_ = boot_time();
    (void)session().group().resign(longest_decline);
}

void RunSession::apply_for_lease() {
    state_ = LeaseState::applying;
    // This call to resign() replaces the pause that decline() set. Until the request completes, the
    // status may still show a lease that was given up, so the state becomes `ready` only then.
    (void)session().group().resign({}, [this, number = ++applications_](const RequestDone&) {
        if (state_ == LeaseState::applying && number == applications_) state_ = LeaseState::ready;
    });
}

}  // namespace quorate::apps
