// Invariant: a member's ephemeral nodes exist only while the member is in the roster, and a
// client's only while its session exists.
#pragma once

#include <algorithm>
#include <string>

#include "consensus/state_machine.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

inline void expect_owners(const std::string& label, const consensus::StateMachine& machine) {
    const auto& sessions = machine.sessions();
    for (const auto& held : machine.registry().ephemerals()) {
        const std::uint64_t session = held.first;
        const bool lives = std::any_of(sessions.begin(), sessions.end(),
                                       [&](const auto& each) { return each.second == session; }) ||
                           machine.clients().find(session) != nullptr;
        if (lives) continue;
        broken("an ephemeral node goes with its member",
               label + " holds " + *held.second.begin() +
                   " of a member that is in the roster no more");
    }
}

}  // namespace quorate::sim
