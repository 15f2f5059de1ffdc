// Waits for a transport's descriptors, at a cost that depends only on the number of ready ones.
//
// A descriptor is in the Poller's epoll set for as long as a Watch on it exists. The set is
// level-triggered, so every wait reports a descriptor again until its owner has read it,
// unless the owner has called Watch::trigger_on_edge().
//
//   const Poller::Watch watch(poller, socket, POLLIN);
//   poller.wait(now, deadline);
//   if (watch.ready() != 0) …
//
// epoll_wait() counts whole milliseconds, and a seccomp filter may kill callers of the newer
// epoll_pwait2(). So the Poller normally sleeps in ppoll() on the set's own descriptor. A busy loop
// saves that call. It sleeps in epoll_wait(), and ends a short wait by a timerfd that stays armed
// between waits, because a short timeout would reprogram the hardware timer twice per wait.
//
// Not thread-safe.
#pragma once

#include <poll.h>
#include <sys/epoll.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/time.h"
#include "io/descriptor.h"

namespace quorate::net {

class Poller {
public:
    /// Must be destroyed before its Poller, and before its descriptor is closed or passed on.
    /// Closing alone would leave the descriptor in the set while a forked child has a copy.
    class Watch {
    public:
        /// Watches nothing if `fd` is negative. `id` appears in ready_ids().
        Watch(Poller& poller, int fd, short events, std::uint64_t id = 0);
        ~Watch();
        Watch(const Watch&) = delete;
        Watch& operator=(const Watch&) = delete;

        /// Replaces the events to wait for. With 0, even errors go unreported.
        void set(short events) {
            if (events != events_ && fd_ >= 0) change(events);
        }
        /// Makes the waits report each write to an eventfd once, so that its owner need not read
        /// it. Returns false if the kernel refuses. A later set() undoes it.
        bool trigger_on_edge();
        /// Returns the events that the last wait found, as in pollfd::revents.
        short ready() const { return found_in_ == poller_.waits_ ? found_ : short{0}; }

    private:
        friend class Poller;
        void change(short events);

        Poller& poller_;
        const int fd_;
        const std::uint64_t id_;
        short events_ = 0;
        short found_ = 0;
        std::uint64_t found_in_ = 0;  ///< the number of the wait that found `found_`
    };

    /// The loop counts as busy after `busy_waits` consecutive waits shorter than `short_wait`.
    static constexpr int busy_waits = 16;
    static constexpr base::Nanos short_wait = std::chrono::milliseconds(2);

    Poller();

    /// Waits until a watched descriptor or one of `others` is ready, but not beyond `deadline`; it
    /// may return earlier. `now` is a recent reading of the clock. Returns the number of ready
    /// descriptors.
    std::size_t wait(base::Nanos now, base::Nanos deadline, std::span<const pollfd> others = {});
    /// Returns the ids of all Watches that the last wait found ready.
    std::span<const std::uint64_t> ready_ids() const { return ready_ids_; }
    base::Nanos woke_at() const { return woke_at_; }
    /// Returns the time spent in all waits so far.
    base::Nanos slept() const { return slept_; }
    bool is_busy() const { return short_waits_ == busy_waits; }

private:
    std::size_t wait_by_ppoll(base::Nanos timeout, std::span<const pollfd> others);
    void read_set(int timeout_ms);
    bool arm_timer(base::Nanos now, base::Nanos timeout);
    void report(Watch& watch, short events);

    const io::Descriptor epoll_{[] { return epoll_create1(EPOLL_CLOEXEC); }};
    /// The Watches that the kernel has not added to the set, such as for lack of memory. ppoll()
    /// covers them instead.
    std::vector<Watch*> unlisted_;
    /// Has an element for each Watch and for the timer, so that a wait finds all ready descriptors.
    std::vector<epoll_event> events_ = std::vector<epoll_event>(1);
    std::vector<pollfd> polled_;  ///< scratch space for wait_by_ppoll()
    std::vector<std::uint64_t> ready_ids_;
    std::uint64_t waits_ = 0;
    int short_waits_ = 0;   ///< the number of consecutive short waits, up to busy_waits
    io::Descriptor timer_;  ///< empty unless it is in the set
    bool may_use_timer_ = false;
    base::Nanos timer_at_ = base::never;  ///< when timer_ expires; base::never after it has fired
    base::Nanos woke_at_{};
    base::Nanos slept_{};
};

}  // namespace quorate::net
