// Reverts one member of a settled group to an earlier state together with its memory, its disk and
// its clocks, as the snapshot of a virtual machine does. The clients keep writing meanwhile.
//
// The revert happens once the other voters hold all that the member has acknowledged, and no
// election is open. docs/concepts/guarantees.md states why that is necessary.
#pragma once

#include <cstdint>

#include "base/random.h"
#include "tests/sim/core/world.h"

namespace quorate::sim::core {

/// Returns when the reverted member can reach all others again. Throws RuleBroken.
void revert_one_member(World& world, std::uint64_t seed);

}  // namespace quorate::sim::core
