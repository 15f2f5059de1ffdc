// Starts child processes and kills them together with their descendants. A failure to create a
// process, pipe or timer throws std::system_error.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/run/guard_channel.h"
#include "apps/run/kill_timer.h"

namespace quorate::apps {

/// Returns `result`, the return value of a system call. If it is negative, throws std::system_error
/// with errno and the message `what`.
int or_throw(int result, const char* what);

struct PipeEnds {
    PipeEnds();
    Descriptor read;
    Descriptor write;
};

/// A child process in its own process group. The kernel kills that group when the Job is destroyed
/// or this process dies for any reason. Only a single-threaded process may create a Job.
class Job {
public:
    using Variables = std::map<std::string, std::string>;
    /// Starts `command` with `variables` added to its environment, and makes `timer`, unless it is
    /// null, target the new process group. `lines` is a descriptor for the child to inherit, or -1
    /// for none. The child finds its number in the variable QUORATE_FD. If the command cannot be
    /// executed, the child exits with status 127.
    Job(std::vector<std::string> command, const Variables& variables,
        const Inheritance& inheritance, KillTimer* timer, int lines = -1);

    /// The shell command of a hook or a health check.
    struct Hook {
        std::string command;
    };
    /// Starts `hook` with /bin/sh. Its standard input is /dev/null, so that it cannot consume the
    /// program's input.
    Job(const Hook& hook, const Variables& variables, const Inheritance& inheritance,
        KillTimer* timer);

    pid_t pid() const { return pid_; }
    /// Sends a signal to the whole process group. Returns false if the group has no process left
    /// that can be signalled.
    bool signal(int number) const;

    /// The child's waitpid(2) status, or std::nullopt while it runs. Set by the code that reaps it.
    std::optional<int> status;

private:
    /// Forks, and returns in both processes. `pid_` is 0 in the child.
    Job(const Variables& variables, KillTimer* timer);

    PipeEnds tether_;
    pid_t pid_;
};

/// Returns the environment variables that the program and all commands get.
Job::Variables member_variables(const ProgramPlan& plan);
/// Returns a waitpid(2) status as text, such as "exit status 3" or "signal 9 (Killed)".
std::string describe_exit(int status);
/// Returns the message for a hook that has failed with `status`, or has timed out if that is unset.
std::string hook_problem(const std::string& option, std::optional<int> status, Duration timeout);

/// A kernel timer that sends SIGKILL to this process at a deadline, which also kills its Jobs. It
/// fires even while the process is stopped.
class SelfKillTimer {
public:
    SelfKillTimer();
    ~SelfKillTimer();
    SelfKillTimer(const SelfKillTimer&) = delete;
    SelfKillTimer& operator=(const SelfKillTimer&) = delete;

    /// Sets the deadline, a boot_time() value.
    void set(Duration deadline);

private:
    timer_t timer_{};
};

/// All processes that this process starts after construction, and their descendants. This process
/// becomes a subreaper, so it adopts their orphans and can still find them.
class Descendants {
public:
    Descendants();
    /// Sends SIGKILL to every descendant that it finds. Returns false if it finds none, not even a
    /// zombie. One call can miss a descendant, so repeat it until it returns false.
    bool kill_all() const;

    /// Returns true if orphans of unrelated processes can become children of this process: it is
    /// PID 1, or had children before exec(2).
    bool adopts_unrelated() const { return getpid() == 1 || !unrelated_.empty(); }
    /// Replaces the list of children that kill_all() spares.
    void set_unrelated(std::vector<pid_t> children) { unrelated_ = std::move(children); }

private:
    std::vector<pid_t> unrelated_;
};

struct ProcessStatus {
    std::string name;
    pid_t parent = 0;
    /// When the process started: a boot_time() value, rounded up to the kernel's clock tick
    Duration started_by{};
};
/// Returns the process's status from /proc, or std::nullopt if the process does not exist or
/// has_own_proc() is false.
std::optional<ProcessStatus> status_of(pid_t process);
std::vector<pid_t> children_of(pid_t parent);
/// Returns false if /proc is not mounted or belongs to another PID namespace. status_of() and
/// children_of() then find no processes.
bool has_own_proc();

/// Returns true if execvp(3) would find an executable file for `program`.
bool is_runnable(const std::string& program);

}  // namespace quorate::apps
