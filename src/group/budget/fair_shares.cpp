#include "group/budget/fair_shares.h"

#include <algorithm>

namespace quorate::group::budget {

std::vector<Amount> fill(std::span<const Range> ranges, Amount pool) {
    // Returns what is left if all ranges are filled to `level`, or nullopt if the pool is too
    // small.
    const auto left_at = [&](Amount level) -> std::optional<Amount> {
        Amount left = pool;
        for (const Range& range : ranges) {
            const Amount amount = std::clamp(level, range.least, range.most);
            if (amount > left) return std::nullopt;
            left -= amount;
        }
        return left;
    };
    Amount level = 0;
    for (Amount highest = pool; level < highest;) {
        const Amount middle = highest - (highest - level) / 2;
        if (left_at(middle)) {
            level = middle;
        } else {
            highest = middle - 1;
        }
    }
    Amount remainder = left_at(level).value_or(0);
    std::vector<Amount> amounts;
    amounts.reserve(ranges.size());
    for (const Range& range : ranges) {
        const Amount extra = remainder > 0 && range.least <= level && level < range.most ? 1 : 0;
        remainder -= extra;
        amounts.push_back(std::clamp(level, range.least, range.most) + extra);
    }
    return amounts;
}

Shares compute_shares(const State& state, Amount pool) {
    std::vector<Range> ranges;
    ranges.reserve(state.holders.size());
    std::uint32_t present = 0;
    for (const Holder& holder : state.holders) {
        // The claim of a holder that is gone will be free soon, so no share is lowered for it.
        Range range;
        if (holder.is_present && ++present <= state.terms->holders) {
            range = holder.is_hung ? Range{holder.claim, holder.claim}
                                   : Range{0, excess_of(holder.want, state.terms->floor)};
        }
        ranges.push_back(range);
    }
    Shares shares{fill(ranges, pool), {}};
    for (std::size_t i = 0; i < ranges.size(); ++i) {
        const Amount claim = state.holders[i].claim;
        ranges[i] = {claim, std::max(claim, shares.fair[i])};
    }
    shares.next = fill(ranges, pool);
    return shares;
}

}  // namespace quorate::group::budget
