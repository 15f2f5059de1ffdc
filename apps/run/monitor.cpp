#include "apps/run/monitor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>

#include "apps/common/ending_signals.h"
#include "apps/run/fence_command.h"
#include "apps/run/processes.h"

namespace quorate::apps {

namespace {

/// A health check times out after its interval, but never sooner than this, so that a busy machine
/// does not cause a switch-over.
constexpr Duration shortest_check_timeout = std::chrono::seconds(2);

/// Prevents child processes from inheriting the sockets that systemd passed to `quorate run` by
/// socket activation (see sd_listen_fds(3)).
void withhold_activated_sockets() {
    const char* variable = std::getenv("LISTEN_FDS");
    const int count = variable != nullptr ? std::atoi(variable) : 0;
    for (int i = 0; i < count; ++i) {
        if (fcntl(STDERR_FILENO + 1 + i, F_SETFD, FD_CLOEXEC) != 0) break;
    }
    for (const char* name : {"LISTEN_FDS", "LISTEN_FDNAMES", "LISTEN_PID", "LISTEN_PIDFDID"})
        unsetenv(name);
}

class Monitor {
public:
    Monitor(GuardChannel line, const ProgramPlan& plan) : line_(std::move(line)), plan_(plan) {}

    void run() {
        while (line_.is_open()) {
            follow_check();
            follow_hook();
            wait();
        }
    }

private:
    void follow_check() {
        const Duration now = boot_time();
        if (check_ && (check_->status || now >= check_due_)) {
            const std::string problem = !check_->status        ? "the health check timed out"
                                        : *check_->status != 0 ? "the health check failed with " +
                                                                     describe_exit(*check_->status)
                                                               : "";
            if (std::exchange(reported_, problem) != problem)
                line_.send_message(report_with(GuardReport::Kind::health, problem));
            check_.reset();
            check_due_ = check_started_at_ + plan_.health_interval;
        }
        if (check_ || now < check_due_) return;
        start(check_, plan_.health_check, {});
        check_started_at_ = now;
        check_due_ = now + std::max(plan_.health_interval, shortest_check_timeout);
    }

    /// Runs one hook at a time. Of the orders that arrive meanwhile, only the latest is executed.
    void follow_hook() {
        if (hook_ && hook_due_ != never && (hook_->status || boot_time() >= hook_due_)) {
            hook_due_ = never;
            if (hook_->status != 0) {
                line_.send_message(
                    report_with(GuardReport::Kind::trouble,
                                hook_problem(hook_option_, hook_->status, plan_.hook_timeout)));
                hook_.reset();
            }
        }
        if (!order_ || hook_due_ != never) return;
        const MonitorOrder order = *std::exchange(order_, std::nullopt);
        const bool restored = order.redundancy == standby::Redundancy::good;
        const std::string& command =
            restored ? plan_.on_redundancy_restored : plan_.on_redundancy_lost;
        if (command.empty()) return;
        start_hook(restored ? "--on-redundancy-restored" : "--on-redundancy-lost", command,
                   {{"QUORATE_REDUNDANCY", std::string(to_string(order.redundancy))},
                    {"QUORATE_PROBLEM", order.problem.data()}});
    }

    void start_hook(const char* option, const std::string& command, Job::Variables variables) {
        start(hook_, command, std::move(variables));
        hook_option_ = option;
        hook_due_ = boot_time() + plan_.hook_timeout;
    }

    void start(std::optional<Job>& job, const std::string& command, Job::Variables variables) {
        variables.merge(member_variables(plan_));
        job.emplace(Job::Hook{command}, variables, plan_.inheritance, nullptr);
    }

    void wait() {
        std::array<pollfd, 2> all{{{line_.descriptor(), POLLIN, 0}, {children_.get(), POLLIN, 0}}};
        const timespec timeout = to_timespec(std::clamp<Duration>(
            std::min(check_due_, hook_due_) - boot_time(), {}, std::chrono::hours(1)));
        ppoll(all.data(), all.size(), &timeout, nullptr);
        while (const auto order = line_.receive<MonitorOrder>()) order_ = order;
        read_signal(children_.get());
        int status = 0;
        for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
            for (std::optional<Job>* job : {&check_, &hook_}) {
                if (*job && (*job)->pid() == ended) (*job)->status = status;
            }
        }
    }

    static constexpr Duration never = Duration::max();

    GuardChannel line_;
    const ProgramPlan& plan_;
    Descriptor children_{or_throw(take_over_signals({SIGCHLD}), "cannot create a signalfd")};

    std::optional<Job> check_;
    Duration check_started_at_{};
    /// When the running check times out, or else when the next one starts
    Duration check_due_ = plan_.health_check.empty() ? never : Duration::zero();
    std::optional<std::string> reported_;

    std::optional<MonitorOrder> order_;
    /// Kept after a success, so that a process that the hook left in the background can finish
    std::optional<Job> hook_;
    const char* hook_option_ = "";
    Duration hook_due_ = never;  ///< when the running hook times out
};

}  // namespace

bool needs_monitor(const ProgramPlan& plan) {
    return !plan.health_check.empty() || !plan.on_redundancy_lost.empty() ||
           !plan.on_redundancy_restored.empty();
}

void run_monitor(GuardChannel line, ProgramPlan plan) {
    // Keep the listening sockets from systemd's socket activation away from the health check and
    // the hooks. These commands could otherwise accept connections meant for the supervised
    // program.
    if (std::exchange(plan.inheritance.socket_activated, false)) withhold_activated_sockets();
    if (!plan.silent_peer.empty()) return run_fence(std::move(line), plan);
    Monitor(std::move(line), plan).run();
}

}  // namespace quorate::apps
