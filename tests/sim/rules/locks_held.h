// Invariant: a lock has at most one holder, and its fencing token never decreases.
//
// As in quorate::Lock::held(), a component holds the lock if its node is first in the queue that
// its member has published, and its session lease is valid by its own clock. This applies whether
// the process is running, stopped or suspended.
#pragma once

#include <map>
#include <set>
#include <string>

#include "registry/tree.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class LocksHeld {
public:
    /// The path of the lock for which all components contend.
    static constexpr const char* queue = "/lock";

    explicit LocksHeld(bool across_incarnations) : across_(across_incarnations) {}

    /// Returns the node of `session` in the lock's queue, or null if it has none.
    static const registry::Node* find_own(const registry::Tree& shown, std::uint64_t session);

    /// Returns the oldest node in the lock's queue, or null if the queue is empty.
    static const registry::Node* find_first(const registry::Tree& shown);

    /// Records that the component has released the lock. Its node may still exist.
    void released(Life life) { released_.insert(life); }
    bool holds(Life life) const { return held_.contains(life); }
    void died(Life life);
    /// Checks the lock invariants for process `life` after a loop iteration. Its session lease
    /// expires at the simulated time `end`.
    void looked(Life life, IncarnationId incarnation, const registry::Tree& shown,
                std::uint64_t session, Nanos end, Nanos now);

private:
    struct Held {
        IncarnationId incarnation;
        std::uint64_t token = 0;
        Nanos end{};
    };
    void expect_alone(Life life, const Held& held, Nanos now) const;

    bool across_;
    std::map<Life, Held> held_;
    std::set<Life> released_;
    /// The highest fencing token seen in each incarnation.
    std::map<IncarnationId, std::uint64_t> tokens_;
};

}  // namespace quorate::sim
