// Keeps the machines' wall clocks as time services do, and reports to the library what each service
// reports to the kernel. In a group of three or more, one machine's clock may be faulty.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class TimeServices {
public:
    /// Does nothing unless the seed has the dimension `clocks`.
    TimeServices(World& world, std::uint64_t seed);
    /// Repairs the faulty clock. The services keep running.
    void end_faults();

private:
    void discipline();
    void break_clock(Node node);

    World& world_;
    base::Random random_;
    std::optional<Node> faulty_;
    Nanos offset_{};  ///< of the faulty clock
};

}  // namespace quorate::sim
