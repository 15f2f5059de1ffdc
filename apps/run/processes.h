// Processes that must not outlive their time: starting them, and ending them with all that they
// have started. What the machine refuses throws std::system_error.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/run/guard_line.h"
#include "apps/run/kill_timer.h"

namespace quorate::apps {

/// The result of a system call, unless it has failed.
int or_throw(int result, const char* what);

struct PipeEnds {
    PipeEnds();
    Descriptor read;
    Descriptor write;
};

/// A child in a process group of its own. The kernel kills that group when the Job is destroyed, or
/// when this process dies in any way. For a process with one thread.
class Job {
public:
    using Variables = std::map<std::string, std::string>;
    /// `variables`: added to its environment. `lines`: a descriptor that it gets as QUORATE_FD. A
    /// command that can't be run ends with status 127. `timer` is aimed at the new group.
    Job(std::vector<std::string> command, const Variables& variables,
        const Inheritance& inheritance, KillTimer& timer, int lines = -1);

    pid_t pid() const { return pid_; }
    /// To the whole group. False: nobody is left in it.
    bool signal(int number) const;

    /// How its first process has ended, as waitpid(2) tells it; whoever reaps that sets it.
    std::optional<int> status;

private:
    PipeEnds tether_;
    pid_t pid_;
};

/// Has the kernel kill this process at a deadline, and so its Jobs. It works while the process is
/// stopped, too.
class Fuse {
public:
    Fuse();
    ~Fuse();
    Fuse(const Fuse&) = delete;
    Fuse& operator=(const Fuse&) = delete;

    /// `deadline`: boot_time().
    void set(Duration deadline);

private:
    timer_t timer_{};
};

/// All that this process starts from now on, and what those start. An orphan among them becomes a
/// child of this process, so none gets out of sight.
class Descendants {
public:
    Descendants();
    /// Sends SIGKILL to all. False: there is none, not even one that is still to be reaped.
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
    Duration started_by{};  ///< boot_time(), rounded up to the kernel's clock tick
};
/// Returns nothing if the process is gone.
std::optional<ProcessStatus> status_of(pid_t process);
std::vector<pid_t> children_of(pid_t parent);
/// Returns false if /proc shows another PID namespace. The two functions above then find nothing.
bool has_own_proc();

/// Whether execvp(3) would find it.
bool is_runnable(const std::string& program);

}  // namespace quorate::apps
