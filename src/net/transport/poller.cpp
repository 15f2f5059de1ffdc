#include "net/transport/poller.h"

#include <sched.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <utility>

#include "io/monotonic_clock.h"
#include "io/real_time_policy.h"
#include "io/timespec.h"

namespace quorate::net {

namespace {

/// The longest single wait. The caller reaches a later deadline by waiting repeatedly.
constexpr base::Nanos longest_sleep = std::chrono::hours(1);
/// Avoids a system call for a tiny change: an armed timer is reset only if the new deadline is
/// earlier than the timer's expiry by more than this.
constexpr base::Nanos timer_tolerance = std::chrono::microseconds(10);

static_assert(POLLIN == EPOLLIN && POLLOUT == EPOLLOUT && POLLERR == EPOLLERR &&
              POLLHUP == EPOLLHUP);

}  // namespace

Poller::Watch::Watch(Poller& poller, int fd, short events, std::uint64_t id)
    : poller_(poller), fd_(fd), id_(id) {
    poller_.events_.emplace_back();
    poller_.ready_ids_.reserve(poller_.events_.capacity());
    set(events);
}

Poller::Watch::~Watch() {
    set(0);
    poller_.events_.pop_back();
}

void Poller::Watch::change(short events) {
    const bool is_listed =
        std::exchange(events_, events) != 0 && std::erase(poller_.unlisted_, this) == 0;
    epoll_event event{static_cast<std::uint16_t>(events), {this}};
    const int epoll = poller_.epoll_.get();
    if (is_listed) {
        epoll_ctl(epoll, events == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD, fd_, &event);
    } else if (events != 0 && epoll_ctl(epoll, EPOLL_CTL_ADD, fd_, &event) != 0) {
        poller_.unlisted_.push_back(this);
    }
}

bool Poller::Watch::trigger_on_edge() {
    epoll_event event{static_cast<std::uint16_t>(events_), {this}};
    event.events |= EPOLLET;
    return epoll_ctl(poller_.epoll_.get(), EPOLL_CTL_MOD, fd_, &event) == 0;
}

Poller::Poller() : timer_([] { return timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC); }) {
    epoll_event event{EPOLLIN | EPOLLET, {nullptr}};
    if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, timer_.get(), &event) != 0) timer_ = {};
}

std::size_t Poller::wait(base::Nanos now, base::Nanos deadline, std::span<const pollfd> others) {
    ++waits_;
    ready_ids_.clear();
    if (deadline > now) now = io::read_monotonic();
    const base::Nanos timeout = std::clamp(deadline, now, now + longest_sleep) - now;
    const bool sleeps = timeout > base::Nanos(0);
    const auto whole_ms = static_cast<int>(timeout / std::chrono::milliseconds(1));
    const bool set_suffices =
        epoll_ && others.empty() && unlisted_.empty() && (is_busy() || !sleeps);
    std::size_t ready_others = 0;
    if (set_suffices && sleeps && timeout < short_wait && arm_timer(now, timeout)) {
        read_set(-1);
    } else if (set_suffices && (whole_ms > 0 || !sleeps)) {
        read_set(whole_ms);
    } else {
        ready_others = wait_by_ppoll(timeout, others);
    }
    woke_at_ = io::read_monotonic();
    if (sleeps) slept_ += woke_at_ - now;
    if (woke_at_ - now >= short_wait) {
        short_waits_ = 0;
    } else if (!is_busy() && ++short_waits_ == busy_waits) {
        // A timerfd could wake a real-time thread late. Under PREEMPT_RT, its expiry is handled by
        // a kernel thread that real-time load can starve.
        may_use_timer_ = timer_ && io::scheduling_policy() == SCHED_OTHER;
    }
    return ready_ids_.size() + ready_others;
}

/// Returns the number of `others` that are ready.
std::size_t Poller::wait_by_ppoll(base::Nanos timeout, std::span<const pollfd> others) {
    polled_.assign(others.begin(), others.end());
    for (const Watch* each : unlisted_) polled_.push_back({each->fd_, each->events_, 0});
    polled_.push_back({epoll_.get(), POLLIN, 0});
    const timespec limit = io::to_timespec(timeout);
    if (ppoll(polled_.data(), polled_.size(), &limit, nullptr) <= 0) return 0;
    if (polled_.back().revents != 0) read_set(0);
    for (std::size_t i = 0; i < unlisted_.size(); ++i) {
        if (const short found = polled_[others.size() + i].revents) report(*unlisted_[i], found);
    }
    return static_cast<std::size_t>(
        std::ranges::count_if(std::span(polled_).first(others.size()),
                              [](const pollfd& each) { return each.revents != 0; }));
}

void Poller::read_set(int timeout_ms) {
    const auto read = [this](int ms) {
        return epoll_wait(epoll_.get(), events_.data(), static_cast<int>(events_.size()), ms);
    };
    int count = read(timeout_ms);
    // Unlike ppoll(), the call fails after SIGSTOP and SIGCONT. The caller must see the frames that
    // arrived during the stop before it acts on its timeouts.
    if (count < 0) count = std::max(read(0), 0);
    for (const epoll_event& event : std::span(events_).first(static_cast<std::size_t>(count))) {
        if (event.data.ptr == nullptr) {
            timer_at_ = base::never;
        } else {
            report(*static_cast<Watch*>(event.data.ptr), static_cast<short>(event.events));
        }
    }
}

void Poller::report(Watch& watch, short events) {
    watch.found_ = events;
    watch.found_in_ = waits_;
    ready_ids_.push_back(watch.id_);
}

/// Returns true if the timer will fire within `timeout`.
bool Poller::arm_timer(base::Nanos now, base::Nanos timeout) {
    if (!may_use_timer_) return false;
    if (now < timer_at_ && timer_at_ <= now + timeout + timer_tolerance) return true;
    const itimerspec expiry{{}, io::to_timespec(timeout)};
    if (timerfd_settime(timer_.get(), 0, &expiry, nullptr) != 0) return false;
    timer_at_ = now + timeout;
    return true;
}

}  // namespace quorate::net
