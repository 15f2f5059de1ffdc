// Lock is a distributed lock. Contenders queue at a path in their group's registry (registry.h),
// and by default one of them holds the lock at a time. To use a Lock for leader election, treat the
// holder as the leader and do not call release().
//
//   quorate::Lock disk(plant.registry(), "/disk");
//   disk.on_granted([&](std::uint64_t token) {
//       write(token);      // the guarded resource should reject tokens below the highest seen
//       disk.release();
//   });
//   disk.acquire();
//
// A holder that is killed, stopped or partitioned loses the lock. Its held() becomes false before
// another component is granted the lock, under the same conditions that make am_leader() safe
// (docs/concepts/guarantees.md). Check held() immediately before you act. To make a registry
// transaction fail if the lock is lost, add the condition Transaction::held().
//
// With a stated MemberOptions::component_timeout, a component that stops calling dispatch() also loses
// the lock, or its position in the queue. The component is queued again when it resumes.
//
// recipes/contenders.h lists a lock's holders and waiters. recipes/lock_within.h waits for a lock
// with a timeout.
//
// Any thread may call held(). Call all other functions on the thread that calls dispatch(). None of
// them blocks. A Lock must be destroyed before its Coordinator.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

struct LockOptions {
    /// The maximum number of simultaneous non-shared holders; must be equal for all contenders
    std::uint32_t holders = 1;
    bool shared = false;        ///< true for a shared (read) lock, which excludes only non-shared holders
    std::string name = {};      ///< a name for this contender, stored as the data of its node
};

class Lock {
public:
    /// Creates a lock on `path` without acquiring it. Each contender creates a child of `path`,
    /// whose name has the format that the Python client kazoo uses for lock nodes. `path` is
    /// created if it is missing. ZooKeeper clients may contend for the same lock
    /// (docs/how-to/zookeeper.md).
    Lock(Registry& registry, std::string path, LockOptions options = {});
    Lock(Lock&&) noexcept;
    Lock& operator=(Lock&&) noexcept;
    ~Lock();  ///< Releases the lock.

    /// Joins the queue for the lock and returns immediately. The component contends until
    /// release(), or until an error is reported to on_refused(). If this member drops out of the
    /// group and loses its position, it queues again.
    void acquire();
    /// Releases the lock, or leaves the queue if the lock has not been granted yet.
    void release();

    /// Returns true if this component is certain to hold the lock now. The call takes no mutex.
    bool held() const;
    /// Returns the fencing token of the current grant, or 0 if the lock is not held. Tokens
    /// increase in queue order, so the token is greater than that of every holder that queued
    /// earlier.
    std::uint64_t token() const;
    /// Returns true if this component is queued behind contenders that keep it from holding the
    /// lock, as of the last dispatch. After acquire(), both this and held() are false until the
    /// group has responded. To try the lock once, call release() if this becomes true first.
    bool is_blocked() const;

    /// Sets the handler that is called when the lock is granted, replacing any previous handler.
    /// Lock handlers run in dispatch() or next_event().
    void on_granted(std::function<void(std::uint64_t token)> handler);
    /// Sets the handler that is called when the lock is lost without release(). The lock may be
    /// granted again with the same token, which means that no other contender took this holder's
    /// place in between.
    void on_lost(std::function<void()> handler);
    /// Sets the handler that is called if this component cannot queue for the lock, with an error
    /// such as bad_argument (invalid path), no_access or not_coordinated. The component then stops
    /// waiting for the lock until acquire() is called again.
    void on_refused(std::function<void(const Error&)> handler);

private:
    friend class Transaction;
    class Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace quorate
