#include "apps/run/kill_timer.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/utsname.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <string_view>

namespace quorate::apps {

namespace {

constexpr Duration one_second = std::chrono::seconds(1);
/// The TCP pacing rate in bytes per second. The timer sends one segment of padding, and its delay
/// is the padding's size divided by the rate. A long delay uses a lower rate, so that the padding
/// never exceeds `longest_padding` bytes.
constexpr int usual_pacing_rate = 10'000;
constexpr int longest_padding = 20'000;
/// The socket option TCP_RTO_MAX_MS (Linux 6.15), which sets one socket's maximum retransmission
/// timeout. After that timeout, TCP's probe timer sends the byte that pacing holds back. A sysctl
/// can lower the timeout to 1 s, which would make the kill timer fire early. So each socket sets it
/// back to the kernel's default.
constexpr int tcp_rto_max_ms = 44;
constexpr int default_rto_max_ms = 120'000;
/// The longest delay of one timer. For a later deadline, the timer is restarted as needed.
constexpr Duration longest_delay = std::chrono::seconds(100);
/// The timer is not restarted for a delay shorter than this.
constexpr Duration shortest_delay = std::chrono::milliseconds(2);
/// The timer is not restarted if the deadline is less than this far beyond the timer's expiry.
constexpr Duration timer_precision = std::chrono::microseconds(500);
constexpr Duration timer_retry_interval = std::chrono::seconds(1);
/// The number of segments at the start of a connection that the kernel sends without pacing.
constexpr int unpaced_segments = 10;

bool set_tcp_option(int socket, int level, int name, int value) {
    return setsockopt(socket, level, name, &value, sizeof value) == 0;
}

/// Returns the time at which to stop waiting for loopback traffic. A firewall may drop that
/// traffic, so the wait is kept short enough that the guard does not miss `deadline`.
Duration loopback_limit(Duration deadline) {
    const Duration now = boot_time();
    return now + std::min<Duration>(std::chrono::milliseconds(5), (deadline - now) / 16);
}

bool await_socket(int socket, short events, Duration limit) {
    pollfd one{socket, events, 0};
    const timespec timeout = to_timespec(std::max(limit - boot_time(), Duration::zero()));
    return ppoll(&one, 1, &timeout, nullptr) == 1 && one.revents == events;
}

/// The padding bytes, whose values are irrelevant. The array is not const, so that it takes no
/// space in the executable.
std::array<char, longest_padding> timer_padding;

bool send_segment(int socket, ssize_t size) {
    return send(socket, timer_padding.data(), size, MSG_NOSIGNAL | MSG_EOR) == size;
}

/// Reads `size` bytes and acknowledges them immediately. A late ACK could cause a retransmission,
/// which would lengthen the timer's delay. Returns false on an error, or if the bytes have not
/// arrived by `limit`.
bool receive_segments(int socket, ssize_t size, Duration limit) {
    while (size > 0) {
        if (!await_socket(socket, POLLIN, limit)) return false;
        const ssize_t count =
            recv(socket, timer_padding.data(), std::min(size, std::ssize(timer_padding)), 0);
        if (count <= 0) return false;
        size -= count;
    }
    return set_tcp_option(socket, IPPROTO_TCP, TCP_QUICKACK, 1);
}

/// Returns true on Linux 5 or later. Older kernels run TCP's probe timer regardless of pacing, and
/// would send the delayed byte after 200 ms.
bool kernel_holds_paced_data() {
    utsname kernel{};
    uname(&kernel);
    return std::strtol(kernel.release, nullptr, 10) >= 5;
}

bool set_pacing_rate(int socket, int bytes_per_second) {
    return set_tcp_option(socket, SOL_SOCKET, SO_MAX_PACING_RATE, bytes_per_second);
}

/// Returns a paced socket that is connected to itself, or an invalid descriptor on failure.
Descriptor open_timer_socket(Duration limit) {
    if (!kernel_holds_paced_data()) return Descriptor();
    Descriptor owner(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int socket = owner.get();
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* any = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    const linger reset_on_close{1, 0};
    set_tcp_option(socket, IPPROTO_TCP, tcp_rto_max_ms, default_rto_max_ms);
    // Use Reno: it is always permitted, and unlike BBR it never paces below SO_MAX_PACING_RATE.
    constexpr std::string_view reno = "reno";
    bool ok = setsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, reno.data(), reno.size()) == 0 &&
              setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset_on_close, sizeof(linger)) == 0 &&
              set_tcp_option(socket, IPPROTO_TCP, TCP_NODELAY, 1) &&
              fcntl(socket, F_SETSIG, SIGKILL) == 0 && bind(socket, any, size) == 0 &&
              getsockname(socket, any, &size) == 0 &&
              (connect(socket, any, size) == 0 || errno == EINPROGRESS) &&
              await_socket(socket, POLLOUT, limit);
    for (int i = 0; ok && i < unpaced_segments; ++i) {
        ok = send_segment(socket, 1) && receive_segments(socket, 1, limit);
    }
    return ok && set_pacing_rate(socket, usual_pacing_rate) ? std::move(owner) : Descriptor();
}

bool set_signalling(int socket, bool on) {
    return fcntl(socket, F_SETFL, O_NONBLOCK | (on ? O_ASYNC : 0)) == 0;
}

}  // namespace

