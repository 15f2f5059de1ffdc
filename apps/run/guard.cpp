#include "apps/run/guard.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/timerfd.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "apps/common/ending_signals.h"
#include "apps/run/connections.h"
#include "apps/run/guard_checks.h"
#include "apps/run/signal_forwarder.h"
#include "apps/run/watchdog.h"

namespace quorate::apps {

namespace {

using namespace std::chrono_literals;

constexpr Duration no_deadline = Duration::max();
/// A guard that stalls for this long between activations is killed. The member then starts a new
/// guard.
constexpr Duration longest_stall = 1s;
/// A --warm program that has not read its first line after this time is assumed to be ready. It may
/// be a server that never reads its lines, and that the hooks switch over.
constexpr Duration longest_unread = 5s;
/// A program that exits successfully within this time and leaves a process running has daemonized.
constexpr Duration longest_daemon_start = 1min;
/// The kernel does not signal that a pipe has become empty, so the guard polls it at this interval.
constexpr Duration between_pipe_checks = 2ms;

/// The guard's main loop, written as sequential code. Every step blocks in wait(), which also
/// processes the member's orders, exited children and watchdog messages.
class Guard {
public:
    Guard(GuardChannel line, ProgramPlan plan, int priority)
        : line_(std::move(line)), plan_(std::move(plan)), priority_(priority) {}

    void run() {
        set_kill_timers();
        if (!plan_.command.empty()) report_limits();
        if ((plan_.owes_standby || plan_.cleans_up) && !plan_.on_standby.empty())
            await_on_standby(start_hook(plan_.on_standby), !plan_.owes_standby);
        report(Report::ready);
        while (!exits_ && line_.is_open()) {
            if (next_activation_) {
                run_activation();
                report(Report::ready);
            } else if (program_ && program_->status) {
                end_everything();
            } else if (plan_.warm && !program_ && wants_program_) {
                start_program();
            } else {
                wait(no_deadline);
            }
        }
        if (next_activation_) report(Report::released);
        if (program_) stop_program();
        end_everything();
    }

private:
    using Report = GuardReport::Kind;

    void report_limits() {
        if (!has_own_proc()) {
            trouble(
                "/proc belongs to another PID namespace, so only the program's process group "
                "can be killed, and its TCP connections are not reset: mount a new /proc");
        }
        report_unenforced_deadline();
    }

    void report_unenforced_deadline() {
        const Finding finding =
            examine_deadline(priority_, plan_.inheritance.priority, kill_timer_);
        if (finding.verdict == Verdict::ok || std::exchange(warned_of_deadline_, true)) return;
        trouble(finding.what + ". " + finding.why + ' ' + finding.advice);
    }

    // ---- one activation ----

    void run_activation() {
        activation_ = *std::exchange(next_activation_, std::nullopt);
        if (!may_act()) return report(Report::released);
        resets_connections_ = false;
        // Clear the timer's target, because the kernel may have reused that process group id.
        kill_timer_.set_target(0);
        set_in_charge(true);
        const bool prepared = prepare();
        if (prepared && may_act()) act();
        // The activation failed if it ended while the program was still allowed to act.
        const bool failed = may_act();
        if (lease_is_lost() || discards_data_ || (failed && !(program_ && program_->status == 0)))
            reset_on_close();
        if (!prepared || !program_ || program_->status) {
            end_everything();
        } else if (!plan_.warm || !stands_down()) {
            stop_program();
            end_everything();
        }
        hook_.reset();  // also kills any process that the hook left running
        set_in_charge(false);
        if (program_ && resets_connections_)
            connections_.reset_unacknowledged(boot_time() + longest_stall / 4);
        report(Report::stopped);
        stand_by(failed);
    }

    /// Runs the --on-active command. Returns true if it succeeds or there is no such command.
    /// Returns false if it fails or times out, or if the activation ends first.
    bool prepare() {
        if (plan_.on_active.empty()) return true;
        const Duration limit = start_hook(plan_.on_active);
        while (!hook_->status && may_act() && boot_time() < limit) wait(std::min(limit, stop_at()));
        if (hook_->status == 0) return true;
        if (may_act())
            trouble(hook_problem("--on-active", hook_->status, plan_.hook_timeout) +
                    ": giving up the lease");
        return false;
    }

