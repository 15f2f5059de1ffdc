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
#include <vector>

/// glibc's clone() under its other name. The thread sanitizer intercepts clone() and treats the
/// child as one of fork(), which corrupts its state if the two share memory.
extern "C" int clone_without_interception(int (*)(void*), void*, int, void*,
                                          ...) __asm__("__clone");

namespace quorate::group {

namespace {

/// Runs in the probe process, on the memory of the suspended caller: system calls only.
__attribute__((no_sanitize("address", "thread"))) int make_probed_call(void* number) {
    // A limit of one byte also stops a core dump to a pipe, which a limit of zero does not.
    static constexpr std::uint64_t no_core[2] = {1, 1};
    syscall(SYS_prlimit64, 0, RLIMIT_CORE, no_core, nullptr);
    syscall(*static_cast<long*>(number), 0L, 0L, 0L);
    return 0;
}

}  // namespace

// An unprivileged process cannot read its filter, so a child process makes the call.
std::optional<bool> survives_system_call(long number) {
    if (prctl(PR_GET_SECCOMP) <= 0) return true;
    std::vector<std::max_align_t> stack(4096);
    // With SIGSYS blocked, a filter that traps kills the child and does not run the host's handler.
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    // Shared memory and descriptors: locked pages stay writable, and no descriptor is duplicated.
    // Without an exit signal the host gets no SIGCHLD, and its wait() does not see the child.
    const pid_t child = clone_without_interception(make_probed_call, stack.data() + stack.size(),
                                                   CLONE_VM | CLONE_FILES | CLONE_VFORK, &number);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    int status = 0;
    if (child < 0 || waitpid(child, &status, __WALL) != child) return std::nullopt;
    return WIFEXITED(status);
}

bool make_scheduling_reapplicable() {
    if (!survives_system_call(SYS_sched_setscheduler).value_or(false)) return false;
    int policy = SCHED_OTHER;
    sched_param parameters{};
    if (pthread_getschedparam(pthread_self(), &policy, &parameters) == 0 &&
        pthread_setschedparam(pthread_self(), policy, &parameters) == 0) {
        return true;
    }
    // glibc reports the policy that it has cached. After SCHED_RESET_ON_FORK that is a real-time
    // policy which this thread does not have, and cannot get without privileges. This call replaces
    // the cached policy, which new threads inherit.
    parameters = {};
    return pthread_setschedparam(pthread_self(), SCHED_OTHER, &parameters) == 0;
}

}  // namespace quorate::group
