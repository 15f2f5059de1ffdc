// The dimension `busy`: components are busy or hung, alone or all at once, and read the registry
// only when they dispatch. It uses its own random stream.
#pragma once

#include <map>

#include "tests/sim/rules/lease_has_data.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

class BusyComponents {
public:
    BusyComponents(World& world, std::uint64_t seed);

    /// Starts the random hangs.
    void begin();
    void begin(Process& process);
    /// Checks the lease as the component sees it, and the choice of a hung leader's successor.
    void turned(Process& process);
    void calm_down() { calm_ = true; }
    /// Hangs the lease holder of a settled group. Throws RuleBroken unless another component
    /// takes over, if there is one that can. Returns false if it did nothing.
    bool hang_the_holder();
    /// Makes the components ignore the registry from now on.
    void stop_reading();

private:
    struct Component {
        bool reads_registry = false;
        bool will_dispatch = false;
        registry::Tree tree;  ///< the tree that the component reads
        IncarnationId in;
        std::uint64_t position = 0;  ///< the last change that `tree` includes
        Nanos silent_since = base::never;
        Nanos long_silence_ended = base::long_ago;
    };

    bool is_on() const { return world_.profile().dimensions.busy && !has_stopped_; }
    void hang_later();
    void hang(Process& process, Nanos time);
    void dispatch_later(Process& process);
    void dispatch(Process& process);
    void check_registry(Process& process, Component& component);
    void check_successor(Process& process);

    World& world_;
    base::Random random_;
    std::map<Life, Component> components_;
    LeaseHasData data_;
    bool calm_ = false;
    bool has_stopped_ = false;
};

}  // namespace quorate::sim
