// Ranks two incarnations of one group, to choose the survivor of a split
// (docs/internals/protocol.md, Split). Two members may know different ages, and so get different
// results. Rivals therefore lets only one of them decide.
#pragma once

#include <string_view>

#include "wire/frame.h"

namespace quorate::group {

struct Ranking {
    bool prevails = false;
    wire::Ground ground = wire::Ground::date;  ///< the rule that decided
};

/// Returns whether `one` precedes `other` by founding epoch, and then by id. All members agree on
/// this order, but it may differ from the order of their ages, because an epoch derives from a wall
/// clock.
bool has_earlier_date(const wire::Standing& one, const wire::Standing& other);

/// Returns whether the incarnation `one` survives a split with `other`. Swapping the arguments
/// gives the opposite result, unless both describe the same incarnation, which never prevails.
Ranking rank(const wire::Standing& one, const wire::Standing& other);

/// Returns the rule as a clause for messages.
std::string_view describe(wire::Ground ground);

}  // namespace quorate::group
