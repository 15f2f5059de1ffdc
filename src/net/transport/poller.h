// Provides a faster ppoll() for a loop that passes nearly the same descriptors every time.
//
// Each ppoll() call registers with every descriptor, and checks them all again after the wake-up.
// To avoid that cost, the Poller keeps the list in an epoll set while the loop is busy, the list
// does not change, and every descriptor is polled only for POLLIN. It uses plain ppoll() otherwise,
// and if the epoll set cannot be created.
//
// Passing a short timeout to each wait would reprogram the hardware timer twice per wait. Instead,
// the epoll set contains a timerfd that stays armed between waits. Real-time threads do not use the
// timerfd, because it could wake them late (see open_epoll()).
//
// Not thread-safe.
#pragma once

#include <poll.h>

#include <chrono>
#include <cstddef>
#include <span>
#include <vector>

#include "base/time.h"
#include "io/descriptor.h"

namespace quorate::net {

class Poller {
public:
    /// The loop counts as busy after `busy_waits` consecutive waits on the same descriptors, each
    /// shorter than `short_wait`.
    static constexpr int busy_waits = 256;
    static constexpr base::Nanos short_wait = std::chrono::milliseconds(2);

    /// Waits until a descriptor is ready, for `timeout` at most; it may return earlier. Each
    /// `revents` must be 0 on entry, and is set for the ready descriptors. Returns the number of
    /// ready descriptors.
    std::size_t wait(std::span<pollfd> fds, base::Nanos timeout);
    /// Discards the epoll set. The caller must call this if a descriptor number in the list may
    /// have been reused for another socket. That is unnecessary if the new socket is first polled
    /// for POLLOUT, because wait() then discards the set itself.
    void reset();

    /// Returns the time spent in all waits so far.
    base::Nanos slept() const { return slept_; }
    bool uses_epoll() const { return static_cast<bool>(epoll_); }

private:
    void follow(std::span<const pollfd> fds);
    void open_epoll();
    int wait_by_epoll(std::span<pollfd> fds, base::Nanos now, base::Nanos timeout);

    std::vector<int> list_;  ///< the descriptors of the last wait
    int short_waits_ = 0;    ///< the number of consecutive short waits on list_
    io::Descriptor epoll_;
    io::Descriptor timer_;
    base::Nanos timer_at_ = base::never;  ///< when timer_ expires; base::never after it has fired
    base::Nanos slept_{};
};

}  // namespace quorate::net
