// Reports a member's state to the service manager (such as systemd) with sd_notify(3) datagrams to
// $NOTIFY_SOCKET. Sends nothing if that variable is not set.
//
// No method blocks. If the socket is full, the caller polls waits_for() for writability, and then
// calls report() or report_ready() to retry.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/common/descriptor.h"
#include "apps/member/group_session.h"

namespace quorate::apps {

/// A line that this member adds to each keep-alive (WATCHDOG=1) if WATCHDOG_PID is not set. It
/// matters if the member is a subprocess of a program that `quorate run` supervises. If that
/// program sends its own keep-alives, `quorate run` ignores the tagged ones, so that they cannot
/// hide a hang of the program. Other service managers ignore the line.
inline constexpr std::string_view member_keep_alive_tag = "X_QUORATE_MEMBER=1";

class ServiceManager {
public:
    /// Reads NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID from the environment.
    ServiceManager();

    /// Returns the error message if the notification socket or the watchdog timer could not be set
    /// up, and an empty string otherwise.
    const std::string& problem() const { return problem_; }

    using Groups = std::vector<std::unique_ptr<GroupSession>>;

    /// Records that `group` has been joined if `event` is Joined. If `event` can change the leader
    /// or the membership, makes the next report() rebuild the status line.
    void notice(const Group& group, const Event& event);
    /// Sends the status line if it has changed, and READY=1 once the member has joined all groups
    /// that it is not leaving. If `leaving` is true, sends STOPPING=1 instead of READY=1 and keeps
    /// the previous status line.
    void report(const Groups& groups, bool leaving);
    /// Sets text for report() to append to the status line.
    void set_detail(const std::string& detail) {
        changed_ |= std::exchange(detail_, detail) != detail;
    }
    /// Asks the service manager to allow at least `time` from now for the shutdown.
    void extend_timeout(Duration time) const;
    /// Shows what a stop waits for, and keeps extending the stop timeout. Does nothing if
    /// `waiting_for` is empty.
    void report_slow_stop(const std::string& waiting_for);
    /// Like report(), but for a service that is already ready and composes its own status line.
    /// Sends READY=1 (STOPPING=1 if `leaving`) and a non-empty `status`, unless they were already
    /// sent.
    void report_ready(const std::string& status, bool leaving);

    /// Returns the socket to poll for writability while a notification is unsent, and -1 otherwise.
    int waits_for() const { return sent_ == wanted_ ? -1 : socket_.get(); }
    /// Returns a timer descriptor that is readable when a keep-alive is due, or -1 if there is no
    /// watchdog.
    int watchdog() const { return timer_.get(); }
    /// Clears the watchdog() timer and sends a keep-alive (WATCHDOG=1), unless a group's worker
    /// thread is stuck. Groups that the member is leaving are not checked.
    void report_alive(const Groups& groups);
    /// Clears the watchdog() timer. Sends a keep-alive only if the worker thread of each of
    /// `groups` has woken up for a timer since the previous call.
    void report_alive(const std::vector<const Group*>& groups);

private:
    void connect(const std::string& address);
    void start_watchdog();
    void send_changes(bool leaving);
    bool send(const std::string& state) const;

    Descriptor socket_;
    Descriptor timer_;
    std::string problem_;
    std::string keep_alive_ = "WATCHDOG=1\n";
    bool ready_ = false;
    std::set<const Group*> joined_;
    bool changed_ = false;  ///< true if the status line must be rebuilt
    std::string status_;
    std::string detail_;
    std::int64_t extend_at_ms_ = 0;
    /// The notifications to send, each in its own datagram: READY=1 or STOPPING=1, and the status
    /// line.
    std::array<std::string, 2> wanted_;
    std::array<std::string, 2> sent_;  ///< the entries of `wanted_` as they were last sent
    /// For each group, how often its worker thread had woken up for a timer as of the last
    /// report_alive().
    std::map<const Group*, std::uint64_t> turns_;
};

}  // namespace quorate::apps
