#include "apps/run/inheritance.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <string>

namespace quorate::apps {

namespace {

constexpr std::array changed_limits{RLIMIT_NOFILE, RLIMIT_RTPRIO, RLIMIT_NICE};
constexpr int last_signal = 64;
constexpr std::uint64_t reset_on_fork_flag = 1;  ///< SCHED_FLAG_RESET_ON_FORK

/// The argument of sched_setattr(2), which older versions of glibc do not declare.
struct SchedulingAttributes {
    std::uint32_t size = sizeof(SchedulingAttributes);
    std::uint32_t policy = 0;
    std::uint64_t flags = 0;
    std::int32_t nice = 0;
    std::uint32_t priority = 0;
    std::array<std::uint64_t, 3> reservation{};
};

/// The kernel's struct sigaction, which begins with the handler. The raw system call is needed
/// because glibc's sigaction() hides glibc's two internal signals, which posix_spawn() leaves
/// ignored.
struct KernelSignalAction {
    void (*handler)(int) = SIG_DFL;
    std::array<unsigned long, 6> rest{};
};

int real_time_priority() {
    sched_param current{};
    sched_getparam(0, &current);
    return current.sched_priority;
}

}  // namespace

Inheritance Inheritance::capture() {
    Inheritance all;
    SchedulingAttributes scheduling;
    syscall(SYS_sched_getattr, 0, &scheduling, sizeof scheduling, 0);
    all.policy = scheduling.policy;
    all.scheduling_flags = scheduling.flags;
    all.priority = static_cast<int>(scheduling.priority);
    if (all.policy == SCHED_DEADLINE) all.reservation = scheduling.reservation;
    all.nice = getpriority(PRIO_PROCESS, 0);
    all.timer_slack = static_cast<unsigned long>(syscall(SYS_prctl, PR_GET_TIMERSLACK, 0, 0, 0, 0));

    sigset_t blocked;
    sigprocmask(SIG_BLOCK, nullptr, &blocked);
    for (int number = 1; number <= last_signal; ++number) {
        KernelSignalAction action;
        syscall(SYS_rt_sigaction, number, nullptr, &action, last_signal / 8);
        if (action.handler == SIG_IGN) all.ignored_signals |= signal_bit(number);
        if (sigismember(&blocked, number) == 1) all.blocked_signals |= signal_bit(number);
    }

    for (std::size_t i = 0; i < changed_limits.size(); ++i) {
        rlimit limit{};
        getrlimit(changed_limits[i], &limit);
        all.soft_limits[i] = limit.rlim_cur;
    }
    const char* listener = std::getenv("LISTEN_PID");
    all.socket_activated = listener != nullptr && listener == std::to_string(getpid());
    return all;
}

void Inheritance::restore() const {
    // Call setpriority() and sched_setattr() only if they are needed, because a seccomp filter may
    // kill the process for them. A filter has to allow sched_setscheduler(), which every member
    // uses.
    if (getpriority(PRIO_PROCESS, 0) != nice) setpriority(PRIO_PROCESS, 0, nice);
    const SchedulingAttributes deadline{
        .policy = policy, .flags = scheduling_flags, .nice = nice, .reservation = reservation};
    const sched_param parameters{priority};
    const int flag = (scheduling_flags & reset_on_fork_flag) != 0 ? SCHED_RESET_ON_FORK : 0;
    const long result = policy == SCHED_DEADLINE
                            ? syscall(SYS_sched_setattr, 0, &deadline, 0)
                            : sched_setscheduler(0, static_cast<int>(policy) | flag, &parameters);
    if (result != 0 && real_time_priority() > priority) {
        // The call above failed, but a child must never keep the guard's real-time priority. Retry
        // without the scheduling flags, and with SCHED_OTHER if the saved policy has no real-time
        // priority.
        sched_setscheduler(0, priority > 0 ? static_cast<int>(policy) : SCHED_OTHER, &parameters);
    }
    // Restore the timer slack after the policy, because changing the policy resets the slack.
    prctl(PR_SET_TIMERSLACK, static_cast<unsigned long>(timer_slack), 0, 0, 0);

    // Restore the limits after the scheduling, because the calls above may need the raised limits.
    for (std::size_t i = 0; i < changed_limits.size(); ++i) {
        rlimit limit{};
        getrlimit(changed_limits[i], &limit);
        limit.rlim_cur = static_cast<rlim_t>(soft_limits[i]);
        setrlimit(changed_limits[i], &limit);
    }

    sigset_t blocked;
    sigemptyset(&blocked);
    for (int number = 1; number <= last_signal; ++number) {
        const std::uint64_t bit = number == SIGTERM ? 0 : signal_bit(number);
        const KernelSignalAction action{(ignored_signals & bit) != 0 ? SIG_IGN : SIG_DFL};
        syscall(SYS_rt_sigaction, number, &action, nullptr, last_signal / 8);
        if ((blocked_signals & bit) != 0) sigaddset(&blocked, number);
    }
    sigprocmask(SIG_SETMASK, &blocked, nullptr);
}

bool raise_priority_to(int priority) {
    if (real_time_priority() >= priority) return true;
    const sched_param wanted{priority};
    // Keep SCHED_RESET_ON_FORK if it is set, because an unprivileged thread may not clear it.
    const int flag = sched_getscheduler(0) & SCHED_RESET_ON_FORK;
    return sched_setscheduler(0, SCHED_FIFO | flag, &wanted) == 0;
}

int take_highest_priority() {
    // Raise the soft limits to the hard limits. Otherwise the supervised program could raise its
    // own soft limits and get a higher priority than the guard.
    for (const auto resource : {RLIMIT_RTPRIO, RLIMIT_NICE}) {
        rlimit limit{};
        getrlimit(resource, &limit);
        limit.rlim_cur = limit.rlim_max;
        setrlimit(resource, &limit);
    }
    for (int priority = top_priority; priority > 0; --priority) {
        if (raise_priority_to(priority)) return priority;
    }
    rlimit limit{};
    getrlimit(RLIMIT_NICE, &limit);
    // RLIMIT_NICE permits nice values down to 20 minus the limit.
    int nice =
        geteuid() == 0 || limit.rlim_cur >= 40 ? PRIO_MIN : 20 - static_cast<int>(limit.rlim_cur);
    while (nice < getpriority(PRIO_PROCESS, 0) && setpriority(PRIO_PROCESS, 0, nice) != 0) ++nice;
    return 0;
}

}  // namespace quorate::apps
