// A program's signs of life, heard as a service manager hears them: sd_notify(3). One for each
// start of the program, so that no word of a former one counts.
//
// WATCHDOG_PID is not exported, because the process that sends the keep-alives may be the child of
// a wrapper. The watchdog instead ignores helpers, which could otherwise hide a hung program: a
// process is a helper once one of its ancestors has sent WATCHDOG=1 during its lifetime.
#pragma once

#include <string_view>

#include "apps/run/processes.h"

namespace quorate::apps {

class Watchdog {
public:
    Watchdog(Duration start_within, Duration alive_within);

    /// What tells the program where to show life, and how often.
    Job::Variables variables() const;
    int descriptor() const { return socket_.get(); }
    /// Takes what has come. Never waits.
    void listen();
    /// boot_time(): from then on the program counts as hung.
    Duration deadline() const;

    /// Ends the supervision, because the program is being stopped.
    void begin_stop();
    /// Returns the time that EXTEND_TIMEOUT_USEC= has requested since begin_stop(), or zero.
    Duration stop_extended_until() const { return extended_until_; }

private:
    struct Sender {
        pid_t sent_by = -1;  ///< as in the message's credentials
        pid_t process = 0;   ///< the same, but the caller in the case of systemd-notify(1)
        Duration started{};
        std::vector<pid_t> ancestors;  ///< below the guard
    };

    void identify(pid_t pid);
    bool is_helper(bool is_member) const;
    void take(const std::string& message);
    void hand_over();
    void note_keep_alive(bool is_member);
    void restart();

    Descriptor socket_;
    std::string address_;
    Duration alive_within_;  ///< zero: the program has disabled the watchdog
    Duration deadline_;
    Duration extended_until_{};
    Duration empty_at_{};  ///< when the socket last had no message
    bool triggered_ = false;
    bool stopping_ = false;

    Sender sender_;                            ///< of the latest message
    std::map<pid_t, Duration> keep_alive_at_;  ///< when each process last sent WATCHDOG=1
    Duration own_keep_alive_at_{};             ///< the latest of those, without Quorate's members
};

}  // namespace quorate::apps
