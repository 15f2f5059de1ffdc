// Invariant: registry reads are monotonic. Within an incarnation, the last change number that a
// component sees never decreases. It may decrease across incarnations, if the others refounded the
// group with a clock that was set back while this member was paused.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class ReadsGoForward {
public:
    /// Checks that the registry of process `life` has not moved backwards. `changed_at` is the
    /// number of the registry's latest change, or 0 if there is none.
    void shown(Life life, IncarnationId incarnation, std::uint64_t changed_at) {
        std::uint64_t& before = seen_[life][incarnation];
        if (changed_at < before) {
            broken("reads never go back",
                   "life " + std::to_string(life) + " shows change " + std::to_string(changed_at) +
                       " of " + brief(incarnation) + ", and has shown " + std::to_string(before));
        }
        before = changed_at;
    }
    void died(Life life) { seen_.erase(life); }

private:
    std::map<Life, std::map<IncarnationId, std::uint64_t>> seen_;
};

}  // namespace quorate::sim
