// Invariant: unreplicated messages do not displace other events from a full mailbox.
#pragma once

#include <algorithm>
#include <deque>

#include "io/event_budget.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

/// Checks a mailbox that holds `waiting` and has just rejected `event`.
inline void expect_decisions_first(const std::string& member, const Event& event,
                                   const std::deque<Event>& waiting) {
    using io::is_unreplicated;
    if (is_unreplicated(event)) return;
    const auto unreplicated =
        static_cast<std::size_t>(std::ranges::count_if(waiting, is_unreplicated));
    if (unreplicated <= waiting.size() * 9 / 10) return;
    broken("decisions keep a reserve in the mailbox",
           member + " has no room for another event beside " + std::to_string(unreplicated) +
               " unreplicated messages");
}

}  // namespace quorate::sim
