#include "apps/run/children.h"

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <cstdlib>
#include <system_error>

#include "apps/common/subcommand.h"
#include "apps/run/guard.h"
#include "apps/run/monitor.h"
#include "apps/run/processes.h"

namespace quorate::apps {

namespace {

/// Returns the process name. It omits "quorate", so that `pkill -9 quorate` spares the guard.
const char* name_of(Child child) {
    return child == Child::guard ? "lease-guard" : "lease-monitor";
}

}  // namespace

StartedChild start_child(Child child, const ProgramPlan& plan, bool quiet) {
    const bool is_guard = child == Child::guard;
    std::array<int, 2> ends{};
    or_throw(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()),
             "cannot create a socket pair for a child process");
    GuardChannel line{Descriptor(ends[0])};
    const Descriptor theirs(ends[1]);
    or_throw(line.send_plan(plan) ? 0 : -1,
             "cannot send the program's arguments to a child process");
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    // Duplicating the socket onto itself clears FD_CLOEXEC, so the child inherits it.
    posix_spawn_file_actions_adddup2(&actions, theirs.get(), theirs.get());
    if (quiet) posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    std::array<std::string, 4> words{name_of(child), "run",
                                     is_guard ? guard_option : monitor_option,
                                     std::to_string(theirs.get())};
    std::array<char*, 5> argv{words[0].data(), words[1].data(), words[2].data(), words[3].data()};
    pid_t pid = 0;
    const int error = posix_spawn(&pid, "/proc/self/exe", &actions, nullptr, argv.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0)
        throw std::system_error(error, std::generic_category(),
                                std::string("cannot start the process ") + name_of(child));
    return {pid, std::move(line)};
}

void clean_up(ProgramPlan plan) {
    plan.command.clear();
    plan.warm = false;
    StartedChild guard = start_child(Child::guard, plan, false);
    guard.line.send_message(GuardOrder{GuardOrder::Kind::exit});
    while (guard.line.is_open()) {
        pollfd line{guard.line.descriptor(), POLLIN, 0};
        poll(&line, 1, -1);
        const auto report = guard.line.receive<GuardReport>();
        if (report && report->kind == GuardReport::Kind::trouble)
            complain("run", report->message.data());
    }
    waitpid(guard.pid, nullptr, 0);
}

int child_main(Child child, GuardChannel line) {
    std::optional<ProgramPlan> plan = line.receive_plan();
    if (!plan) return exit_usage;
    fcntl(line.descriptor(), F_SETFD, FD_CLOEXEC);
    prctl(PR_SET_NAME, name_of(child));
    setsid();  // detach from the terminal, so that signals such as Ctrl-Z do not arrive
    // The program must not inherit the member's values of these variables. The guard sets its own
    // values where they apply.
    for (const char* name :
         {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "FDSTORE", "QUORATE_FD",
          "QUORATE_EPOCH", "QUORATE_TERM", "QUORATE_REDUNDANCY", "QUORATE_PROBLEM"}) {
        unsetenv(name);
    }
    child == Child::guard ? run_guard(std::move(line), std::move(*plan))
                          : run_monitor(std::move(line), std::move(*plan));
    // Drop the real-time priority before exiting: LeakSanitizer busy-waits at exit for a helper
    // thread, which it could otherwise starve.
    const sched_param ordinary{};
    sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &ordinary);
    return exit_ok;
}

}  // namespace quorate::apps
