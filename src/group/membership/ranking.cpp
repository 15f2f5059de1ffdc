#include "group/membership/ranking.h"

#include <utility>

#include "consensus/recovery_id.h"

namespace quorate::group {

namespace {

using wire::Ground;

bool is_group_of_one(const wire::Standing& side) {
    return side.seniority->size == 1 && !side.seniority->grows;
}

/// Returns whether `earlier` survives a split with `later`, which has the later date.
Ranking rank_earlier(const wire::Standing& earlier, const wire::Standing& later) {
    // An incarnation that has committed nothing only seems to have data: its first requests.
    const bool only_later_has_data = earlier.empty && !later.empty && later.token_epoch != 0;
    if (!earlier.seniority || !later.seniority) {
        // A Hello to a former fellow member has no Seniority. No verdict rests on this estimate.
        if (later.recovered) return {false, Ground::recovery};
        return only_later_has_data ? Ranking{false, Ground::data} : Ranking{true, Ground::date};
    }
    const wire::Seniority& first = *earlier.seniority;
    const wire::Seniority& second = *later.seniority;
    const bool is_predecessor =
        later.recovered && consensus::may_share_origin(later.incarnation, earlier.incarnation);
    if (!is_predecessor) {
        if (is_group_of_one(earlier) && second.size > 1) return {false, Ground::size};
        if (is_group_of_one(later) && first.size > 1) return {true, Ground::size};
    }
    if (later.recovered) {
        const bool was_needless = first.led_for > second.age && (is_predecessor || !earlier.empty);
        return {was_needless, was_needless ? Ground::kept_quorum : Ground::recovery};
    }
    if (only_later_has_data) return {false, Ground::data};
    if (later.empty && !earlier.empty && earlier.token_epoch != 0) return {true, Ground::data};
    return {first.age >= second.age, Ground::age};
}

}  // namespace

bool has_earlier_date(const wire::Standing& one, const wire::Standing& other) {
    return std::pair(one.epoch, one.incarnation) < std::pair(other.epoch, other.incarnation);
}

Ranking rank(const wire::Standing& one, const wire::Standing& other) {
    if (one.incarnation == other.incarnation) return {};
    const bool is_earlier = has_earlier_date(one, other);
    const Ranking earlier = rank_earlier(is_earlier ? one : other, is_earlier ? other : one);
    return {earlier.prevails == is_earlier, earlier.ground};
}

std::string_view describe(Ground ground) {
    switch (ground) {
        case Ground::size:
            return "a group of size 1 yields to a larger group of the same name";
        case Ground::kept_quorum:
            return "the group has kept its quorum since before the member from `quorate recover` "
                   "first started";
        case Ground::recovery:
            return "`quorate recover` has replaced the earlier incarnation";
        case Ground::data:
            return "only the survivor holds data";
        case Ground::age:
            return "the survivor has existed for longer";
        case Ground::date:
            break;
    }
    return "the survivor's founding date is earlier";
}

}  // namespace quorate::group