KillTimer::KillTimer() {
    for (Slot& slot : slots_) slot.socket = open_timer_socket(loopback_limit(Duration::max()));
    set(boot_time() + one_second);
    cancel();
}

bool KillTimer::can_be_starved() {
    utsname kernel{};
    uname(&kernel);
    const std::string version = kernel.version;
    bool threaded = version.find("PREEMPT_RT") != std::string::npos ||
                    access("/sys/kernel/realtime", F_OK) == 0;
    std::ifstream parameters("/proc/cmdline");
    for (std::string word; parameters >> word;) threaded |= word == "threadirqs";
    return threaded;
}

void KillTimer::set_target(pid_t group) {
    group_ = group;
    for (const Slot& slot : slots_) fcntl(slot.socket.get(), F_SETOWN, -group);
}

void KillTimer::set(Duration deadline) {
    // due() returns the time at which the running timer must be restarted. If `deadline` is earlier
    // than the timer's expiry, the restart is due now. Otherwise it waits until the timer covers
    // only three quarters of the time left until `deadline`, and at least until the timer has 75 s
    // left. Because restarts are so rare, at most 5 sockets have a pending byte.
    const auto due = [&] {
        const Duration missing = deadline - armed_->expiry;
        if (missing < Duration::zero()) return Duration::zero();
        if (missing < timer_precision) return Duration::max();
        return armed_->expiry - std::min(3 * missing, longest_delay * 3 / 4);
    };
    const Duration now = boot_time();
    refresh_at_ = Duration::max();
    if (deadline - now < shortest_delay || now < retry_at_) return;
    if (armed_ == nullptr || now >= due()) {
        Slot* next = nullptr;
        for (int attempt = 0; attempt < 2 && next == nullptr; ++attempt) {
            if (deadline - boot_time() < shortest_delay) return;
            Slot& slot = free_slot(deadline);
            if (start(slot, deadline)) {
                next = &slot;
            } else {
                slot = Slot();
            }
        }
        // Cancel the old timer even if the new one failed to start: it would otherwise kill a
        // program whose lease was renewed.
        cancel();
        armed_ = next;
        works_ = next != nullptr;
        if (!works_) retry_at_ = now + timer_retry_interval;
    }
    if (armed_ != nullptr) refresh_at_ = due();
}

void KillTimer::cancel() {
    if (armed_ != nullptr) set_signalling(armed_->socket.get(), false);
    armed_ = nullptr;
    refresh_at_ = Duration::max();
}

/// Returns the unarmed slot that expires first. Replaces the slot's socket if it is missing or its
/// delayed byte has not arrived yet.
KillTimer::Slot& KillTimer::free_slot(Duration deadline) {
    Slot& slot = *std::ranges::min_element(slots_, {}, [&](const Slot& each) {
        return &each == armed_ ? Duration::max() : each.expiry;
    });
    if (slot.socket.get() < 0 || (slot.pending && !receive_segments(slot.socket.get(), 1, {}))) {
        slot = {open_timer_socket(loopback_limit(deadline))};
        fcntl(slot.socket.get(), F_SETOWN, -group_);
    }
    slot.pending = false;
    return slot;
}

/// Arms `slot` by sending three segments. The first restarts the pacing clock, the second is
/// padding whose length sets the delay, and the third is the delayed byte. Returns false on
/// failure.
bool KillTimer::start(Slot& slot, Duration deadline) {
    const int socket = slot.socket.get();
    const Duration began = boot_time();
    if (!send_segment(socket, 1)) return false;
    const Duration delay = std::min(deadline - boot_time(), longest_delay);
    if (delay <= Duration::zero()) return false;
    const auto rate = static_cast<int>(
        std::min<std::int64_t>(usual_pacing_rate, longest_padding * one_second / delay));
    const auto padding = static_cast<ssize_t>(delay * rate / one_second - 1);
    if (padding <= 0 || !set_pacing_rate(socket, rate) || !send_segment(socket, padding))
        return false;
    if (!receive_segments(socket, 1 + padding, loopback_limit(deadline))) return false;
    // Restore the usual rate. This does not change the delay that the padding has already set.
    if (!set_pacing_rate(socket, usual_pacing_rate)) return false;
    // Fail if the setup took more than half of the delay, because the timer would then fire late.
    // Pacing makes up for a segment that was sent late, but by at most half of the delay.
    if (boot_time() - began > delay / 2) return false;
    // Check that the byte is held back. If pacing does not work, the byte is sent at once, and
    // enabling the signal could kill the program early.
    int unsent = 0;
    if (!send_segment(socket, 1) || ioctl(socket, SIOCOUTQNSD, &unsent) != 0 || unsent != 1)
        return false;
    slot.pending = true;
    slot.expiry = began + delay;
    return set_signalling(socket, true);
}

}  // namespace quorate::apps
