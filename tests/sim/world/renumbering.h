// In some seeds, changes the address of one machine or of all at once, as a DHCP server might. A
// new address may have belonged to another machine. Uses its own random stream.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class Renumbering {
public:
    Renumbering(World& world, std::uint64_t seed) : world_(world), random_(seed) {}

    /// Schedules address changes until the profile's fault phase ends.
    void begin();

private:
    void strike();

    World& world_;
    base::Random random_;
};

}  // namespace quorate::sim
