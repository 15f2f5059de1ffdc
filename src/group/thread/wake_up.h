// Provides primitives with which one thread wakes another, with deadlines in nanoseconds. If the
// process is out of descriptors, WakeFlag::ready() and WakeSet::add() return false.
#pragma once

#include <poll.h>
#include <semaphore.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/time.h"
#include "group/lock_free/append_only_list.h"
#include "io/descriptor.h"
#include "io/mutex.h"

namespace quorate::group {

using io::Descriptor;

enum class Woken { ready, timeout, interrupted };
/// Whether a WakeFlag or WakeSet opens a file descriptor. Those of a simulated host open none, and
/// their get() and wait() must not be called.
enum class Descriptors : std::uint8_t { real, none };

/// Lets one thread sleep until another wakes it. wake() makes no system call unless the thread is
/// asleep.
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
        // Use exchange() because QEMU 7.2, emulating arm64 on x86, can reorder a store with the
        // load in is_ready(). On real hardware, a store would suffice.
        asleep_.exchange(true);
        const Woken woken = is_ready() ? Woken::ready : sleep(deadline);
        asleep_ = false;
        return woken;
    }
    /// Wakes the sleeping thread. Any thread may call it after making the condition true. Never
    /// blocks.
    void wake();

private:
    Woken sleep(base::Nanos deadline);

    sem_t semaphore_{};
    std::atomic<bool> asleep_{false};
};

class WakeSet;

/// A flag that a thread can wait for. Any thread may raise it, but only one thread may lower it.
/// Neither operation blocks.
///
/// Keeping the flag's descriptor up to date costs one system call to raise the flag and one to
/// lower it. The descriptor is therefore updated only after the first get().
class WakeFlag {
public:
    explicit WakeFlag(Descriptors descriptors = Descriptors::real);
    bool ready() const { return event_.get() >= 0; }
    bool is_raised() const { return (state_ & raised) != 0; }
    /// Raises the flag. Call it after publishing the work that it signals.
    void raise();
    /// Lowers the flag. Call it before checking for work, so that work published after the check
    /// raises the flag again. During a concurrent raise(), the flag may stay raised until the next
    /// call.
    void lower();
    /// Returns a descriptor that is readable while the flag is raised. Any thread may call it.
    /// The descriptor then stays open. Returns -1 if it was released and cannot be opened again.
    int get() const;
    /// Returns a duplicate of the descriptor, which the caller must close. The flag must be in a
    /// WakeSet. Unlike get(), this does not prevent release_descriptor() from closing the original,
    /// after which the duplicate never becomes readable. Returns -1 if the original is closed, or
    /// if the process is out of descriptors.
    int duplicate() const;
    /// Closes the descriptor of a flag in a WakeSet as soon as the flag is lowered, unless get()
    /// has been called. The flag still wakes the set. Any thread may call it.
    void release_descriptor();
    /// Undoes release_descriptor(). Returns false if the process is out of descriptors.
    bool retain_descriptor();
    /// Blocks until the flag is raised, a signal arrives or `deadline` (CLOCK_MONOTONIC) passes.
    /// Unlike get(), it does not start the updates of the descriptor. Only the thread that lowers
    /// the flag may call it.
    Woken wait(base::Nanos deadline);

private:
    friend class WakeSet;
    static constexpr unsigned raised = 1;
    static constexpr unsigned polled = 2;  ///< get() has been called on the flag or its set
    static constexpr unsigned closed = 4;  ///< there is no descriptor; excludes `polled`
    void start_polling() const;
    /// Returns true if get() has been called, in which case wait() must use the descriptor. After
    /// get(), lower() has no effect until raise() has written to the descriptor. A waiter that
    /// checked only the `raised` bit would spin until that write, and could starve the raising
    /// thread.
    bool is_polled() const { return (state_ & polled) != 0; }

    mutable Descriptor event_;
    mutable std::atomic<unsigned> state_{0};
    Sleeper sleeper_;
    WakeSet* set_ = nullptr;
    mutable std::atomic<bool> exposed_{false};  ///< get() has returned the descriptor
    std::atomic<bool> close_pending_{false};
};

/// A set of flags and descriptors that one thread waits for together. Other threads may only call
/// get() and add a flag.
///
/// A forked child can use the set only if it was empty at the fork. This lets a program construct
/// its Coordinator before it daemonizes. After the first add(), a fork closes the set's epoll
/// descriptor in the child.
class WakeSet {
public:
    explicit WakeSet(Descriptors descriptors = Descriptors::real);
    ~WakeSet();
    WakeSet(const WakeSet&) = delete;
    WakeSet& operator=(const WakeSet&) = delete;

    /// Adds `flag`. No other thread may be using the flag yet, and neither object may be used once
    /// the other is destroyed. Returns false if the kernel refuses to watch another descriptor.
    bool add(WakeFlag& flag);
    bool add(int fd);
    /// Returns a descriptor that is readable while a flag is raised or an added descriptor is
    /// readable. Returns -1 if neither the constructor nor add() could open it.
    int get() const;
    /// Blocks until a flag is raised, a descriptor is readable, a signal arrives or `deadline`
    /// (CLOCK_MONOTONIC) passes. If the set has only flags, and get() was never called on the set
    /// or on any of them, it waits on a semaphore instead of a descriptor.
    Woken wait(base::Nanos deadline);
    bool any_raised() const;
    /// Lowers `proxy_`, which represents the flags whose descriptors are closed, unless one of
    /// those flags is still raised. WakeFlag::lower() calls this, but a concurrent raise() may
    /// raise `proxy_` just after its flag was lowered. So the waiting thread must also call this
    /// before it waits again, or the stale `proxy_` would keep waking it.
    void refresh();

private:
    friend class WakeFlag;
    // These four require mutex_.
    bool watch(int fd);
    bool insert(WakeFlag& flag);
    void close_descriptor_of(WakeFlag& flag);
    bool open_descriptor_of(const WakeFlag& flag);

    const Descriptors descriptors_;
    std::atomic<int> epoll_;
    Descriptor owner_;  ///< owns epoll_ from the first add() on
    bool used_ = false;
    bool has_descriptors_ = false;
    Sleeper sleeper_;
    /// Raised on behalf of the flags whose descriptors are closed. The proxy gets its own
    /// descriptor when the set first closes a flag's descriptor.
    WakeFlag proxy_{Descriptors::none};
    mutable io::Mutex mutex_;                  ///< serializes changes to the flags' descriptors
    mutable std::atomic<bool> polled_{false};  ///< get() has been called
    AppendOnlyList<const WakeFlag*> flags_;
};

/// Blocks until one of `fds` is ready, a signal arrives, or CLOCK_MONOTONIC reaches `deadline`.
/// base::never means no deadline. With a deadline in the past, it polls without blocking.
Woken wait_until(std::span<pollfd> fds, base::Nanos deadline);

}  // namespace quorate::group
