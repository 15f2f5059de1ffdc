// Invariant: the shares of a budget's holders sum to at most its total. It applies whether their
// processes are running, stopped or suspended.
#pragma once

#include <algorithm>
#include <map>
#include <string>

#include "quorate/recipes/budget.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

/// Collects the holders of one instant.
class SharesFit {
public:
    explicit SharesFit(bool across_incarnations) : across_(across_incarnations) {}

    void add(IncarnationId incarnation, const Budget& budget) {
        Sum& sum = sums_[across_ ? IncarnationId{} : incarnation];
        sum.held += budget.held();
        // A holder that is cut off has not learned of a higher total.
        sum.total = std::max(sum.total, budget.total());
    }
    void check() const {
        for (const auto& [incarnation, sum] : sums_) {
            if (sum.held <= sum.total) continue;
            broken("the shares of a budget never exceed its total",
                   std::to_string(sum.held) + " of " + std::to_string(sum.total) + " are held");
        }
    }

private:
    struct Sum {
        std::uint64_t held = 0;
        std::uint64_t total = 0;
    };
    bool across_;
    std::map<IncarnationId, Sum> sums_;
};

}  // namespace quorate::sim