    void act() {
        if (!program_) start_program();
        kill_timer_.set_target(program_->pid());
        send_to_program("active " + std::to_string(activation_.epoch) + ' ' +
                        std::to_string(activation_.term));
        report(Report::active);
        check_readiness();
        while (!program_->status && !hung_ && may_act()) wait(stop_at());
    }

    /// Sends "standby" to a --warm program. Returns true if the program read the line in time and
    /// is still running. Returns false at once if the guard is exiting or the program has hung.
    /// After false, the caller must stop the program.
    bool stands_down() {
        send_to_program("standby");
        if (exits_ || hung_) return false;
        // The program must read the line within three quarters of the time until `end`. The last
        // quarter is for finishing its current work or, if it has not read the line, for handling
        // SIGTERM. A planned stop allows more time to read, for as long as the lease is renewed.
        const Duration planned_limit = boot_time() + plan_.shutdown_within;
        Duration end = std::min(kill_at(), boot_time() + plan_.stop_within);
        const Duration last_quarter = (end - boot_time()) / 4;
        const Duration read_by = end - last_quarter;
        while (!program_->status && boot_time() < read_by) wait(read_by);
        while (stops_ && !program_->status && !has_read_lines() && lease_is_renewed() &&
               boot_time() < planned_limit) {
            wait(std::min(boot_time() + between_pipe_checks, stop_at()));
            end = std::min(kill_at(), boot_time() + last_quarter);
        }
        if (program_->status) return false;
        if (!has_read_lines()) {
            trouble("the program did not read \"standby\" from QUORATE_FD in time: stopping it");
            return false;
        }
        while (!program_->status && boot_time() < end) wait(end);
        return !program_->status;
    }

    bool has_read_lines() const {
        int unread = 0;
        return ioctl(lines_->read.get(), FIONREAD, &unread) == 0 && unread == 0;
    }

    /// Starts the --on-standby command, if any. Reports `released` to the member when the command
    /// has finished. Unless the stop is planned and the lease is still renewed, reports it after
    /// `stop_within` at the latest, and then waits until the command finishes or times out.
    void stand_by(bool failed) {
        if (!plan_.warm || program_) report(Report::standby);
        if (plan_.on_standby.empty()) return report(Report::released, failed ? 1 : 0);
        const Duration limit = start_hook(plan_.on_standby);
        const Duration briefly = std::min(boot_time() + plan_.stop_within, limit);
        const auto release_at = [&] {
            return is_planned() && !failed && !revoked_ ? limit : briefly;
        };
        while (!hook_->status && boot_time() < release_at()) wait(release_at());
        // The successor must not overlap with a command that has timed out.
        if (!hook_->status && boot_time() >= limit) hook_->signal(SIGKILL);
        report(Report::released, failed ? 1 : 0);
        await_on_standby(limit, false);
    }

    void await_on_standby(Duration limit, bool may_fail) {
        while (!hook_->status && boot_time() < limit) wait(limit);
        if (hook_->status == 0) return;
        if (!may_fail || !hook_->status)
            trouble(hook_problem("--on-standby", hook_->status, plan_.hook_timeout));
        hook_.reset();
    }

    /// Makes the program's TCP sockets discard their undelivered data when they are closed. Does so
    /// at most once per activation. The search for sockets gets at most a third of the time until
    /// kill_at(), so that it does not delay SIGKILL.
    void reset_on_close() {
        if (std::exchange(resets_connections_, true)) return;
        const Duration now = boot_time();
        connections_.reset_on_close(now + std::min(plan_.stop_within, kill_at() - now) / 3);
    }

    bool lease_is_lost() const {
        return in_charge_ && !hands_over_ && (revoked_ || boot_time() >= stop_at());
    }
    bool lease_is_renewed() const { return !revoked_ && boot_time() < stop_at(); }
    bool is_planned() const { return exits_ || stops_; }
    bool may_act() const { return lease_is_renewed() && !is_planned(); }
    Duration stop_at() const { return until_ - plan_.stop_within; }
    Duration kill_at() const { return in_charge_ ? until_ - plan_.kill_within : no_deadline; }
    Duration grace() const { return is_planned() ? plan_.shutdown_within : plan_.stop_within; }

