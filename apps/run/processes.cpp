#include "apps/run/processes.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>

#include "apps/common/subcommand.h"
#include "support/milliseconds.h"

namespace quorate::apps {

namespace {

constexpr int exit_cannot_run = 127;  // the status that a shell uses for "command not found"

/// Duplicates `descriptor` to the lowest number that the program does not already inherit, and
/// returns that number. It has to be low because sh(1) cannot redirect descriptors above 9.
int pass_on(int descriptor) {
    int number = STDERR_FILENO + 1;
    while (fcntl(number, F_GETFD) == 0) ++number;
    dup2(descriptor, number);
    fcntl(number, F_SETFD, 0);
    return number;
}

[[noreturn]] void execute_job(std::vector<std::string> command, const Inheritance& inheritance) {
    if (inheritance.socket_activated) {
        // sd_listen_fds(3) accepts inherited sockets only if LISTEN_PID is the caller's own pid.
        setenv("LISTEN_PID", std::to_string(getpid()).c_str(), 1);
        unsetenv("LISTEN_PIDFDID");
    }
    if (inheritance.hides_state_directory) unsetenv("STATE_DIRECTORY");
    inheritance.restore();
    std::vector<char*> words(command.size() + 1);
    std::transform(command.begin(), command.end(), words.begin(),
                   [](std::string& word) { return word.data(); });
    execvp(command.front().c_str(), words.data());
    complain("run",
             "cannot run " + command.front() + ": " + std::generic_category().message(errno));
    _exit(exit_cannot_run);
}

/// Returns the entries of a directory in /proc. Ignores errors, because processes can exit during
/// the listing.
std::vector<std::filesystem::path> entries_of(const std::string& folder) {
    std::vector<std::filesystem::path> entries;
    std::error_code gone;
    for (std::filesystem::directory_iterator at(folder, gone), end; at != end; at.increment(gone)) {
        entries.push_back(at->path());
    }
    return entries;
}

/// Returns the children of `parent` by scanning all of /proc. This is the slow fallback for kernels
/// without CONFIG_PROC_CHILDREN.
std::vector<pid_t> search_children(pid_t parent) {
    std::vector<pid_t> children;
    for (const auto& process : entries_of("/proc")) {
        const pid_t pid = std::atoi(process.filename().c_str());
        const std::optional<ProcessStatus> status = status_of(pid);
        if (status && status->parent == parent) children.push_back(pid);
    }
    return children;
}

}  // namespace

bool has_own_proc() {
    static const bool is_own = [] {
        std::error_code missing;
        return std::filesystem::read_symlink("/proc/self", missing) == std::to_string(getpid());
    }();
    return is_own;
}

std::optional<ProcessStatus> status_of(pid_t process) {
    if (!has_own_proc()) return std::nullopt;
    std::string stat;  // "PID (NAME) STATE PARENT …"; NAME may contain any character
    std::getline(std::ifstream("/proc/" + std::to_string(process) + "/stat"), stat, '\0');
    const std::size_t name_end = stat.rfind(')');
    if (name_end == std::string::npos) return std::nullopt;
    const std::size_t name_begin = stat.find('(') + 1;
    ProcessStatus status{stat.substr(name_begin, name_end - name_begin)};
    std::istringstream fields(stat.substr(name_end + 1));
    std::string skipped;
    fields >> skipped >> status.parent;
    for (int field = 5; field < 22; ++field) fields >> skipped;  // up to starttime, see proc(5)
    std::int64_t ticks = 0;
    fields >> ticks;
    status.started_by = Duration(std::chrono::seconds(1)) / sysconf(_SC_CLK_TCK) * (ticks + 1);
    return status;
}

std::vector<pid_t> children_of(pid_t parent) {
    if (!has_own_proc()) return {};
    static const bool are_listed = access("/proc/thread-self/children", R_OK) == 0;
    if (!are_listed) return search_children(parent);
    std::vector<pid_t> children;
    for (const auto& thread : entries_of("/proc/" + std::to_string(parent) + "/task")) {
        std::ifstream list(thread / "children");
        for (pid_t child = 0; list >> child;) children.push_back(child);
    }
    return children;
}

int or_throw(int result, const char* what) {
    if (result < 0) throw std::system_error(errno, std::generic_category(), what);
    return result;
}

PipeEnds::PipeEnds() {
    std::array<int, 2> ends{};
    or_throw(pipe2(ends.data(), O_CLOEXEC), "cannot create a pipe");
    read = Descriptor(ends[0]);
    write = Descriptor(ends[1]);
}

Job::Job(const Variables& variables, KillTimer* timer)
    : pid_(or_throw(fork(), "cannot start a process")) {
    setpgid(pid_, 0);  // called in both parent and child, because either may run first
    if (timer != nullptr) timer->set_target(pid_ != 0 ? pid_ : getpid());
    if (pid_ != 0) return;
    // Make the parent's death kill the child's process group. With O_ASYNC, closing one end of a
    // pipe signals the owner of the other end. After exec(2) only the parent holds the `tether_`
    // pipe, so its death closes the pipe and sends SIGKILL to the group.
    for (const int end : {tether_.read.get(), tether_.write.get()}) {
        fcntl(end, F_SETOWN, -getpid());
        fcntl(end, F_SETSIG, SIGKILL);
        fcntl(end, F_SETFL, O_ASYNC);
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);  // kills the child even if it leaves its process group
    for (const auto& [name, value] : variables) setenv(name.c_str(), value.c_str(), 1);
}

Job::Job(std::vector<std::string> command, const Variables& variables,
         const Inheritance& inheritance, KillTimer* timer, int lines)
    : Job(variables, timer) {
    if (pid_ != 0) return;
    if (lines >= 0) setenv("QUORATE_FD", std::to_string(pass_on(lines)).c_str(), 1);
    execute_job(std::move(command), inheritance);
}

Job::Job(const Hook& hook, const Variables& variables, const Inheritance& inheritance,
         KillTimer* timer)
    : Job(variables, timer) {
    if (pid_ != 0) return;
    close(STDIN_FILENO);
    open("/dev/null", O_RDONLY);  // becomes standard input, the lowest free descriptor
    // The command may hold a password, and every account can read a process's arguments.
    setenv("QUORATE_HOOK", hook.command.c_str(), 1);
    execute_job({"/bin/sh", "-c", R"(eval "unset QUORATE_HOOK; $QUORATE_HOOK")"}, inheritance);
}

bool Job::signal(int number) const {
    return kill(-pid_, number) == 0;
}

Job::Variables member_variables(const ProgramPlan& plan) {
    return {{"QUORATE_GROUP", plan.group},
            {"QUORATE_MEMBER", plan.member},
            {"QUORATE_ENDPOINT", plan.endpoint}};
}

std::string describe_exit(int status) {
    if (WIFEXITED(status)) return "exit status " + std::to_string(WEXITSTATUS(status));
    const char* name = sigdescr_np(WTERMSIG(status));
    return "signal " + std::to_string(WTERMSIG(status)) +
           (name != nullptr ? std::string(" (") + name + ')' : "");
}

std::string hook_problem(const std::string& option, std::optional<int> status, Duration timeout) {
    return "the " + option + " command failed" +
           (status ? " with " + describe_exit(*status)
                   : " to finish within " + support::in_ms(timeout) + " (--hook-timeout)");
}

SelfKillTimer::SelfKillTimer() {
    sigevent event{};
    event.sigev_notify = SIGEV_SIGNAL;
    event.sigev_signo = SIGKILL;
    or_throw(timer_create(CLOCK_BOOTTIME, &event, &timer_), "cannot create a timer");
}

SelfKillTimer::~SelfKillTimer() {
    timer_delete(timer_);
}

void SelfKillTimer::set(Duration deadline) {
    const itimerspec once{{}, to_timespec(deadline)};
    or_throw(timer_settime(timer_, TIMER_ABSTIME, &once, nullptr), "cannot set a timer");
}

Descendants::Descendants() : unrelated_(children_of(getpid())) {
    or_throw(prctl(PR_SET_CHILD_SUBREAPER, 1),
             "cannot adopt orphaned processes (PR_SET_CHILD_SUBREAPER)");
}

/// The scan can miss a descendant whose parent exits meanwhile. The calling process then adopts
/// that descendant, and the next call finds it.
bool Descendants::kill_all() const {
    std::vector<pid_t> all = children_of(getpid());
    for (const pid_t other : unrelated_) std::erase(all, other);
    for (std::size_t next = 0; next < all.size(); ++next) {
        const std::vector<pid_t> children = children_of(all[next]);
        kill(all[next], SIGKILL);
        all.insert(all.end(), children.begin(), children.end());
    }
    return !all.empty();
}

bool is_runnable(const std::string& program) {
    const auto runs = [](const std::filesystem::path& file) {
        std::error_code missing;
        return std::filesystem::is_regular_file(file, missing) && access(file.c_str(), X_OK) == 0;
    };
    if (program.find('/') != std::string::npos) return runs(program);
    const char* path = std::getenv("PATH");
    std::istringstream folders(path != nullptr ? path : "/bin:/usr/bin");
    for (std::string folder; std::getline(folders, folder, ':');) {
        if (runs(std::filesystem::path(folder) / program)) return true;
    }
    return false;
}

}  // namespace quorate::apps
