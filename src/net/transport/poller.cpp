#include "net/transport/poller.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>

#include "io/monotonic_clock.h"
#include "io/timespec.h"

namespace quorate::net {

namespace {

/// The longest single wait. The caller reaches a later deadline by waiting repeatedly.
constexpr base::Nanos longest_sleep = std::chrono::hours(1);
/// The maximum number of events per epoll_wait(). If more descriptors are ready, the next call
/// returns those first.
constexpr int most_ready = 256;

static_assert(POLLIN == EPOLLIN && POLLERR == EPOLLERR && POLLHUP == EPOLLHUP);

}  // namespace

std::size_t Poller::wait(std::span<pollfd> fds, base::Nanos timeout) {
    follow(fds);
    timeout = std::clamp(timeout, base::Nanos(0), longest_sleep);
    // epoll_wait() counts whole milliseconds, so a timeout below 1 ms uses ppoll() instead.
    const bool is_fraction = timeout > base::Nanos(0) && timeout < std::chrono::milliseconds(1);
    const timespec limit = io::to_timespec(timeout);
    const base::Nanos begun = io::read_monotonic();
    const int ready = epoll_ && !is_fraction ? wait_by_epoll(fds, timeout)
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
    if (!epoll_) return reset();
    for (std::size_t i = 0; i < list_.size(); ++i) {
        if (list_[i] < 0) continue;
        epoll_event event{};
        event.events = EPOLLIN;
        event.data.u32 = static_cast<std::uint32_t>(i);
        if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, list_[i], &event) != 0) return reset();
    }
}

int Poller::wait_by_epoll(std::span<pollfd> fds, base::Nanos timeout) const {
    std::array<epoll_event, most_ready> events;
    const auto whole = std::chrono::floor<std::chrono::milliseconds>(timeout);
    const int ready =
        epoll_wait(epoll_.get(), events.data(), most_ready, static_cast<int>(whole.count()));
    for (const epoll_event& event :
         std::span(events).first(static_cast<std::size_t>(std::max(ready, 0)))) {
        fds[event.data.u32].revents = static_cast<short>(event.events);
    }
    return ready;
}

}  // namespace quorate::net
