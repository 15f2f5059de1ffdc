#include "apps/run/signal_forwarder.h"

#include <sys/syscall.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "apps/run/processes.h"
#include "support/kernel_file.h"

namespace quorate::apps {

namespace {

constexpr Duration longest_signal_hold = std::chrono::milliseconds(500);
constexpr Duration between_mask_samples = std::chrono::milliseconds(10);

enum class SignalSample {
    /// The program handles or ignores the signal, or every thread awaits or blocks it.
    safe,
    /// The main thread awaits the signal, but another thread may leave it unblocked.
    awaited_by_main_thread,
    masked,   ///< every thread blocks all signals, perhaps only briefly
    exposed,  ///< the signal may terminate the program
};

/// Returns the number in the line "NAME: NUMBER", or 0 if there is no such line.
std::uint64_t proc_field(const std::string& text, const std::string& name, int base = 16) {
    const std::size_t at = text.find('\n' + name + ':');
    return at == std::string::npos ? 0 : std::strtoull(&text[at + name.size() + 2], nullptr, base);
}

/// Returns the /proc directory of `process`, even if /proc belongs to an enclosing PID namespace.
std::string proc_directory(pid_t process) {
    if (has_own_proc()) return "/proc/" + std::to_string(process);
    const Descriptor handle(static_cast<int>(syscall(SYS_pidfd_open, process, 0)));
    const std::string info =
        support::read_kernel_file("/proc/self/fdinfo/" + std::to_string(handle.get()));
    return "/proc/" + std::to_string(proc_field(info, "Pid", 10));
}

/// Returns whether the child whose /proc directory is `process` has called exec(2). Until then, the
/// child's signal mask may be its parent's, which does not show what the program will block.
bool has_executed(const std::string& process) {
    constexpr unsigned forked_without_exec = 0x40;  // PF_FORKNOEXEC
    const std::string stat = support::read_kernel_file(process + "/stat");
    std::istringstream fields(stat.substr(stat.rfind(')') + 1));
    std::string skipped;
    // Skip to field 9 of the stat file, which holds the process flags (see proc(5)).
    for (int field = 3; field < 9; ++field) fields >> skipped;
    unsigned flags = 0;
    return fields >> flags && (flags & forked_without_exec) == 0;
}

/// Returns the mask of signals that `thread` (a /proc directory) is waiting for in sigwait(3) or a
/// related call. Returns 0 if the thread is not in such a call, or if this process lacks the
/// permission to trace it.
std::uint64_t awaited_signals(const std::string& thread) {
    std::istringstream call(support::read_kernel_file(thread + "/syscall"));
    long number = 0;
    std::uint64_t address = 0;
    if (!(call >> number >> std::hex >> address)) return 0;
    constexpr long sigtimedwait_time64 = 421;  // the same on all 32-bit architectures
    // A 32-bit program on a 64-bit kernel uses other system call numbers, so also check wchan,
    // which names the kernel function in which the thread sleeps.
    if (number != SYS_rt_sigtimedwait && number != sigtimedwait_time64 &&
        support::read_kernel_file(thread + "/wchan").find("sigtimedwait") == std::string::npos) {
        return 0;
    }
    std::ifstream memory;
    memory.rdbuf()->pubsetbuf(nullptr, 0);
    memory.open(thread + "/mem");
    unsigned long set = 0;
    memory.seekg(static_cast<std::streamoff>(address))
        .read(reinterpret_cast<char*>(&set), sizeof set);
    return memory ? set : 0;
}

SignalSample sample_signal(const std::string& process, int number, Duration limit) {
    if (!has_executed(process)) return SignalSample::exposed;
    const std::uint64_t bit = signal_bit(number);
    const std::string shared = support::read_kernel_file(process + "/status");
    if (((proc_field(shared, "SigCgt") | proc_field(shared, "SigIgn")) & bit) != 0)
        return SignalSample::safe;
    const bool main_awaits = (awaited_signals(process) & bit) != 0;
    const auto unblocked =
        main_awaits ? SignalSample::awaited_by_main_thread : SignalSample::exposed;
    constexpr std::uint64_t all =
        (signal_bit(32) - 1) & ~signal_bit(SIGKILL) & ~signal_bit(SIGSTOP);
    SignalSample sample = SignalSample::masked;
    std::error_code error;
    for (std::filesystem::directory_iterator at(process + "/task", error), end; at != end;
         at.increment(error)) {
        if (boot_time() > limit) return unblocked;
        const std::string thread = at->path();
        const std::string status = support::read_kernel_file(thread + "/status");
        if (status.find("\nState:\tZ") != std::string::npos) continue;
        if (proc_field(status, "Threads", 10) == 0) continue;  // the thread has just exited
        const std::uint64_t blocked = proc_field(status, "SigBlk");
        if ((blocked & bit) == 0 && (awaited_signals(thread) & bit) == 0) return unblocked;
        if ((blocked & all) == all && main_awaits) return unblocked;  // a full mask may be brief
        if ((blocked & all) != all) sample = SignalSample::safe;
    }
    return error ? unblocked : sample;
}

}  // namespace

void SignalForwarder::add(int number) {
    due_at_ = boot_time();
    held_.emplace(number, Held{due_at_ + longest_signal_hold});
}

std::vector<int> SignalForwarder::forward(pid_t process, Duration limit) {
    std::vector<int> discarded;
    for (auto each = held_.begin(); each != held_.end();) {
        auto& [number, held] = *each;
        const SignalSample sample = sample_signal(proc_directory(process), number, limit);
        if (sample == SignalSample::exposed) held.always_masked = false;
        const bool has_expired = boot_time() >= held.until;
        if (sample == SignalSample::awaited_by_main_thread) {
            // With kill(2), another thread could dequeue the signal first and terminate the
            // program. kill(2) is preferred otherwise, because tgkill(2) changes `si_code`.
            syscall(SYS_tgkill, process, process, number);
        } else if (sample == SignalSample::safe || (has_expired && held.always_masked)) {
            kill(process, number);
        } else if (!has_expired) {
            ++each;
            continue;
        } else {
            discarded.push_back(number);
        }
        each = held_.erase(each);
    }
    due_at_ = boot_time() + between_mask_samples;
    return discarded;
}

}  // namespace quorate::apps
