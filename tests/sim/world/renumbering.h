// Who gives machines other addresses in some seeds, as a DHCP server does: to one or to all at
// once, fresh ones or those that others had. It has dice of its own, beside the other faults.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class Renumbering {
public:
    Renumbering(World& world, std::uint64_t seed) : world_(world), random_(seed) {}

    /// It ends with the profile's chaos.
    void begin();

private:
    void strike();

    World& world_;
    base::Random random_;
};

}  // namespace quorate::sim
