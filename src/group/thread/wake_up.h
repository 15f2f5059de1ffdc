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
        // `asleep_` must be set before is_ready() runs, or a concurrent wake() could be missed. On
        // real hardware a store guarantees that order. Use exchange() because QEMU 7.2, emulating
        // arm64 on x86, can reorder a store with the load in is_ready().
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
    /// Makes lower() leave the descriptor readable, which saves a system call. From then on, the
    /// lowering thread may wait for the flag only in an edge-triggered epoll set, and must call
    /// lower() after each such wait.
    void stop_draining() { drains_ = false; }
    /// Returns a descriptor that is readable while the flag is raised. If release_descriptor() has
    /// closed it, reopens it, and returns -1 if that fails. Once returned, the descriptor stays
    /// open for the flag's lifetime. Any thread may call this function.
    int get() const;
    /// Returns a duplicate of the flag's descriptor, which the caller must close. The flag must be
    /// in a WakeSet. Returns -1 if the flag's descriptor is closed, or if the process is out of
    /// descriptors.
    ///
    /// This call does not stop release_descriptor() from closing the original descriptor. Once the
    /// original is closed, the duplicate never becomes readable again.
    int duplicate() const;
    /// Closes the flag's descriptor. If the flag is raised, the close is deferred until lower().
    /// The flag can still wake its WakeSet afterwards, through a shared descriptor
    /// (WakeSet::proxy_).
    ///
    /// Does nothing if the flag is in no WakeSet, or if get() has handed out the descriptor. Any
    /// thread may call this function.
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
    /// The flag's descriptor has been closed. This bit and `polled` are never both set.
    static constexpr unsigned closed = 4;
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
    bool drains_ = true;
};

/// A set of flags and descriptors that one thread waits for together. Other threads may call only
/// get() and add(WakeFlag&).
///
/// A set that is still empty at a fork remains usable in the child, so a program can construct its
/// Coordinator before it daemonizes. A non-empty set is unusable in the child, because the fork
/// closes its epoll descriptor there.
class WakeSet {
public:
    explicit WakeSet(Descriptors descriptors = Descriptors::real);
    ~WakeSet();
    WakeSet(const WakeSet&) = delete;
    WakeSet& operator=(const WakeSet&) = delete;

    /// Adds `flag`, which no other thread may be using yet. The flag and the set then point to each
    /// other, so once either is destroyed, the other must not be used. Returns false if the kernel
    /// refuses to watch another descriptor.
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
    /// Clears a stale wake-up: lowers `proxy_` unless a flag that uses it is still raised.
    ///
    /// The waiting thread must call this before each wait. Otherwise a race between a flag's
    /// raise() and lower() could leave `proxy_` raised, and every wait would return at once.
    void refresh();

private:
    friend class WakeFlag;
    // The caller of the next four functions must hold mutex_.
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
    /// Provides one shared descriptor for all flags that have closed their own with
    /// release_descriptor(). Raising such a flag also raises `proxy_`, which wakes the set. The
    /// shared descriptor is opened when the first flag needs it.
    WakeFlag proxy_{Descriptors::none};
    mutable io::Mutex mutex_;                  ///< serializes changes to the flags' descriptors
    mutable std::atomic<bool> polled_{false};  ///< get() has been called
    AppendOnlyList<const WakeFlag*> flags_;
};

/// Blocks until one of `fds` is ready, a signal arrives, or CLOCK_MONOTONIC reaches `deadline`.
/// base::never means no deadline. With a deadline in the past, it polls without blocking.
Woken wait_until(std::span<pollfd> fds, base::Nanos deadline);

}  // namespace quorate::group