    /// Records whether the program or --on-active may act, and sets the kill timers accordingly.
    /// While they may act, `self_kill_timer_` is set to kill the guard, and with it the program,
    /// before the lease expires. `kill_timer_` has the same deadline and kills the program
    /// directly, because a guard that gets no CPU time cannot even exit.
    void set_in_charge(bool in_charge) {
        in_charge_ = in_charge;
        set_kill_timers();
    }
    void set_kill_timers() {
        const Duration latest = until_ - plan_.kill_within / 2;
        self_kill_timer_.set(in_charge_ ? latest : boot_time() + longest_stall);
        if (!in_charge_) return kill_timer_.cancel();
        const bool worked = kill_timer_.works();
        kill_timer_.set(latest);
        if (worked && !kill_timer_.works()) report_unenforced_deadline();
    }

    // ---- processes ----

    Job::Variables variables(bool with_token) const {
        Job::Variables all = member_variables(plan_);
        if (with_token) {
            all["QUORATE_EPOCH"] = std::to_string(activation_.epoch);
            all["QUORATE_TERM"] = std::to_string(activation_.term);
        }
        return all;
    }

    /// Starts a hook (the --on-active or --on-standby shell command), and returns the time by which
    /// it must finish. Kills any process that the previous hook left running.
    Duration start_hook(const std::string& command) {
        hook_.emplace(Job::Hook{command}, variables(in_charge_), plan_.inheritance, &kill_timer_);
        return boot_time() + plan_.hook_timeout;
    }

    void start_program() {
        Job::Variables all = variables(!plan_.warm);
        if (plan_.alive_within > Duration::zero()) {
            all.merge(watchdog_.emplace(plan_.start_within, plan_.alive_within).variables());
        }
        if (plan_.warm) lines_.emplace();
        program_.emplace(plan_.command, all, plan_.inheritance, &kill_timer_,
                         lines_ ? lines_->read.get() : -1);
        forwarder_ = {};
        hung_ = terminated_ = wants_program_ = false;
        readiness_ = Readiness::loading;
        started_at_ = boot_time();
        report(Report::started, program_->pid());
        if (in_charge_) return;
        send_to_program("standby");
        report(Report::standby);
    }

    /// Reports a change of the running program's Readiness.
    void check_readiness() {
        if (!program_ || program_->status || hung_ || readiness_ == Readiness::confirmed) return;
        if (watchdog_ && !watchdog_->is_alive()) return;
        if (!plan_.warm || (watchdog_ && watchdog_->has_sent_ready()) || has_read_lines()) {
            readiness_ = Readiness::confirmed;
        } else if (readiness_ == Readiness::loading &&
                   boot_time() >= started_at_ + longest_unread) {
            readiness_ = Readiness::assumed;
        } else {
            return;
        }
        report(Report::readiness, static_cast<int>(readiness_));
    }

    /// Writes a line to a --warm program, and does nothing for other programs. The pipe never
    /// fills, because a program that does not read it is stopped at the end of its activation.
    void send_to_program(std::string line) {
        line += '\n';
        if (lines_) (void)!write(lines_->write.get(), line.data(), line.size());
    }

    /// Sends SIGTERM to the program's process group, and waits until that group is empty, because a
    /// shell may exit before its children. Waits for at most grace(), which the program can extend
    /// with EXTEND_TIMEOUT_USEC, and never beyond kill_at(). Does not wait for a hung program. With
    /// --kill-mode main, signals and waits for only the main process.
    void stop_program() {
        if (watchdog_) watchdog_->begin_stop();
        terminated_ = !program_->status;
        const auto signal = [&](int number) {
            return plan_.terminates_group ? program_->signal(number) : signal_main(number);
        };
        signal(SIGTERM);
        Duration timeout = boot_time() + grace();
        while (!hung_ && signal(0) && boot_time() < std::min(timeout, kill_at())) {
            // If the lease can still be lost (as when `quorate run` shuts down while active), wake
            // up at stop_at() to check it.
            const bool watches_lease = in_charge_ && !hands_over_ && !resets_connections_;
            wait(std::min(timeout, watches_lease ? stop_at() : kill_at()));
            if (lease_is_lost()) reset_on_close();
            if (watchdog_) timeout = std::max(timeout, watchdog_->stop_extended_until());
        }
        if (is_planned() && !program_->status && boot_time() >= timeout)
            trouble("the program did not exit in time (--shutdown-within): killing it");
    }

