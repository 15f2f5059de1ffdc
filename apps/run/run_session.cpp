#include "apps/run/run_session.h"

#include <poll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "apps/run/guard.h"

namespace quorate::apps {

namespace {

/// After its program fails, a member lowers its priority to at most `priority_of_run`, so that it
/// does not take the lease back from a healthy member. The first such demotion lasts this long. The
/// duration doubles with each consecutive failure, up to `longest_demotion`, because each attempt
/// to lead again stops the healthy member's program.
constexpr Duration shortest_demotion = std::chrono::seconds(10);
constexpr Duration longest_demotion = std::chrono::hours(1);
/// An activation that lasts this long resets the count of consecutive failures.
constexpr Duration healthy_activation = std::chrono::minutes(1);
constexpr Duration between_child_lists = std::chrono::milliseconds(100);

}  // namespace

RunSession::RunSession(const RunCommandOptions& options, Coordinator& coordinator, int signals)
    : plan_(options.program),
      stop_within_(options.stop_within),
      timing_(options.member.groups.front().spec.timing),
      signals_(signals),
      output_(options.member.json ? Style::json : Style::readable,
              options.member.groups.front().name(), "run"),
      groups_(options.member, coordinator, output_) {
    if (!options.warning.empty()) output_.complain(options.warning);
    if (!manager_.problem().empty()) output_.complain(manager_.problem());
}

int RunSession::run() {
    // This thread forwards lease renewals, so it needs at least the group thread's priority.
    raise_priority_to(session().options().member.real_time.group.priority);
    decline();
    while (guard_ || plan_.owes_standby || !groups_.gone()) {
        wait();
        groups_.report_alive();
        take_events();
        if (groups_.leaving()) exit();  // the group refused this member, or its disk failed
        reap_orphans();
        supervise_guard();
        follow_lease();
        if (exits_ && !guard_ && !plan_.owes_standby) groups_.stop();
        manager_.report(groups_.all(), exits_);
        output_.flush();
        output_.drop_backlog();
    }
    output_.finish();
    return groups_.exit_code();
}

void RunSession::wait() {
    enum { from_signals, from_watchdog };
    std::array<pollfd, 7> all{{{signals_, POLLIN, 0},
                               {manager_.watchdog(), POLLIN, 0},
                               {session().group().descriptor(), POLLIN, 0},
                               {guard_ && !draining_ ? guard_->descriptor() : -1, POLLIN, 0},
                               {output_.events().waits_for(), POLLOUT, 0},
                               {output_.errors().waits_for(), POLLOUT, 0},
                               {manager_.waits_for(), POLLOUT, 0}}};
    // Lease renewals produce no event, so keep the timeout short, and let follow_lease() poll the
    // group's status.
    const GroupOptions& options = session().options();
    Duration pause =
        std::min(timing_.heartbeat / (may_act() ? 5 : 1), options.member.component_timeout / 2);
    if (state_ == LeaseState::granted) {
        // Wake up in time to renew the lease before the guard stops the program. After a timing
        // change, that may be less than a heartbeat away.
        const Duration until_stopped = granted_.until - granted_.stop_within - boot_time();
        pause =
            std::min(pause, std::max<Duration>(until_stopped / 3, std::chrono::milliseconds(1)));
    }
    if (draining_ || (guard_ && !guard_->is_open())) pause = std::chrono::milliseconds(1);
    const timespec timeout = to_timespec(pause);
    if (ppoll(all.data(), all.size(), &timeout, nullptr) <= 0) return;
    if (all[from_watchdog].revents != 0) manager_.report_alive(groups_.all());
    signalfd_siginfo info{};
    if (all[from_signals].revents == 0 || read(signals_, &info, sizeof info) != sizeof info) return;
    info.ssi_signo == SIGUSR1
        ? output_.complain("ignoring SIGUSR1: restart quorate run to change its options")
        : exit();
}

void RunSession::take_events() {
    session().vote();
    // Limit the time spent here, so that a flood of events cannot delay lease renewals.
    const Duration limit = boot_time() + plan_.kill_within;
    while (const std::optional<Event> event = session().next_event()) {
        manager_.notice(session().group(), *event);
        session().report(*event);
        if (boot_time() >= limit) return;
    }
}

void RunSession::exit() {
    if (std::exchange(exits_, true)) return;
    if (guard_) guard_->send_message(GuardOrder{GuardOrder::Kind::exit});
    if (!may_act()) decline();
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
    StartedGuard started = start_guard(plan_, output_.style() == Style::json);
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
    if (program_ != 0) take({GuardReport::Kind::ended, SIGKILL});
    plan_.owes_standby = may_act() || state_ == LeaseState::released;
    state_ = LeaseState::no_guard;
    decline();
    return true;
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
/// the data, and finish_draining() decides whether to discard it. After any other stop, the data is
/// discarded at once.
void RunSession::begin_draining() {
    if (hands_over_ || exits_ || program_succeeded_) {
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
            return print_program_event("started");
        case GuardReport::Kind::active:
            return print_program_event("active",
                                       {{"epoch", granted_.epoch}, {"term", granted_.term}});
        case GuardReport::Kind::standby:
            return print_program_event("standby");
        case GuardReport::Kind::ended:
            print_program_event("ended", WIFEXITED(report.number)
                                             ? Json{{"status", WEXITSTATUS(report.number)}}
                                             : Json{{"signal", WTERMSIG(report.number)}});
            program_ = 0;
            program_succeeded_ = report.number == 0;
            return;
        case GuardReport::Kind::stopped:
            return begin_draining();
        case GuardReport::Kind::released:
            if (report.number != 0) note_failure();
            state_ = LeaseState::released;
            return decline();
        case GuardReport::Kind::ready:
            plan_.cleans_up = false;
            return apply_for_lease();
        case GuardReport::Kind::trouble:
            return output_.complain(report.message.data());
    }
}

void RunSession::print_program_event(const char* state, const Json& more) {
    Json line{{"event", "program"}, {"state", state}};
    if (program_ != 0) line["pid"] = program_;
    line.update(more);
    output_.write(plan_.group, line);
}

void RunSession::follow_lease() {
    if (!guard_) return;
    Group& group = session().group();
    // Read boot_time() before steady_clock, so that a suspend or other delay between the two reads
    // can only make the computed lease expiry earlier.
    const Duration now = boot_time();
    const GroupStatus status = group.status();
    const Duration left = status.lease_until - std::chrono::steady_clock::now();
    if (status.timing && *status.timing != timing_) follow_timing(*status.timing, left);
    granted_.stop_within = plan_.stop_within;
    granted_.kill_within = plan_.kill_within;
    if (state_ == LeaseState::granted) {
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
    } else if (state_ == LeaseState::ready && !exits_ && status.lease && left > plan_.stop_within) {
        granted_ = {GuardOrder::Kind::begin, now + left,       status.epoch, status.term, status.id,
                    plan_.stop_within,       plan_.kill_within};
        if (status.endpoint.size() < granted_.endpoint.size()) {
            status.endpoint.copy(granted_.endpoint.data(), status.endpoint.size());
        }
        guard_->send_message(granted_);
        connections_.start(guard_pid_);
        hands_over_ = program_succeeded_ = false;
        granted_at_ = now;
        state_ = LeaseState::granted;
    }
    if (preferred_again_at_ && (now >= *preferred_again_at_ || state_ == LeaseState::granted)) {
        preferred_again_at_.reset();
        (void)group.set_priority(session().options().member.priority);
    }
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
                         std::to_string(times.stop_within.count() / 1'000'000) + " ms");
    }
    timing_ = timing;
    plan_.stop_within = times.stop_within;
    plan_.kill_within = times.kill_within;
}

