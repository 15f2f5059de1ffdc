// The dimension `busy`: components are busy or hung, alone or all at once, and read the registry
// only when they dispatch. It uses its own random stream.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "tests/sim/rules/lease_has_data.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

class BusyComponents {
public:
    BusyComponents(World& world, std::uint64_t seed);

    /// Starts the random hangs.
    void begin();
    void begin(Process& process);
    /// Checks the lease as the component sees it, and each move of an unseen lease.
    void turned(Process& process);
    void calm_down() { calm_ = true; }
    /// Hangs a component of a settled group that has the lease, or is about to get it. Throws
    /// RuleBroken unless the lease stays or moves as documented. Returns false if it did nothing.
    bool run_drill();
    /// Waits until the lease, if a member holds it, has returned to the highest priority.
    void await_priorities() {
        if (find_holder() != nullptr) await_preferred_holder();
    }
    /// Makes the components ignore the registry from now on.
    void stop_reading();

private:
    struct Component {
        bool reads_registry = false;
        bool will_dispatch = false;
        registry::Tree tree;  ///< the tree that the component reads
        IncarnationId in;
        std::uint64_t position = 0;  ///< the last change that `tree` includes
        std::pair<IncarnationId, std::uint64_t> seen_lease;  ///< with its term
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
    Process* find_holder() const;
    /// Returns the members other than `holder` to which leadership can be transferred.
    std::vector<Process*> successors_of(const Process& holder) const;
    Process& await_preferred_holder();
    void expect_lease_to_stay(Process& holder);
    void expect_lease_to_move(Life hung);
    void transfer_leadership(Life from, Life to);

    World& world_;
    base::Random random_;
    std::map<Life, Component> components_;
    LeaseHasData data_;
    bool calm_ = false;
    bool has_stopped_ = false;
};

}  // namespace quorate::sim
