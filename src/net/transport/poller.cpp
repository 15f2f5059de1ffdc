#include "net/transport/poller.h"

#include <sched.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>

#include "io/monotonic_clock.h"
#include "io/real_time_policy.h"
#include "io/timespec.h"

namespace quorate::net {

namespace {

/// The longest single wait. The caller reaches a later deadline by waiting repeatedly.
constexpr base::Nanos longest_sleep = std::chrono::hours(1);
/// The maximum number of events per epoll_wait(). If more descriptors are ready, the next call
/// returns those first.
constexpr int most_ready = 256;
/// Avoids a system call for a tiny change: an armed timer is reset only if the new deadline is
/// earlier than the timer's expiry by more than this.
constexpr base::Nanos timer_tolerance = std::chrono::microseconds(10);
constexpr std::uint32_t timer_index = UINT32_MAX;

static_assert(POLLIN == EPOLLIN && POLLERR == EPOLLERR && POLLHUP == EPOLLHUP);

}  // namespace

std::size_t Poller::wait(std::span<pollfd> fds, base::Nanos timeout) {
    follow(fds);
    timeout = std::clamp(timeout, base::Nanos(0), longest_sleep);
    // epoll_wait() counts whole milliseconds, so a timeout below 1 ms needs the timer or ppoll().
    const bool is_fraction = timeout > base::Nanos(0) && timeout < std::chrono::milliseconds(1);
    const timespec limit = io::to_timespec(timeout);
    const base::Nanos begun = io::read_monotonic();
    const int ready = epoll_ && (timer_ || !is_fraction)
                          ? wait_by_epoll(fds, begun, timeout)
                          : ppoll(fds.data(), fds.size(), &limit, nullptr);
    const bool failed = ready < 0 && errno != EINTR;
    const base::Nanos took = io::read_monotonic() - begun;
    slept_ += took;
    if (failed || took >= short_wait) reset();
    return static_cast<std::size_t>(std::max(ready, 0));
}

// Discard the epoll set instead of updating it, because a closed descriptor cannot be removed from
// a set. If a newly forked child still holds a copy of the socket, the stale entry would remain
// until the child closes that copy.
void Poller::reset() {
    short_waits_ = 0;
    epoll_ = {};
    timer_ = {};
    timer_at_ = base::never;
}

void Poller::follow(std::span<const pollfd> fds) {
    const bool is_same = std::equal(
        fds.begin(), fds.end(), list_.begin(), list_.end(),
        [](const pollfd& each, int fd) { return each.fd == fd && each.events == POLLIN; });
    if (!is_same) {
        reset();
        list_.clear();
        for (const pollfd& each : fds) list_.push_back(each.fd);
    } else if (!epoll_ && ++short_waits_ >= busy_waits) {
        open_epoll();
    }
}

/// Creates the epoll set. If that fails, the Poller uses ppoll() for another `busy_waits` waits.
void Poller::open_epoll() {
    epoll_ = io::Descriptor([] { return epoll_create1(EPOLL_CLOEXEC); });
    // Do not use a timerfd on a real-time thread, because it could fire late. Under PREEMPT_RT, its
    // expiry is handled by a kernel thread that real-time load can starve.
    if (io::scheduling_policy() == SCHED_OTHER)
        timer_ = io::Descriptor([] { return timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC); });
    const auto add = [this](int fd, std::uint32_t events, std::uint32_t index) {
        epoll_event event{};
        event.events = events;
        event.data.u32 = index;
        return epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) == 0;
    };
    if (!epoll_ || (timer_ && !add(timer_.get(), EPOLLIN | EPOLLET, timer_index))) return reset();
    for (std::uint32_t i = 0; i < list_.size(); ++i) {
        if (list_[i] >= 0 && !add(list_[i], EPOLLIN, i)) return reset();
    }
}

int Poller::wait_by_epoll(std::span<pollfd> fds, base::Nanos now, base::Nanos timeout) {
    const bool uses_timer = timer_ && timeout > base::Nanos(0) && timeout < short_wait;
    if (uses_timer && (now + timeout + timer_tolerance < timer_at_ || timer_at_ <= now)) {
        timer_at_ = now + timeout;
        const itimerspec expiry{{}, io::to_timespec(timeout)};
        if (timerfd_settime(timer_.get(), 0, &expiry, nullptr) != 0) return -1;
    }
    std::array<epoll_event, most_ready> events;
    const auto whole_ms = static_cast<int>(timeout / std::chrono::milliseconds(1));
    int ready = epoll_wait(epoll_.get(), events.data(), most_ready, uses_timer ? -1 : whole_ms);
    for (const epoll_event& event :
         std::span(events).first(static_cast<std::size_t>(std::max(ready, 0)))) {
        if (event.data.u32 == timer_index) {
            timer_at_ = base::never;
            --ready;
        } else {
            fds[event.data.u32].revents = static_cast<short>(event.events);
        }
    }
    return ready;
}

}  // namespace quorate::net
