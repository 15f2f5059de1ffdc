// Computes the max-min fair shares of a budget. Every holder runs the same computation on the same
// registry, so no holder has to assign the shares.
#pragma once

#include <span>
#include <vector>

#include "group/budget/layout.h"

namespace quorate::group::budget {

struct Range {
    Amount least = 0;
    Amount most = 0;
};

/// Returns one amount in each range, so that their sum is as near to `pool` as possible and the
/// smallest amounts are as large as possible. Earlier ranges get the indivisible remainder.
std::vector<Amount> fill(std::span<const Range> ranges, Amount pool);

/// The amounts above the floor, in the order of State::holders.
struct Shares {
    /// Each holder's share once all holders have adjusted. A hung holder keeps its claim.
    std::vector<Amount> fair;
    /// The amount that each holder may claim now: its claim, raised towards `fair` from the free
    /// amount. The values stay the same as holders make those claims, so they need no coordination.
    std::vector<Amount> next;
};

/// Shares `pool`, the amount above the floors. Requires State::terms.
Shares compute_shares(const State& state, Amount pool);

}  // namespace quorate::group::budget
