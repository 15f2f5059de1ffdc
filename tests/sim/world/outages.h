// Long outages of the whole network, for seeds with Profile::outages, and their invariant: network
// faults alone lose no acknowledged write.
//
// CommittedEntries shows that an incarnation loses no write. So this class checks that, once every
// member has joined and knows all voters, no member ever leaves that incarnation.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class Outages {
public:
    Outages(World& world, std::uint64_t seed) : world_(world), random_(seed ^ 0x0a7a6e5ULL) {}

    void begin();
    /// Repeatedly cuts one of the packet networks or blocks UDP, if the world has such networks.
    void disturb_lans();
    /// Checks the invariant after a loop iteration of `process`.
    void turned(const Process& process);

private:
    bool is_complete(IncarnationId incarnation) const;
    void strike();

    World& world_;
    base::Random random_;
    IncarnationId complete_;  ///< Empty until the group is complete.
};

}  // namespace quorate::sim
