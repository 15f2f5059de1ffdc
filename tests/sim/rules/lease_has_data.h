// Checks the lease as a component sees it: while am_leader() is true, what the component reads
// includes everything that any member applied in an earlier term.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "quorate/id.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

/// `data` names the registry or a state machine. A `position` grows with each write to it.
class LeaseHasData {
public:
    /// Records that a member in `term` has reached `position`.
    void reached(IncarnationId in, std::uint64_t term, const std::string& data,
                 std::uint64_t position) {
        std::uint64_t& furthest = positions_[{in, data}][term];
        furthest = std::max(furthest, position);
    }

    /// Throws RuleBroken if `holder`, which holds the lease of `term`, reads an outdated
    /// `position`.
    void check(const std::string& holder, IncarnationId in, std::uint64_t term,
               const std::string& data, std::uint64_t position) {
        for (const auto& [earlier, furthest] : positions_[{in, data}]) {
            if (earlier >= term) return;
            if (position >= furthest) continue;
            broken("the lease comes with the data",
                   holder + " holds the lease of term " + std::to_string(term) + " and reads " +
                       data + " at " + std::to_string(position) + ", but term " +
                       std::to_string(earlier) + " reached " + std::to_string(furthest));
        }
    }

private:
    std::map<std::pair<IncarnationId, std::string>, std::map<std::uint64_t, std::uint64_t>>
        positions_;
};

}  // namespace quorate::sim
