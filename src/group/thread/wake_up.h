// Wake-ups between threads, with deadlines in nanoseconds. If the process has no descriptor left,
// ready() or add() returns false.
#pragma once

#include <poll.h>
#include <semaphore.h>

#include <atomic>
#include <memory>
#include <span>
#include <vector>

#include "base/time.h"
#include "io/descriptor.h"
#include "io/mutex.h"

namespace quorate::group {

using io::Descriptor;

enum class Woken { ready, timeout, interrupted };

/// Lets one thread sleep until another wakes it. wake() makes no system call while it is awake.
class Sleeper {
public:
    Sleeper();
    ~Sleeper();
    Sleeper(const Sleeper&) = delete;
    Sleeper& operator=(const Sleeper&) = delete;

    /// Blocks until wake(), a signal or `deadline` (CLOCK_MONOTONIC), unless `is_ready()` returns
    /// true. The condition must be read and written with sequential consistency. May return
    /// Woken::ready spuriously.
    template <class Condition>
    Woken wait(base::Nanos deadline, Condition is_ready) {
        asleep_ = true;
        const Woken woken = is_ready() ? Woken::ready : sleep(deadline);
        asleep_ = false;
        return woken;
    }
    /// Any thread, after it has made the condition true. Never blocks.
    void wake();

private:
    Woken sleep(base::Nanos deadline);

    sem_t semaphore_{};
    std::atomic<bool> asleep_{false};
};

/// A flag that a thread can wait for. Any thread raises it, one lowers it; neither blocks.
///
/// Its descriptor costs a write for each raise() and a read for each lower(). It is therefore
/// maintained only from the first get() on.
class WakeFlag {
public:
    WakeFlag();
    bool ready() const { return event_.get() >= 0; }
    /// After what it tells of is there to be found.
    void raise();
    /// Before a look for that: what comes after the look raises the flag again. It may stay up for
    /// what was found already, until the next time.
    void lower();
    /// Returns a descriptor that is readable while the flag is raised. Any thread.
    int get() const;
    /// As wait_until() on get(), but leaves the descriptor unused. For the lowering thread.
    Woken wait(base::Nanos deadline);

private:
    friend class WakeSet;
    static constexpr unsigned raised = 1;
    static constexpr unsigned polled = 2;  ///< get() has been called
    bool is_raised() const { return (state_ & raised) != 0; }
    /// A polled flag is awaited by its descriptor. It cannot be lowered between a raise() and that
    /// call's write, so a waiter that read only the flag would spin, and could starve the writer.
    bool is_polled() const { return (state_ & polled) != 0; }

    Descriptor event_;
    mutable std::atomic<unsigned> state_{0};
    Sleeper sleeper_;
    std::shared_ptr<Sleeper> set_sleeper_;  ///< of the WakeSet that contains this flag, if any
};

/// Flags and descriptors that one thread waits for together. Only get() is for any thread.
/// A child of fork() inherits an empty set, because a program may construct its Coordinator before
/// it daemonizes. From the first add() on, a child closes it like any Descriptor.
class WakeSet {
public:
    WakeSet();
    ~WakeSet();
    WakeSet(const WakeSet&) = delete;
    WakeSet& operator=(const WakeSet&) = delete;

    /// Adds a flag that no other thread uses yet, and that outlives every later call on this set.
    /// Returns false if the kernel refuses to watch another descriptor.
    bool add(WakeFlag& flag);
    bool add(int fd);
    /// Returns a descriptor that is readable while a flag is raised or a descriptor is readable;
    /// -1 if none could be opened, neither at first nor at the last add().
    int get() const;
    /// As wait_until() on get(). It uses no descriptor while the set has only unpolled flags.
    Woken wait(base::Nanos deadline);

private:
    bool watch(int fd);

    int epoll_;
    Descriptor owner_;  ///< owns epoll_ from the first add() on
    bool used_ = false;
    bool has_descriptors_ = false;
    const std::shared_ptr<Sleeper> sleeper_ = std::make_shared<Sleeper>();
    mutable io::Mutex mutex_;                  ///< orders add() and the first get()
    mutable std::atomic<bool> polled_{false};  ///< get() has been called
    std::vector<const WakeFlag*> flags_;
};

/// Waits until one of `fds` is ready or CLOCK_MONOTONIC reaches `deadline` (base::never: no
/// deadline; past: a look). Blocks.
Woken wait_until(std::span<pollfd> fds, base::Nanos deadline);

}  // namespace quorate::group
