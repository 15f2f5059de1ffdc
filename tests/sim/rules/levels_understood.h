// Rule: nobody is in the roster of a group that goes by what it doesn't understand.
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
    /// After a turn in which a member that understands `understood` has applied what is new.
    /// Whether its group has moved on, as far as anybody has seen.
    bool look(const std::string& who, MemberId id, const consensus::StateMachine& machine,
              std::uint16_t understood) {
        // One that was evicted may learn from the log that it is left behind.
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
