// Lock: components take turns. They queue for a path of their group's registry, and one of them holds the lock at a
// time. An election is a lock that its holder keeps.
//
//   quorate::Lock disk(plant.registry(), "/disk");
//   disk.on_granted([&](std::uint64_t token) {
//       write(token);                                   // what a lock guards takes the token, and refuses lower ones
//       disk.release();
//   });
//   disk.acquire();
//
// A holder that is killed, stopped or cut off loses the lock: held() turns false there before anybody else gets it, as
// safely as am_leader() does (docs/concepts/guarantees.md). So, to be sure, ask held() just before you act, or change the registry
// by a transaction that is `held(lock)`.
//
// Who holds it and who waits: recipes/contenders.h. To wait for it no longer than for a while: recipes/lock_within.h.
//
// Everything belongs to the component's thread, except held(), which any thread may call. A Lock must end
// before its Coordinator does.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

struct LockOptions {
    std::uint32_t holders = 1;  ///< how many may hold it at once; all contenders must say the same
    bool shared = false;        ///< shared holders may hold it together, but never together with one that isn't
    std::string name = {};      ///< what others read as the data of this contender's node
};

class Lock {
public:
    /// `path`: the node below which each contender has a node, named as kazoo does. It is made if it is missing. Programs
    /// with a library for ZooKeeper may queue there, too (docs/how-to/zookeeper.md).
    Lock(Registry& registry, std::string path, LockOptions options = {});
    Lock(Lock&&) noexcept;
    Lock& operator=(Lock&&) noexcept;
    ~Lock();  ///< releases it

    /// Queues for it until release(). If this member loses its place because it was out of the group, it queues
    /// again.
    void acquire();
    /// Gives it up, or its place in the queue.
    void release();

    /// Whether this component holds it, for certain, at this moment. Costs no lock.
    bool held() const;
    /// The token of this turn. It is greater than every earlier one. 0: the lock is not held.
    std::uint64_t token() const;

    /// This handler and the next one run in dispatch() or next_event(). One handler each.
    void on_granted(std::function<void(std::uint64_t token)> handler);
    /// The lock was lost without release(). It may be granted again with the same token: then the same turn goes on, and
    /// nobody else has had its place meanwhile.
    void on_lost(std::function<void()> handler);
    /// Tells why this component can't queue at all: bad_argument (the path), no_access, not_coordinated. It has then stopped
    /// waiting.
    void on_refused(std::function<void(const Error&)> handler);

private:
    friend class Transaction;
    class Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace quorate
