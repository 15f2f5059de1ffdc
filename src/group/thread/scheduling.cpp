#include "group/thread/scheduling.h"

#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <atomic>
#include <cerrno>
#include <system_error>

#include "group/thread/scheduling_probe.h"
#include "io/thread.h"
#include "support/real_time_remedy.h"

namespace quorate::group {

namespace {

/// As the kernel keeps it, without the zero (TASK_COMM_LEN).
constexpr std::size_t longest_name = 15;

Error refused(const std::string& what, int error, const std::string& grant) {
    return {ErrorCode::not_permitted,
            what + ": " + std::generic_category().message(error) + "; " + grant};
}

bool may_call(long system_call, SeccompProbe probe) {
    return probe == SeccompProbe::skip || !is_fatal_system_call(system_call);
}

Result<> set_policy(const ThreadOptions& options, const std::string& thread, SeccompProbe probe) {
    if (options.policy == Scheduling::inherited) return Done{};
    const int policy = options.policy == Scheduling::fifo ? SCHED_FIFO
                       : options.policy == Scheduling::rr ? SCHED_RR
                                                          : SCHED_OTHER;
    sched_param parameters{};
    parameters.sched_priority = options.priority;
    const bool is_allowed = may_call(SYS_sched_setscheduler, probe);
    const int error =
        is_allowed ? pthread_setschedparam(pthread_self(), policy, &parameters) : EPERM;
    if (error == 0) return Done{};
    return refused(
        "cannot set ThreadOptions::policy " + std::string(to_string(options.policy)) +
            " with ThreadOptions::priority " + std::to_string(options.priority) + " for the " +
            thread + " thread",
        error,
        (is_allowed && policy != SCHED_OTHER ? support::real_time_remedy(options.priority) + "; "
                                             : "") +
            "if the process has a seccomp filter (SystemCallFilter=), the filter must allow "
            "sched_setscheduler");
}

Result<> set_processors(const ThreadOptions& options, const std::string& thread,
                        SeccompProbe probe) {
    if (options.cpus.empty()) return Done{};
    cpu_set_t wanted;
    CPU_ZERO(&wanted);
    std::string list;
    for (const int cpu : options.cpus) {
        CPU_SET(static_cast<std::size_t>(cpu), &wanted);
        list += (list.empty() ? "" : ",") + std::to_string(cpu);
    }
    const int error = may_call(SYS_sched_setaffinity, probe)
                          ? pthread_setaffinity_np(pthread_self(), sizeof wanted, &wanted)
                          : EPERM;
    if (error != 0 && error != EINVAL) {
        return refused("cannot set ThreadOptions::cpus " + list + " for the " + thread + " thread",
                       error,
                       "if the process has a seccomp filter (SystemCallFilter=), the filter must "
                       "allow sched_setaffinity");
    }
    // The kernel leaves processors out that it has not, or that the cpuset forbids, as long as one
    // remains: that would be a silent fallback.
    cpu_set_t got;
    CPU_ZERO(&got);
    if (error == 0 && pthread_getaffinity_np(pthread_self(), sizeof got, &got) == 0 &&
        CPU_EQUAL(&wanted, &got)) {
        return Done{};
    }
    return Error{ErrorCode::not_permitted,
                 "cannot set ThreadOptions::cpus " + list + " for the " + thread +
                     " thread: some of these CPUs are not available to this process; choose "
                     "from those that `taskset -cp PID` lists, or widen the process's cpuset"};
}

}  // namespace

Result<> schedule_this_thread(const ThreadOptions& options, const std::string& thread,
                              SeccompProbe probe) {
    if (auto placed = set_processors(options, thread, probe); !placed) return placed;
    return set_policy(options, thread, probe);
}

Result<> try_thread(const ThreadOptions& options, const std::string& thread) {
    Result<> outcome = Done{};
    try {
        io::Thread(io::Stack::small, [&] {
            outcome = schedule_this_thread(options, thread);
        }).join();
    } catch (const std::system_error& error) {
        return io::no_threads("the " + thread + " thread", error.code().message());
    }
    return outcome;
}

Result<> try_scheduling(const ThreadOptions& options, const std::string& thread) {
    return options == ThreadOptions{} ? Result<>(Done{}) : try_thread(options, thread);
}

Result<> lock_memory() {
    // A second call would also lock the rest of the stacks that are partly locked.
    static std::atomic<bool> has_locked{false};
    if ((has_locked && io::locks_new_memory()) || mlockall(MCL_CURRENT | MCL_FUTURE) == 0) {
        has_locked = true;
        return Done{};
    }
    return refused("cannot lock memory (RealTime::lock_memory)", errno,
                   "grant the process CAP_IPC_LOCK, or lift its limit RLIMIT_MEMLOCK (ulimit -l "
                   "unlimited, LimitMEMLOCK=infinity)");
}

void name_this_thread(const std::string& name) {
    pthread_setname_np(pthread_self(), name.substr(0, longest_name).c_str());
}

}  // namespace quorate::group
