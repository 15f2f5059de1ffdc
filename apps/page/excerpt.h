// As much of a group's registry as a page shows. A large one is read from the top, so that no
// crowded node hides its neighbours.
#pragma once

#include <cstdint>
#include <functional>

#include "apps/common/event_output.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

struct Excerpt {
    Json nodes;                    ///< each behind its parent, sorted by name
    std::uint64_t changed_at = 0;  ///< of the whole registry, when the reading began
};

/// Asks a few dozen questions at most, while `goes_on`. The errors are the inspector's.
Result<Excerpt> read_excerpt(Inspector& inspector, const std::function<bool()>& goes_on);

}  // namespace quorate::apps::page
