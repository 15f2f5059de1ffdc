// The dimension `readiness`: components call set_ready(), and toggle it while the faults last. It
// uses its own random stream.
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class Readiness {
public:
    Readiness(World& world, std::uint64_t seed);

    void begin(Process& process);
    /// Ends the toggling, and makes a member ready that is sure to get a vote. The others stay as
    /// they are, so that the lease has to move. Processes that start later are ready.
    void calm_down();
    void make_all_ready();

private:
    void set(Process& process, bool ready);
    void toggle_later(Life life, bool ready);

    World& world_;
    base::Random random_;
    Nanos toggle_gap_{};
    bool is_mixed_ = false;  ///< If true, some components never call set_ready().
    bool calm_ = false;
    std::set<Life> unready_;
};

}  // namespace quorate::sim
