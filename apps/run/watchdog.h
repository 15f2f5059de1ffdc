// Receives the program's sd_notify(3) keep-alives, as a service manager does. Each start of the
// program gets a new Watchdog, so that messages from an earlier run do not count.
//
// WATCHDOG_PID is not exported, because the process that sends the keep-alives may be the child of
// a wrapper. Instead, the watchdog ignores the keep-alives of *helper* processes, which could hide
// a hang of the program. A process normally counts as a helper once one of its ancestors has sent
// WATCHDOG=1 during its lifetime. is_helper() and hand_over() have the exact rules.
#pragma once

#include <string_view>

#include "apps/run/processes.h"

namespace quorate::apps {

class Watchdog {
public:
    Watchdog(Duration start_within, Duration alive_within);

    /// Returns the environment variables NOTIFY_SOCKET and WATCHDOG_USEC for the program.
    Job::Variables variables() const;
    int descriptor() const { return socket_.get(); }
    /// Processes a batch of pending messages without blocking.
    void listen();
    /// Returns the boot_time() from which the program counts as hung. After begin_stop(), returns
    /// Duration::max(). Otherwise returns zero if the program has sent WATCHDOG=trigger, or else
    /// Duration::max() if it has disabled the watchdog.
    Duration deadline() const;

    /// Returns true once the program has sent WATCHDOG=1 or READY=1, or has disabled the watchdog.
    bool is_alive() const { return is_alive_ || alive_within_ == Duration::zero(); }
    bool has_sent_ready() const { return has_sent_ready_; }
    /// Returns the program's latest STATUS= text if it is new, or else nullopt. Returns at most one
    /// text per second, because the caller forwards each text to the main `quorate run` process
    /// over a socket that frequent updates could fill.
    std::optional<std::string> take_status(Duration now);

    /// Ends the supervision, because the program is being stopped.
    void begin_stop();
    /// Returns the boot_time() until which the program has asked to keep running, by sending
    /// EXTEND_TIMEOUT_USEC= after begin_stop(). Returns zero if it has not asked. Call it only
    /// after begin_stop().
    Duration stop_extended_until() const { return extended_until_; }

private:
    struct Sender {
        pid_t sent_by = -1;  ///< the process id in the message's credentials
        pid_t process = 0;   ///< `sent_by`, or the parent that identify() attributes its message to
        Duration started{};
        /// The ancestors of `process` below the guard, nearest first; at most `deepest_sender`
        std::vector<pid_t> ancestors;
    };

    void identify(pid_t pid);
    bool is_helper(bool is_member) const;
    void take(const std::string& message);
    void hand_over();
    void note_keep_alive(bool is_member);
    void restart();

    Descriptor socket_;
    std::string address_;
    Duration alive_within_;  ///< the timeout; zero if the program has disabled the watchdog
    Duration deadline_;
    Duration extended_until_{};
    Duration empty_at_{};  ///< when listen() last found the socket empty
    bool is_alive_ = false;
    bool has_sent_ready_ = false;
    bool triggered_ = false;
    bool stopping_ = false;
    std::optional<std::string> new_status_;
    Duration next_status_at_{};

    Sender sender_;  ///< the sender of the latest message
    /// For each process, the earliest time at which it can have sent its last accepted WATCHDOG=1.
    /// hand_over() removes entries.
    std::map<pid_t, Duration> keep_alive_at_;
    /// Like `keep_alive_at_`, but one value for all senders that are not Quorate members.
    Duration own_keep_alive_at_{};
};

}  // namespace quorate::apps
