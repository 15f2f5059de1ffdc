// Saves and restores process attributes that the member and the guard change for their own use:
// scheduling, timer slack, signal handling and resource limits. The attributes are captured at
// startup and restored in the program and the hooks, so that those changes do not affect them.
#pragma once

#include <array>
#include <cstdint>

namespace quorate::apps {

/// The highest priority of SCHED_FIFO and SCHED_RR.
inline constexpr int top_priority = 99;

/// Returns the bit that stands for a signal in the kernel's masks.
constexpr std::uint64_t signal_bit(int number) {
    return std::uint64_t{1} << (number - 1);
}

struct Inheritance {
    /// Returns the attributes of the calling thread.
    static Inheritance capture();
    /// Applies the attributes to the calling thread, as far as the kernel permits. SIGTERM always
    /// gets its default action and is unblocked, because the guard stops the program with it.
    void restore() const;

    std::uint32_t policy = 0;
    std::uint64_t scheduling_flags = 0;
    int priority = 0;  ///< the real-time priority; 0 unless `policy` is SCHED_FIFO or SCHED_RR
    int nice = 0;
    /// The runtime, deadline and period in ns, if `policy` is SCHED_DEADLINE.
    std::array<std::uint64_t, 3> reservation{};
    std::uint64_t timer_slack = 0;
    std::uint64_t blocked_signals = 0;  ///< the signal mask, of signal_bit() values
    std::uint64_t ignored_signals = 0;
    /// The soft limits of RLIMIT_NOFILE, RLIMIT_RTPRIO and RLIMIT_NICE, in this order.
    std::array<std::uint64_t, 3> soft_limits{};
    bool socket_activated = false;       ///< true if systemd's LISTEN_PID named this process
    bool hides_state_directory = false;  ///< true if the member itself has set STATE_DIRECTORY
};

/// Raises the calling thread to SCHED_FIFO at `priority`, unless its priority is already that high.
/// Returns false if the kernel refuses. It does not set SCHED_RESET_ON_FORK, because an
/// unprivileged child can always lower an inherited priority, but could not regain one that was
/// reset at fork.
bool raise_priority_to(int priority);

/// Raises the calling thread to the highest real-time priority that it is allowed. If none is
/// allowed, lowers its nice value as far as possible. Returns the real-time priority, or 0 if it
/// has none.
int take_highest_priority();

}  // namespace quorate::apps