    /// Sends a signal to the program's main process. Returns false if that is not running.
    bool signal_main(int number) const {
        return program_ && !program_->status && kill(program_->pid(), number) == 0;
    }

    /// Returns how the program ends. Call it before killing the program's descendants.
    ProgramEnd program_end() const {
        if (hung_) return ProgramEnd::hung;
        if (terminated_ || !program_->status) return ProgramEnd::requested;
        if (program_->status != 0 || boot_time() > started_at_ + longest_daemon_start)
            return ProgramEnd::unrequested;
        const auto is_of_program = [&](pid_t child) {
            return !hook_ || getpgid(child) != hook_->pid();
        };
        return std::ranges::any_of(children_of(getpid()), is_of_program) ? ProgramEnd::daemonized
                                                                         : ProgramEnd::unrequested;
    }

    void end_everything() {
        const ProgramEnd end = program_ ? program_end() : ProgramEnd::requested;
        watchdog_.reset();
        hook_.reset();
        if (program_ && !program_->status) program_->signal(SIGKILL);
        const Duration limit = boot_time() + kill_timeout;
        bool left = descendants_.kill_all();
        // Cancel the kill at the lease deadline, because killing the guard now would only interrupt
        // the cleanup.
        set_in_charge(false);
        while (left && boot_time() < limit) {
            wait(boot_time() + 1ms);
            left = descendants_.kill_all();
        }
        if (left)
            trouble(
                "cannot kill a process of the program: it is stuck in the kernel or belongs to "
                "another user");
        if (!program_) return;
        line_.send_message(GuardReport{Report::ended, program_->status.value_or(SIGKILL), end});
        program_.reset();
    }

    // ---- event handling ----

    /// Blocks until an event arrives or `deadline` passes, then processes the pending events. May
    /// return early.
    void wait(Duration deadline) {
        if (watchdog_) deadline = std::min(deadline, watchdog_->deadline());
        const Duration now = boot_time();
        if (plan_.warm && program_ && readiness_ == Readiness::loading)
            deadline = std::min(deadline, now + between_pipe_checks);
        deadline = std::min(
            {deadline, kill_timer_.refresh_at(), forwarder_.due_at(), now + longest_stall / 4});
        deadline = std::max(deadline, now);
        const itimerspec once{{}, to_timespec(deadline)};
        timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &once, nullptr);
        std::array<pollfd, 4> all{{{timer_.get(), POLLIN, 0},
                                   {line_.descriptor(), POLLIN, 0},
                                   {children_.get(), POLLIN, 0},
                                   {watchdog_ ? watchdog_->descriptor() : -1, POLLIN, 0}}};
        // The deadline is set on both the timerfd and ppoll(). The timerfd counts time spent in
        // system suspend. The ppoll() timeout is for PREEMPT_RT, where a timerfd expires in a
        // kernel thread that the program can starve. A real-time thread's own timeout does not
        // depend on that kernel thread.
        const timespec timeout = to_timespec(deadline - now);
        ppoll(all.data(), all.size(), &timeout, nullptr);
        while (const auto order = line_.receive<GuardOrder>()) take(*order);
        set_kill_timers();
        reap();
        if (watchdog_ && !program_->status) watch();
        check_readiness();
        forward_signals();
    }

    void forward_signals() {
        if (!program_ || program_->status) forwarder_ = {};
        const Duration now = boot_time();
        if (now < forwarder_.due_at()) return;
        const Duration limit = now + std::min(longest_stall, kill_at() - now) / 3;
        for (const int number : forwarder_.forward(program_->pid(), limit)) {
            trouble(std::string("ignoring ") + (number == SIGUSR1 ? "SIGUSR1" : "SIGUSR2") +
                    ": it could terminate the program, whose main process has no handler for it; "
                    "install a handler, or use exec in a wrapper script");
        }
    }

