// The id of an incarnation that `quorate recover` creates names the *origin* of its data: the low
// 32 bits of the id of the incarnation that was founded with that data. The origin is part of the
// id, so that members of every version preserve it.
#pragma once

#include <cstdint>

#include "quorate/id.h"

namespace quorate::consensus {

inline constexpr std::uint64_t origin_bits = 0xffff'ffff;

/// Returns the random id `fresh` with the origin of `predecessor` in both of its words. The
/// repetition distinguishes it from the wholly random id of a recovery by a version before 0.4.0.
inline IncarnationId recovery_id(IncarnationId fresh, IncarnationId predecessor) {
    const std::uint64_t origin = predecessor.low & origin_bits;
    return {(fresh.high & ~origin_bits) | origin, (fresh.low & ~origin_bits) | origin};
}

/// Returns false if the id `recovery` shows that its data has another origin than `other`'s.
inline bool may_share_origin(IncarnationId recovery, IncarnationId other) {
    const bool names_origin = ((recovery.high ^ recovery.low) & origin_bits) == 0;
    return !names_origin || ((recovery.low ^ other.low) & origin_bits) == 0;
}

}  // namespace quorate::consensus
