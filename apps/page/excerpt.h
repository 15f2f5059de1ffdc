// Reads the part of a group's registry that the page shows. A large registry is read breadth-first,
// so that a node with many children does not crowd out its siblings.
#pragma once

#include <cstdint>
#include <functional>

#include "apps/common/event_output.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

struct Excerpt {
    Json nodes;  ///< in depth-first order, with siblings sorted by name
    /// The registry's change counter (InspectedRegistry::changed_at) when the read began
    std::uint64_t changed_at = 0;
};

/// Reads the excerpt with at most a few dozen requests. Stops early if `goes_on` returns false.
/// Returns the inspector's error if a request fails. If `hides_data`, omits each node's data and
/// its size.
Result<Excerpt> read_excerpt(Inspector& inspector, bool hides_data,
                             const std::function<bool()>& goes_on);

}  // namespace quorate::apps::page
