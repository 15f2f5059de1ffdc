// Invariant: every member in a roster supports the group's protocol level.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "consensus/state_machine.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class LevelsUnderstood {
public:
    /// Checks a member that supports protocol levels up to `understood`, after it has applied new
    /// entries. Returns true the first time that a rise of the group's level is observed.
    bool look(const std::string& who, MemberId id, const consensus::StateMachine& machine,
              std::uint16_t understood) {
        // An evicted member is exempt: it may still apply the entry that raises the protocol level.
        if (machine.level() > understood && machine.find_member(id) != nullptr) {
            broken("nobody is in a group that it doesn't understand",
                   who + " knows level " + std::to_string(understood) + ", and its group goes by " +
                       std::to_string(machine.level()));
        }
        const auto [seen, first] =
            seen_.try_emplace(machine.founding().incarnation, machine.level());
        if (first || machine.level() <= seen->second) return false;
        seen->second = machine.level();
        return true;
    }

private:
    std::map<IncarnationId, std::uint16_t> seen_;
};

}  // namespace quorate::sim
