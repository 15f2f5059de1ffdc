// Invariant: only the holder of a lock writes the node that the lock guards. Each holder writes its
// fencing token there, in a transaction that requires its contender node to exist (keeper.h).
#pragma once

#include <cstdint>
#include <string>

#include "registry/tree.h"
#include "tests/sim/rules/locks_held.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

/// The node that the lock guards.
inline constexpr const char* guarded = "/guarded";

/// Throws RuleBroken if change `number` wrote the guarded node without the lock holder's fencing
/// token. `tree` must be a member's registry immediately after that change.
inline void expect_written_by_holder(const std::string& label, const registry::Tree& tree,
                                     std::uint64_t number) {
    const registry::Node* written = tree.find(guarded);
    if (written == nullptr || written->changed_at != number) return;
    const std::string token(registry::view(written->data));
    const registry::Node* holder = LocksHeld::find_first(tree);
    if (holder != nullptr && std::to_string(holder->created_at) == token) return;
    broken("what is written under a lock is written by its holder",
           label + " has what the holder with token " + token + " wrote, and " +
               (holder ? std::to_string(holder->created_at) + " comes first" : "nobody queues"));
}

}  // namespace quorate::sim
