// The manager that started this member as a service, systemd or another: told how the member is, by
// datagrams to $NOTIFY_SOCKET, as sd_notify(3) describes them. Without that there is nobody to
// tell.
//
// Nothing here waits: what the manager doesn't take at once is told when waits_for() can be
// written.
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

/// Accompanies WATCHDOG=1 unless WATCHDOG_PID names this process. `quorate run` then ignores the
/// keep-alive if its program sends its own. Other managers ignore the line.
inline constexpr std::string_view member_keep_alive_tag = "X_QUORATE_MEMBER=1";

class ServiceManager {
public:
    /// From the environment.
    ServiceManager();
    ~ServiceManager();
    ServiceManager(const ServiceManager&) = delete;
    ServiceManager& operator=(const ServiceManager&) = delete;

    /// Why the manager can't be told anything, though it wants to be; else empty.
    const std::string& problem() const { return problem_; }

    using Groups = std::vector<std::unique_ptr<GroupSession>>;

    /// Ready once the member is in all its groups; events that change who leads or who is there are
    /// told by the next tell().
    void notice(const Group& group, const Event& event);
    void tell(const Groups& groups, bool leaving);
    /// For a service that is ready by now, and has a status line of its own.
    void tell_ready(const std::string& status, bool leaving);

    /// To wait for until more can be told; -1: all is.
    int waits_for() const { return told_ == wanted_ ? -1 : socket_; }
    /// Readable when the manager wants a sign of life; -1: it wants none.
    int watchdog() const { return timer_; }
    /// Gives it, if each group's own thread has done something since the last one.
    void show_life(const Groups& groups);
    void show_life(const std::vector<const Group*>& groups);

private:
    void connect(const std::string& address);
    void start_watchdog();
    void send_news(bool leaving);
    bool send(const std::string& state) const;

    int socket_ = -1;
    int timer_ = -1;
    std::string problem_;
    std::string keep_alive_ = "WATCHDOG=1\n";
    bool ready_ = false;
    std::set<const Group*> joined_;
    bool changed_ = false;  ///< since the status line was written
    std::string status_;
    /// All that there is to tell: how far the service is, and the status line. Each goes by itself.
    std::array<std::string, 2> wanted_;
    std::array<std::string, 2> told_;
    std::map<const Group*, std::uint64_t> turns_;  ///< of the groups' threads, when last looked at
};

}  // namespace quorate::apps
