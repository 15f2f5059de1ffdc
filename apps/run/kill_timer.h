// A kernel timer that sends SIGKILL to a process group without needing CPU time from any process.
// It enforces the lease deadline even if a real-time program starves the guard process that
// supervises it. See can_be_starved() for the exception.
//
// Linux has no API for such a timer, so it is built from a TCP socket that is connected to itself
// on the loopback interface. TCP pacing holds one byte back until the deadline, and the byte's
// arrival raises the socket's O_ASYNC signal (docs/decisions/leases.md).
#pragma once

#include <sys/types.h>

#include <array>

#include "apps/run/guard_channel.h"

namespace quorate::apps {

class KillTimer {
public:
    /// Opens the sockets and tests one of them.
    KillTimer();

    /// Returns false if the last attempt to start the timer failed.
    bool works() const { return works_; }
    /// Returns true if this kernel runs its timers in threads (PREEMPT_RT, threadirqs). A real-time
    /// program can then delay this timer, too.
    static bool can_be_starved();

    /// Sets the process group to kill, or none if `group` is 0. A forked child can call this before
    /// exec(2). The timer then targets the child's program, even if that program starves the parent
    /// so that the parent cannot call set_target() itself.
    void set_target(pid_t group);
    /// Sets the deadline, a boot_time() value. The timer may be left to expire too early: by up to
    /// a quarter of the remaining time, which limits restarts, or by more if the deadline is over
    /// 100 s away. The caller must call set() again by refresh_at() to correct that. Does not
    /// restart the timer if the deadline is less than 2 ms away, or for 1 s after a failure. A
    /// restart blocks for about 0.1 ms.
    void set(Duration deadline);
    Duration refresh_at() const { return refresh_at_; }
    void cancel();

private:
    struct Slot {
        Descriptor socket;
        bool pending = false;  ///< the delayed byte has not been read yet
        Duration expiry{};
    };

    Slot& free_slot(Duration deadline);
    static bool start(Slot& slot, Duration deadline);

    /// The timer's sockets. A delayed byte cannot be withdrawn, so each restart uses another
    /// socket. Invariant: the new socket is armed before the old socket is disarmed, since the
    /// guard may lose the CPU at any point.
    std::array<Slot, 6> slots_;
    Slot* armed_ = nullptr;
    pid_t group_ = 0;
    bool works_ = true;
    Duration retry_at_{};
    Duration refresh_at_ = Duration::max();
};

}  // namespace quorate::apps
