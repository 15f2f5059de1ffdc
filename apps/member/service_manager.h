// Reports a member's state to the service manager (such as systemd) with sd_notify(3) datagrams to
// $NOTIFY_SOCKET. Sends nothing if that variable is not set.
//
// No method blocks. If the socket is full, the caller polls waits_for() for writability and reports
// again.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "apps/member/group_session.h"

namespace quorate::apps {

/// Sent along with WATCHDOG=1 if WATCHDOG_PID is not set. `quorate run` then ignores this member's
/// keep-alives if the supervised program sends its own. Other service managers ignore the line.
inline constexpr std::string_view member_keep_alive_tag = "X_QUORATE_MEMBER=1";

class ServiceManager {
public:
    /// Reads NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID from the environment.
    ServiceManager();
    ~ServiceManager();
    ServiceManager(const ServiceManager&) = delete;
    ServiceManager& operator=(const ServiceManager&) = delete;

    /// Returns the error message if the notification socket or the watchdog timer could not be set
    /// up, and an empty string otherwise.
    const std::string& problem() const { return problem_; }

    using Groups = std::vector<std::unique_ptr<GroupSession>>;

    /// Records whether `event` changes the leader or the membership, so that the next update
    /// includes a new status line.
    void notice(const Group& group, const Event& event);
    /// Sends whatever has changed: the status line, READY=1 once the member has joined all its
    /// groups, or STOPPING=1 if `leaving`.
    void report(const Groups& groups, bool leaving);
    /// Sends READY=1 (STOPPING=1 if `leaving`) and `status`, for a service that composes its own
    /// status line.
    void report_ready(const std::string& status, bool leaving);

    /// Returns the socket to poll for writability while a notification is unsent, and -1 otherwise.
    int waits_for() const { return sent_ == wanted_ ? -1 : socket_; }
    /// Returns a timer descriptor that is readable when a keep-alive is due, or -1 if there is no
    /// watchdog.
    int watchdog() const { return timer_; }
    /// Sends a keep-alive (WATCHDOG=1), but only if every group's thread has run since the previous
    /// call.
    void report_alive(const Groups& groups);
    void report_alive(const std::vector<const Group*>& groups);

private:
    void connect(const std::string& address);
    void start_watchdog();
    void send_changes(bool leaving);
    bool send(const std::string& state) const;

    int socket_ = -1;
    int timer_ = -1;
    std::string problem_;
    std::string keep_alive_ = "WATCHDOG=1\n";
    bool ready_ = false;
    std::set<const Group*> joined_;
    bool changed_ = false;  ///< the status line is out of date
    std::string status_;
    /// The notifications to send, each in its own datagram: READY=1 or STOPPING=1, and the status
    /// line.
    std::array<std::string, 2> wanted_;
    std::array<std::string, 2> sent_;  ///< the entries of `wanted_` as they were last sent
    /// Each group thread's count of loop wake-ups at the last watchdog check.
    std::map<const Group*, std::uint64_t> turns_;
};

}  // namespace quorate::apps
