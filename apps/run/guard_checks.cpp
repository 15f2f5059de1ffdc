#include "apps/run/guard_checks.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "apps/run/connection_tracker.h"
#include "support/real_time_remedy.h"

namespace quorate::apps {

namespace {

/// Returns the real-time priority that a guard would get, or 0 if it would get none. The probe runs
/// in a child process, because a seccomp filter may kill a process that tries to raise its
/// priority.
int probe_guard_priority() {
    std::signal(SIGCHLD, SIG_DFL);  // an ignored SIGCHLD would discard the exit status
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_DUMPABLE, 0);
        _exit(take_highest_priority());
    }
    int status = 0;
    const bool exited = child > 0 && waitpid(child, &status, 0) == child && WIFEXITED(status);
    return exited ? WEXITSTATUS(status) : 0;
}

Finding examine_tcp_reset() {
    if (ConnectionTracker::is_permitted()) {
        return {"tcp_reset", Verdict::ok,
                "quorate run can reset its program's TCP connections, also after a crash", "", ""};
    }
    if (Connections::are_reachable()) {
        return {
            "tcp_reset", Verdict::ok,
            "quorate run can reset the open TCP connections of an unprivileged program; resetting "
            "them after the program has crashed or closed them needs CAP_NET_ADMIN (SOCK_DESTROY)",
            "", ""};
    }
    return {"tcp_reset", Verdict::warning,
            "quorate run cannot reset its program's TCP connections: neither pidfd_getfd nor "
            "SOCK_DESTROY is permitted",
            "After a partition, data that the stopped program had sent can still be delivered "
            "while another member's program is active.",
            "Grant CAP_NET_ADMIN, or set SO_LINGER {1, 0} on the program's sockets."};
}

}  // namespace

Finding examine_deadline(int guard_priority, int program_priority, const KillTimer& timer) {
    const std::string guard =
        "the guard process of quorate run gets " +
        (guard_priority > 0 ? "real-time priority " + std::to_string(guard_priority)
                            : "no real-time priority");
    if (timer.works() && !KillTimer::can_be_starved()) {
        return {
            "guard", Verdict::ok,
            guard + ", and a kernel timer enforces the lease even if the program starves the guard",
            "", ""};
    }
    const std::string what =
        guard +
        (timer.works()
             ? ", and on this kernel a real-time program can delay the guard's backup kill timer"
             : ", and its backup kill timer does not work (the timer needs "
               "Linux 5 or later, and TCP on 127.0.0.1)");
    const bool is_top = guard_priority == top_priority;
    if (is_top && program_priority < top_priority) {
        return {"guard", Verdict::ok, what + ": keep the program below priority 99", "", ""};
    }
    return {"guard", Verdict::warning, what,
            "A program that busy-polls at the guard's priority or above can outlive its lease.",
            is_top ? "Run the program below priority 99."
                   : "Give the guard a priority above the program's: " +
                         support::real_time_remedy(std::max(guard_priority, program_priority) + 1) +
                         '.'};
}

std::vector<Finding> examine_guard() {
    return {examine_deadline(probe_guard_priority(), Inheritance::capture().priority, KillTimer()),
            examine_tcp_reset()};
}

}  // namespace quorate::apps
