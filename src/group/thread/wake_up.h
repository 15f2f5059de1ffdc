// Small owners of file descriptors, and a wait that counts in nanoseconds. Where the machine has no
// descriptor left to give, ready() says so, and the rest does nothing.
#pragma once

#include <poll.h>

#include <atomic>
#include <span>

#include "base/time.h"
#include "io/descriptor.h"

namespace quorate::group {

using io::Descriptor;

/// A set of descriptors that is itself one: readable while any of them is. Any thread.
/// A child of fork() inherits an empty set, because a program may construct its Coordinator before
/// it daemonizes. From the first add() on, a child closes it like any Descriptor.
class DescriptorSet {
public:
    DescriptorSet();
    ~DescriptorSet();
    DescriptorSet(const DescriptorSet&) = delete;
    DescriptorSet& operator=(const DescriptorSet&) = delete;
    /// False: the machine refuses to watch one more.
    bool add(int fd);
    /// -1: there was none to be had, neither at first nor at the last add().
    int get() const { return epoll_; }

private:
    int epoll_;
    Descriptor owner_;  ///< owns epoll_ from the first add() on
    bool used_ = false;
};

/// A flag that poll() can see. Any thread raises it, one lowers it; neither blocks.
class WakeFlag {
public:
    WakeFlag();
    bool ready() const { return event_.get() >= 0; }
    /// After what it tells of is there to be found.
    void raise();
    /// Before a look for that: what comes after the look raises the flag again. It may stay up for
    /// what was found already, until the next time.
    void lower();
    int get() const { return event_.get(); }

private:
    Descriptor event_;
    std::atomic<bool> raised_{false};
};

enum class Woken { ready, timeout, interrupted };

/// Waits until one of `fds` is ready or CLOCK_MONOTONIC reaches `deadline` (base::never: no
/// deadline; past: a look). Blocks.
Woken wait_until(std::span<pollfd> fds, base::Nanos deadline);

}  // namespace quorate::group
