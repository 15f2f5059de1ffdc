// Lists the holders and waiters of a lock. Any component can read the list.
//
//   for (const quorate::Contender& each : quorate::contenders(registry, "/disk")) {
//       std::cout << each.name << (each.has_turn ? " has the disk\n" : " waits\n");
//   }
//
// Only the holder itself can be certain that it still holds the lock (Lock::held()). A holder that
// has failed stays in the list until its node is removed. To be notified of changes, watch the
// lock's path.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "quorate/lock.h"

namespace [[gnu::visibility("default")]] quorate {

struct Contender {
    std::string name;  ///< LockOptions::name, or the node data written by a ZooKeeper client
    std::uint64_t token = 0;  ///< the fencing token that the contender has while it holds the lock
    bool shared = false;
    /// True if no contender ahead in the queue blocks this one, so that it may hold the lock
    bool has_turn = false;
};

/// Returns the contenders for the lock at `path` in queue order, oldest first. `holders` must match
/// LockOptions::holders. Does not block. Use it only on the component's thread.
std::vector<Contender> contenders(const Registry& registry, const std::string& path, std::uint32_t holders = 1);

}  // namespace quorate
