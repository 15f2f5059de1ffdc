// Rule: what a component reads of its registry never goes back: within an incarnation, the number
// of the last change that its member shows only grows.
//
// Not from one to the next: who has stopped for long may know a later one than those who founded
// anew without it, by a clock that was set back.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class ReadsGoForward {
public:
    /// After a turn. `changed_at`: the number of the last change; 0: there was none.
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
