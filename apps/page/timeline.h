// Divides a group's past into the periods of its leaders, and the periods without one. An election
// record does not show a stop of the whole group, so this class also measures how long the page
// itself sees no leader. It does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "apps/common/event_output.h"
#include "quorate/elections.h"

namespace quorate::apps::page {

class Timeline {
public:
    /// Takes the most authoritative status, or null if no member responds. Returns true if the
    /// result of describe() may have changed.
    bool observe(const GroupStatus* status, std::int64_t now_ms);
    /// Returns the field `timeline` of /data. `elections` and the result are sorted newest first.
    Json describe(const std::vector<const ElectionRecord*>& elections) const;

private:
    using Leadership = std::pair<MemberId, std::uint64_t>;  ///< a leader and its term

    /// A time in which the page saw no leader.
    struct Gap {
        Leadership next;
        std::int64_t from_ms = 0;
        std::int64_t to_ms = 0;
        bool interrupts = false;  ///< true if `next` also came before it
        bool is_known = false;    ///< false if only the page may have been cut off
    };

    Leadership latest_;  ///< the last one that was observed
    std::optional<std::int64_t> leaderless_since_ms_;
    bool has_seen_leaderless_ = false;  ///< true if a member has responded since then
    std::vector<Gap> gaps_;             ///< oldest first
};

}  // namespace quorate::apps::page