    void take(const GuardOrder& order) {
        switch (order.kind) {
            case GuardOrder::Kind::begin:
                next_activation_ = order;
                revoked_ = hands_over_ = stops_ = discards_data_ = false;
                plan_.member = order.member.hex();
                if (order.endpoint.front() != 0) plan_.endpoint = order.endpoint.data();
                [[fallthrough]];
            case GuardOrder::Kind::renew:
                until_ = order.until;
                plan_.stop_within = order.stop_within;
                plan_.kill_within = order.kill_within;
                return;
            case GuardOrder::Kind::hand_over:
                hands_over_ = true;
                [[fallthrough]];
            case GuardOrder::Kind::revoke:
                revoked_ = true;
                return;
            case GuardOrder::Kind::stop:
                stops_ = true;
                discards_data_ = order.discards_data;
                return;
            case GuardOrder::Kind::start:
                wants_program_ = !program_;
                return;
            case GuardOrder::Kind::signal:
                forwarder_.add(order.signal);
                return;
            case GuardOrder::Kind::exit:
                exits_ = true;
                return;
        }
    }

    void reap() {
        read_signal(children_.get());
        int status = 0;
        for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (hook_ && ended == hook_->pid()) hook_->status = status;
            if (!program_ || ended != program_->pid()) continue;
            program_->status = status;
            watchdog_.reset();
        }
    }

    void watch() {
        // Read the clock before the messages, so that a stall of the guard is not mistaken for a
        // hang of the program.
        const Duration now = boot_time();
        watchdog_->listen();
        if (const auto text = watchdog_->take_status(now))
            line_.send_message(report_with(Report::status, *text));
        if (now < watchdog_->deadline()) return;
        hung_ = true;
        if (in_charge_) reset_on_close();
        program_->signal(SIGKILL);
        watchdog_.reset();
        trouble(
            "killed the program: it did not send WATCHDOG=1 in time (--alive-within, "
            "--start-within), or it sent WATCHDOG=trigger");
    }

    void report(Report kind, int number = 0) { line_.send_message(GuardReport{kind, number}); }
    /// Sends a message for the member to print. The guard does not print it, because a write to
    /// standard error may block.
    void trouble(std::string_view message) {
        line_.send_message(report_with(Report::trouble, message));
    }

    GuardChannel line_;
    ProgramPlan plan_;
    const int priority_;  ///< the guard's real-time priority; 0 if it has none
    /// A signalfd for SIGCHLD. The guard needs none for the termination signals: it inherits them
    /// blocked from the member, and leaves them blocked.
    Descriptor children_{or_throw(take_over_signals({SIGCHLD}), "cannot create a signalfd")};
    Descriptor timer_{
        or_throw(timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC), "cannot create a timer")};
    Descendants descendants_;
    Connections connections_;
    SelfKillTimer self_kill_timer_;
    KillTimer kill_timer_;
    SignalForwarder forwarder_;
    bool warned_of_deadline_ = false;

    // State set by the member's orders:
    std::optional<GuardOrder> next_activation_;
    GuardOrder activation_;
    Duration until_{};
    bool revoked_ = false;
    bool hands_over_ = false;
    bool stops_ = false;
    bool discards_data_ = false;
    bool exits_ = false;
    bool wants_program_ = false;

    bool in_charge_ = false;
    bool resets_connections_ = false;  ///< reset_on_close() was called in this activation
    std::optional<Job> hook_;
    std::optional<Job> program_;
    /// The pipe that carries the "active" and "standby" lines to a --warm program
    std::optional<PipeEnds> lines_;
    std::optional<Watchdog> watchdog_;  ///< set while a program with --alive-within runs
    bool hung_ = false;                 ///< true if the watchdog expired and SIGKILL was sent
    bool terminated_ = false;           ///< true if the running program was sent SIGTERM
    Readiness readiness_ = Readiness::loading;
    Duration started_at_{};
};

}  // namespace

void run_guard(GuardChannel line, ProgramPlan plan) {
    const int priority = take_highest_priority();
    Guard(std::move(line), std::move(plan), priority).run();
}

}  // namespace quorate::apps