/// Gives up the lease and declines it until apply_for_lease(). Ignores the result of resign(),
/// which is rejected only if the member has left the group or has too many outstanding requests.
void RunSession::decline() {
    (void)session().group().resign(std::chrono::hours(24));
}

void RunSession::apply_for_lease() {
    state_ = LeaseState::applying;
    if (exits_) return;
    // This call to resign() replaces the 24 h pause that decline() set. Until the request
    // completes, the status may still show a lease that was given up, so the state becomes `ready`
    // only then.
    const Duration pause = std::max(rests_until_ - boot_time(), Duration::zero());
    (void)session().group().resign(pause, [this, number = ++applications_](const RequestDone&) {
        if (state_ == LeaseState::applying && number == applications_) state_ = LeaseState::ready;
    });
}

void RunSession::note_failure() {
    const GroupOptions& options = session().options();
    const Duration now = boot_time();
    rests_until_ = std::max(now + timing_.heartbeat, granted_at_ + between_starts);
    if (now - granted_at_ >= healthy_activation) not_preferred_for_ = {};
    not_preferred_for_ = std::clamp(2 * not_preferred_for_, shortest_demotion, longest_demotion);
    preferred_again_at_ = now + not_preferred_for_;
    (void)session().group().set_priority(std::min(options.member.priority, priority_of_run));
}

}  // namespace quorate::apps
