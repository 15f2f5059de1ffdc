#include "group/thread/scheduling_probe.h"

#include <pthread.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <cstdint>
#include <system_error>
#include <vector>

/// An alias for glibc's clone() that bypasses ThreadSanitizer. The sanitizer intercepts clone() and
/// treats it as fork(), which corrupts its state if parent and child share memory.
extern "C" int clone_without_interception(int (*)(void*), void*, int, void*,
                                          ...) __asm__("__clone");

namespace quorate::group {

namespace {

struct ProbedCall {
    long number;
    bool limits_core_dump = true;
    volatile bool reached = false;
};

/// Runs in the probe process, which shares the memory of the suspended caller. It may therefore
/// only make system calls.
__attribute__((no_sanitize("address", "thread"))) int make_probed_call(void* argument) {
    ProbedCall& call = *static_cast<ProbedCall*>(argument);
    // Prevent a core dump. An RLIMIT_CORE of one byte, unlike zero, also stops a dump to a pipe.
    static constexpr std::uint64_t no_core[2] = {1, 1};
    if (call.limits_core_dump) syscall(SYS_prlimit64, 0, RLIMIT_CORE, no_core, nullptr);
    call.reached = true;
    syscall(call.number, 0L, 0L, 0L);
    return 0;
}

/// Sets the calling thread's current scheduling policy again, falling back to SCHED_OTHER. Returns
/// 0, or the error number of the last attempt.
int reapply_scheduling() {
    // glibc caches each thread's policy, and new threads inherit the cached value. Under
    // SCHED_RESET_ON_FORK, that value can be a real-time policy that the kernel did not give this
    // thread. libzmq's thread would then request that policy, which fails if the process has
    // dropped root. pthread_setschedparam() replaces the cached policy with the kernel's.
    sched_param parameters{};
    const int policy = sched_getscheduler(0);
    if (policy >= 0 && sched_getparam(0, &parameters) == 0 &&
        pthread_setschedparam(pthread_self(), policy, &parameters) == 0) {
        return 0;
    }
    parameters = {};
    return pthread_setschedparam(pthread_self(), SCHED_OTHER, &parameters);
}

/// Runs the probe process and returns true if a seccomp filter killed it. Returns false if the
/// process survived or could not be started.
bool probe_is_killed(ProbedCall& call) {
    std::vector<std::max_align_t> stack(4096);
    // Block all signals. With SIGSYS blocked, a seccomp filter that traps kills the child instead
    // of running the application's signal handler.
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    // Use the flags of vfork(): sharing the memory keeps locked pages writable, whereas fork()
    // would make them copy-on-write, and Valgrind aborts on other flag combinations. No exit signal
    // is set, so the application gets no SIGCHLD, and its wait() does not see the child.
    const pid_t child = clone_without_interception(make_probed_call, stack.data() + stack.size(),
                                                   CLONE_VM | CLONE_VFORK, &call);
    int status = 0;
    const bool ended = child > 0 && waitpid(child, &status, __WALL) == child;
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return ended && WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS;
}

}  // namespace

// An unprivileged process cannot read its seccomp filter, so a child process tries the call.
bool is_fatal_system_call(long number) {
    if (prctl(PR_GET_SECCOMP) <= 0) return false;
    ProbedCall call{number};
    if (!probe_is_killed(call)) return false;
    if (call.reached) return true;
    // The filter killed the probe at prlimit(2), so retry without that call
    call.limits_core_dump = false;
    return probe_is_killed(call);
}

Result<> make_scheduling_reapplicable(const std::string& user) {
    std::string reason = "a seccomp filter kills this process if it makes the call";
    if (!is_fatal_system_call(SYS_sched_setscheduler)) {
        const int error = reapply_scheduling();
        if (error == 0) return Done{};
        reason = std::generic_category().message(error);
    }
    return Error{ErrorCode::not_permitted,
                 "cannot join " + user +
                     ": libzmq needs the system call sched_setscheduler, which is denied (" +
                     reason +
                     "); allow it in the seccomp filter (systemd: add "
                     "SystemCallFilter=sched_setscheduler on a separate line)"};
}

}  // namespace quorate::group
