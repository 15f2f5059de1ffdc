// Receives the program's sd_notify(3) keep-alives, as a service manager does. Each start of the
// program gets a new Watchdog, so that messages from an earlier run do not count.
//
// WATCHDOG_PID is not exported, because the process that sends the keep-alives may be the child of
// a wrapper. Instead, the watchdog ignores a process's keep-alives once an ancestor has sent
// WATCHDOG=1 after that process started. Such a *helper* process could otherwise hide a hang of the
// program.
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
    /// Returns the boot_time() from which the program counts as hung, or Duration::max() if the
    /// watchdog is disabled or begin_stop() was called.
    Duration deadline() const;

    /// Ends the supervision, because the program is being stopped.
    void begin_stop();
    /// Returns the boot_time() until which the program has asked to keep running, with
    /// EXTEND_TIMEOUT_USEC= after begin_stop(). Returns zero if it has not asked.
    Duration stop_extended_until() const { return extended_until_; }

private:
    struct Sender {
        pid_t sent_by = -1;  ///< the process id in the message's credentials
        pid_t process = 0;   ///< `sent_by`, or its parent if it is systemd-notify(1)
        Duration started{};
        /// The ancestors of `process`, up to but excluding the guard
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
    Duration empty_at_{};  ///< when the socket last had no message
    bool triggered_ = false;
    bool stopping_ = false;

    Sender sender_;  ///< the sender of the latest message
    /// The time of each process's last accepted WATCHDOG=1
    std::map<pid_t, Duration> keep_alive_at_;
    /// The time of the last accepted WATCHDOG=1 from any process other than a Quorate member.
    Duration own_keep_alive_at_{};
};

}  // namespace quorate::apps
