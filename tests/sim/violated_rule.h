// Lets a test state which rule a checker reports.
#pragma once

#include <functional>
#include <string>

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

/// Returns the name of the rule that `action` violates, or "none".
inline std::string violated_rule(const std::function<void()>& action) {
    try {
        action();
    } catch (const RuleBroken& violation) {
        return violation.rule;
    }
    return "none";
}

}  // namespace quorate::sim
