#include "apps/run/watchdog.h"

#include <sys/un.h>

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <sstream>
#include <utility>

#include "apps/member/service_manager.h"
#include "support/number.h"

namespace quorate::apps {

namespace {

/// The most datagrams that one listen() call reads, so that a flood cannot make the guard miss a
/// deadline.
constexpr int datagrams_at_once = 16;
constexpr std::size_t deepest_sender = 32;
/// Once `keep_alive_at_` has this many entries, those of exited processes are removed. Otherwise it
/// would grow forever if a script started a new process for each keep-alive.
constexpr std::size_t senders_before_pruning = 256;
/// Longer timeouts are clamped to this, so that adding them to boot_time() cannot overflow.
constexpr std::chrono::microseconds longest_timeout = std::chrono::years(100);

/// Returns the sender's process id if it has the guard's user id or is in the guard's session, or
/// std::nullopt otherwise. The check is needed because any local process can reach the socket. The
/// session test admits a program that has changed its user id.
std::optional<pid_t> sender_in_program(msghdr& message) {
    const cmsghdr* header = CMSG_FIRSTHDR(&message);
    if (header == nullptr || header->cmsg_type != SCM_CREDENTIALS) return std::nullopt;
    ucred sender{};
    std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
    if (sender.uid == getuid() || (sender.pid > 0 && getsid(sender.pid) == getsid(0)))
        return sender.pid;
    return std::nullopt;
}

/// Returns the number after `key` in the first line that starts with `key`, or std::nullopt if
/// there is no such line or its value is not a number.
std::optional<std::uint64_t> number_after_key(const std::vector<std::string>& lines,
                                              std::string_view key) {
    for (const std::string& line : lines) {
        if (line.starts_with(key))
            return support::parse_number<std::uint64_t>(line.substr(key.size()));
    }
    return std::nullopt;
}

std::optional<Duration> microseconds_in(const std::vector<std::string>& lines,
                                        std::string_view key) {
    const auto count = number_after_key(lines, key);
    if (!count) return std::nullopt;
    return std::chrono::microseconds(std::min<std::uint64_t>(*count, longest_timeout.count()));
}

}  // namespace

Watchdog::Watchdog(Duration start_within, Duration alive_within)
    : socket_(or_throw(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
                       "cannot create the watchdog socket")),
      alive_within_(alive_within),
      deadline_(boot_time() + start_within) {
    const int on = 1;
    setsockopt(socket_.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on);
    // Let the kernel pick an abstract socket name, which needs no disk and leaves no file behind.
    sockaddr_un name{AF_UNIX, {}};
    auto* any = reinterpret_cast<sockaddr*>(&name);
    or_throw(bind(socket_.get(), any, sizeof name.sun_family), "cannot bind the watchdog socket");
    socklen_t size = sizeof name;
    getsockname(socket_.get(), any, &size);
    address_.assign(name.sun_path, size - offsetof(sockaddr_un, sun_path));
    address_.front() = '@';
}

Job::Variables Watchdog::variables() const {
    return {{"NOTIFY_SOCKET", address_},
            {"WATCHDOG_USEC", std::to_string(alive_within_.count() / 1000)}};
}

void Watchdog::listen() {
    for (int i = 0; i < datagrams_at_once; ++i) {
        std::array<char, 4096> text{};
        iovec room{text.data(), text.size() - 1};
        // `control` has room only for the credentials, so the kernel closes any passed descriptors.
        // That is all that a BARRIER=1 message (sd_notify_barrier(3)) requires.
        alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
        msghdr message{};
        message.msg_iov = &room;
        message.msg_iovlen = 1;
        message.msg_control = control.data();
        message.msg_controllen = control.size();
        const Duration now = boot_time();
        if (recvmsg(socket_.get(), &message, 0) < 0) {
            empty_at_ = now;
            return;
        }
        const std::optional<pid_t> sender = sender_in_program(message);
        if (!sender) continue;
        identify(*sender);
        take(text.data());
    }
}

Duration Watchdog::deadline() const {
    if (stopping_) return Duration::max();
    return triggered_ ? Duration::zero() : deadline_;
}

std::optional<std::string> Watchdog::take_status(Duration now) {
    if (!new_status_ || now < next_status_at_) return std::nullopt;
    next_status_at_ = now + std::chrono::seconds(1);
    return std::exchange(new_status_, std::nullopt);
}

void Watchdog::begin_stop() {
    stopping_ = true;
    extended_until_ = {};
}

/// Records the process `pid` and its ancestors in `sender_`. A message from systemd-notify(1) is
/// attributed to its parent, unless that parent is the guard. If the sender exits before it can be
/// looked up in /proc, its ancestors are unknown, so is_helper() does not ignore its keep-alives.
void Watchdog::identify(pid_t pid) {
    if (pid == sender_.sent_by) return;
    sender_ = {pid, pid, boot_time(), {}};
    std::optional<ProcessStatus> status = status_of(pid);
    if (status && status->name == "systemd-notify" && status->parent != getpid()) {
        sender_.process = status->parent;
        status = status_of(status->parent);
    }
    if (status) sender_.started = status->started_by;
    while (status && status->parent != getpid() && sender_.ancestors.size() < deepest_sender) {
        sender_.ancestors.push_back(status->parent);
        status = status_of(status->parent);
    }
}

/// Returns true if the sender is a helper process, whose keep-alives are ignored because they could
/// hide a hang of the program.
///
/// The sender is a helper if an ancestor has sent a keep-alive since the sender started. So a
/// wrapper can send keep-alives until it starts its child, and then leave them to that child.
///
/// A Quorate member (`is_member`) is also a helper if a non-member process has sent a keep-alive
/// since the member started, as in `controller | quorate member`. This does not apply if the member
/// is the guard's own child.
bool Watchdog::is_helper(bool is_member) const {
    if (is_member && !sender_.ancestors.empty() && own_keep_alive_at_ > sender_.started)
        return true;
    return std::ranges::any_of(sender_.ancestors, [&](pid_t ancestor) {
        const auto found = keep_alive_at_.find(ancestor);
        return found != keep_alive_at_.end() && found->second > sender_.started;
    });
}

void Watchdog::take(const std::string& message) {
    std::vector<std::string> lines;
    std::istringstream stream(message);
    for (std::string line; std::getline(stream, line);) lines.push_back(line);
    const auto has = [&](std::string_view line) { return std::ranges::count(lines, line) > 0; };

    triggered_ |= has("WATCHDOG=trigger");
    // Handle MAINPID= before the is_helper() check. A privileged `systemd-notify --pid=N` sends it
    // with the credentials of process N, whose messages may so far have been ignored.
    const auto main_process = number_after_key(lines, "MAINPID=");
    if (main_process) hand_over();
    const bool is_member = has(member_keep_alive_tag);
    if (is_helper(is_member)) return;
    constexpr std::string_view status_key = "STATUS=";
    for (const std::string& line : lines) {
        if (line.starts_with(status_key)) new_status_ = line.substr(status_key.size());
    }
    if (const auto interval = microseconds_in(lines, "WATCHDOG_USEC=")) {
        alive_within_ = *interval;
        restart();
    }
    const bool yields = main_process && std::cmp_not_equal(*main_process, sender_.process);
    if (has("WATCHDOG=1") && !yields) note_keep_alive(is_member);
    has_sent_ready_ |= has("READY=1");
    if (has("WATCHDOG=1") || has("READY=1")) {
        is_alive_ = true;
        restart();
    }
    if (const auto extension = microseconds_in(lines, "EXTEND_TIMEOUT_USEC=")) {
        extended_until_ = boot_time() + *extension;
        deadline_ = std::max(deadline_, extended_until_);
    }
}

/// Forgets the keep-alives of the sender and its ancestors, and clears `own_keep_alive_at_`.
/// is_helper() then accepts the keep-alives of their descendants.
void Watchdog::hand_over() {
    keep_alive_at_.erase(sender_.process);
    for (const pid_t ancestor : sender_.ancestors) keep_alive_at_.erase(ancestor);
    own_keep_alive_at_ = {};
}

void Watchdog::note_keep_alive(bool is_member) {
    if (keep_alive_at_.size() >= senders_before_pruning) {
        std::erase_if(keep_alive_at_, [](const auto& entry) {
            return kill(entry.first, 0) != 0 && errno == ESRCH;
        });
    }
    // Record the earliest time at which the keep-alive can have been sent, not the current time.
    // The guard may read a wrapper's last keep-alive only after the wrapper has started its child.
    // With the current time, is_helper() would then ignore that child's keep-alives.
    keep_alive_at_[sender_.process] = empty_at_;
    if (!is_member) own_keep_alive_at_ = empty_at_;
}

void Watchdog::restart() {
    deadline_ = alive_within_ == Duration::zero() ? Duration::max() : boot_time() + alive_within_;
}

}  // namespace quorate::apps
