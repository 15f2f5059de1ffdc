// The dimension `pair` while the random faults last: clean stops, fences, an operator's key switch,
// calls of continue_alone() that must be refused, and the writes for PairWrites. It uses its own
// random stream.
//
// Every statement is truthful: a member that may continue alone makes the call only after the other
// machine has lost its power. That machine stays off until the call has taken effect.
#pragma once

#include <set>

#include "tests/sim/world/world.h"

namespace quorate::sim {

/// Returns a request that PairWrites tracks. `name` must be unique in the run.
io::Command tracked_write(const std::string& name);

class PairFaults {
public:
    PairFaults(World& world, std::uint64_t seed);

    void begin();
    void begin(Process& process);
    /// Starts the fence of a member that reports a silent peer.
    void turned(const Process& process);
    /// Ends the faults and the writes. Fenced machines may start again.
    void calm_down();

private:
    void strike_later();
    void strike();
    void stop(Node node);
    /// Cuts the power of the other machine, and then lets `process` continue alone.
    void fence(const Process& process);
    void continue_alone(Life life);
    void lift_fence_once_handled(Life caller, Node fenced);
    void write_later(Life life);

    World& world_;
    base::Random random_;
    bool has_fences_ = false;
    /// How much later than the active member the standby fences. At 0, a cut cable kills both.
    Nanos standby_delay_{};
    Life active_ = 0;             ///< the last lease holder
    std::set<Life> fencing_;      ///< the processes whose fence is due or running
    std::multiset<Node> fenced_;  ///< the machines that are kept off
    std::uint64_t written_ = 0;
    bool calm_ = false;
};

}  // namespace quorate::sim
