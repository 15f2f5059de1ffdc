#include "apps/member/service_manager.h"

#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <system_error>
#include <utility>

#include "apps/member/coprocess.h"

namespace quorate::apps {

namespace {

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value != nullptr ? value : "";
}

std::uint64_t number_in_variable(const char* name) {
    const std::string text = variable(name);
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

template <class... Kinds>
bool is_any_of(const Event& event) {
    return (std::holds_alternative<Kinds>(event) || ...);
}

/// Truncates `status` so that its STATUS= line fits in 4096 bytes, because systemd ignores longer
/// datagrams. Cuts at a character boundary, because systemd also ignores invalid UTF-8.
std::string cut(std::string status) {
    constexpr std::size_t longest = 4096 - std::string_view("STATUS=\n").size();
    if (status.size() <= longest) return status;
    std::size_t end = longest;
    while ((status[end] & 0xC0) == 0x80) --end;
    status.resize(end);
    return status;
}

/// Returns a summary of `group`, such as "feeder.A: leader relay-7, 3 members".
std::string status_line(const Group& group) {
    const GroupStatus status = group.status();
    if (status.members.empty()) return "searching for the other members of " + group.name();
    std::string line = group.name() + ": ";
    if (group.spec().kind == Kind::coordinated) {
        const auto leader =
            std::find_if(status.members.begin(), status.members.end(),
                         [&](const MemberInfo& member) { return member.id == status.leader; });
        line += leader == status.members.end() ? "no leader, " : "leader " + leader->name + ", ";
    }
    return line + std::to_string(status.members.size()) +
           (status.members.size() == 1 ? " member" : " members");
}

}  // namespace

ServiceManager::ServiceManager() {
    const std::string address = variable("NOTIFY_SOCKET");
    if (address.empty()) return;
    // Without WATCHDOG_PID, any process that inherits WATCHDOG_USEC may assume that the watchdog is
    // meant for it. But if an ancestor in the same service drives this member through standard
    // input, the member must send nothing: even its READY=1 would be attributed to that ancestor.
    const bool unassigned = !variable("WATCHDOG_USEC").empty() && variable("WATCHDOG_PID").empty();
    if (unassigned && is_coprocess_within("NOTIFY_SOCKET=" + address)) return;
    if (unassigned) keep_alive_ += std::string(member_keep_alive_tag) + '\n';
    connect(address);
    if (problem_.empty()) start_watchdog();
}

void ServiceManager::connect(const std::string& address) {
    sockaddr_un to{};
    to.sun_family = AF_UNIX;
    if (address.size() >= sizeof to.sun_path) {
        problem_ = "NOTIFY_SOCKET is too long: " + std::to_string(address.size()) +
                   " bytes, but the limit is " + std::to_string(sizeof to.sun_path - 1);
        return;
    }
    std::memcpy(to.sun_path, address.data(), address.size());
    // A leading @ denotes an abstract socket address, which begins with a NUL byte.
    if (to.sun_path[0] == '@') to.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address.size());
    socket_ = Descriptor(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (!socket_ || ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&to), size) != 0) {
        problem_ = "cannot connect to the service manager at NOTIFY_SOCKET " + address + ": " +
                   std::generic_category().message(errno);
    }
}

void ServiceManager::start_watchdog() {
    const std::uint64_t microseconds = number_in_variable("WATCHDOG_USEC");
    const std::uint64_t process = number_in_variable("WATCHDOG_PID");
    const bool meant =
        variable("WATCHDOG_PID").empty() || process == static_cast<std::uint64_t>(getpid());
    if (microseconds == 0 || !meant) return;
    // Send keep-alives at half the watchdog timeout, as sd_watchdog_enabled(3) recommends.
    const std::uint64_t half = std::max<std::uint64_t>(microseconds / 2, 1);
    const timespec interval{static_cast<time_t>(half / 1'000'000),
                            static_cast<long>(half % 1'000'000 * 1000)};
    const itimerspec both{interval, interval};
    timer_ = Descriptor(timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK));
    if (!timer_ || timerfd_settime(timer_.get(), 0, &both, nullptr) != 0) {
        problem_ = "cannot start the timer for the service manager's watchdog: " +
                   std::generic_category().message(errno);
    }
}

void ServiceManager::notice(const Group& group, const Event& event) {
    if (is_any_of<Joined>(event)) joined_.insert(&group);
    changed_ |= is_any_of<Started, Joined, MemberJoined, MemberLeft, LeaderElected, LeaderLost,
                          Evicted, GroupReset, StateRestored, Left>(event);
}

void ServiceManager::report(const Groups& groups, bool leaving) {
    if (!socket_ || !problem_.empty()) return;
    if (changed_ && !leaving) {
        std::string status;
        bool all_joined = true;
        for (const auto& each : groups) {
            if (each->leaving()) continue;  // the status covers only the remaining groups
            status += (status.empty() ? "" : "; ") + status_line(each->group());
            all_joined &= joined_.contains(&each->group());
        }
        if (!detail_.empty()) status += "; " + detail_;
        status_ = "STATUS=" + cut(std::move(status)) + '\n';
        ready_ |= all_joined;
    }
    changed_ = false;
    for (const auto& each : groups) report_slow_stop(each->stop_waits_for());
    send_changes(leaving);
}

void ServiceManager::extend_timeout(Duration time) const {
    if (socket_) send("EXTEND_TIMEOUT_USEC=" + std::to_string(time.count() / 1000) + '\n');
}

void ServiceManager::report_slow_stop(const std::string& waiting_for) {
    if (waiting_for.empty() || now_ms() < extend_at_ms_) return;
    extend_at_ms_ = now_ms() + 1000;
    status_ = "STATUS=" + cut("waiting " + waiting_for) + '\n';
    extend_timeout(std::chrono::seconds(10));
}

void ServiceManager::report_ready(const std::string& status, bool leaving) {
    if (!socket_ || !problem_.empty()) return;
    ready_ = true;
    if (!status.empty()) status_ = "STATUS=" + cut(status) + '\n';
    send_changes(leaving);
}

void ServiceManager::send_changes(bool leaving) {
    wanted_ = {leaving ? "STOPPING=1\n" : ready_ ? "READY=1\n" : "", status_};
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
        if (wanted_[i] != sent_[i] && send(wanted_[i])) sent_[i] = wanted_[i];
    }
}

void ServiceManager::report_alive(const Groups& groups) {
    std::vector<const Group*> staying;
    for (const auto& each : groups) {
        if (!each->leaving()) staying.push_back(&each->group());
    }
    report_alive(staying);
}

void ServiceManager::report_alive(const std::vector<const Group*>& groups) {
    std::uint64_t expirations = 0;
    (void)!::read(timer_.get(), &expirations, sizeof expirations);
    bool all_live = true;
    for (const Group* group : groups) {
        // `turns` counts how often the group's worker thread has woken up for a timer, which
        // happens at least once per heartbeat. So an unchanged count means that the thread is
        // stuck, provided that the keep-alive interval is longer than the heartbeat interval.
        const std::uint64_t turns = group->metrics().loop_lateness.count();
        all_live &= std::exchange(turns_[group], turns) != turns;
    }
    if (all_live) send(keep_alive_);
}

bool ServiceManager::send(const std::string& state) const {
    const ssize_t sent = ::send(socket_.get(), state.data(), state.size(), MSG_NOSIGNAL);
    // Return false only for a temporary error, which is worth a retry. Any other error means that
    // the service manager is gone, so the notification counts as sent.
    return sent >= 0 || (errno != EAGAIN && errno != EINTR && errno != ENOBUFS);
}

}  // namespace quorate::apps
