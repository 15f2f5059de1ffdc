// Rule: a lock is never held by two, and the token that goes with it only grows.
//
// A component holds a lock as quorate::Lock::held() has it: among the nodes of the queue that its
// member has shown it, its own comes first, and its session is confirmed, by its own clock, whether
// it is running, stopped or suspended.
#pragma once

#include <map>
#include <set>
#include <string>

#include "registry/tree.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class LocksHeld {
public:
    /// The queue in which all contend.
    static constexpr const char* queue = "/lock";

    explicit LocksHeld(bool across_incarnations) : across_(across_incarnations) {}

    /// Its node among those that `life` was shown; null: none.
    static const registry::Node* find_own(const registry::Tree& shown, std::uint64_t session);

    /// The one whose turn it is; null: nobody queues.
    static const registry::Node* find_first(const registry::Tree& shown);

    /// The component gives it up, before its node is removed.
    void released(Life life) { released_.insert(life); }
    bool holds(Life life) const { return held_.contains(life); }
    void died(Life life);
    /// After a turn. `end`: when its session is confirmed no longer, in simulated time.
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
    std::map<IncarnationId, std::uint64_t> tokens_;  ///< the greatest of each incarnation
};

}  // namespace quorate::sim
