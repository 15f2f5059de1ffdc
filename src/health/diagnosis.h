// The rules that judge a group's health. `quorate status`, the live page and the metric
// quorate_finding show their result, and the alerts follow that metric (docs/reference/metrics.md).
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/inspector.h"

namespace quorate::health {

struct Kind {
    std::string_view name;
    std::string_view label;  ///< begins the line of `quorate status`
    std::string_view next_step;
    std::string_view headline = "Needs attention";
    bool is_critical = false;

    std::string_view severity() const { return is_critical ? "critical" : "warning"; }
};

/// The messages have no final full stop, and may quote unescaped text from members.
struct Finding {
    const Kind* kind = nullptr;
    std::string cause;
    /// The metric's further labels. Empty if the finding is about the group or the member itself.
    std::map<std::string, std::string> subject = {};
    std::string next_step = std::string(kind->next_step);
};

/// The facts that a caller knows beyond the status.
struct Background {
    bool was_formed = false;    ///< true if the group has had a leader
    bool has_programs = false;  ///< true for a standby group, even if all its controllers have left
    /// True if another member's status describes the group, so that only the member is judged.
    bool is_peer = false;
};

/// Returns the findings in one member's status, or none if all is well.
std::vector<Finding> diagnose(const InspectedStatus& member, const Background& background = {});
/// Returns every kind that diagnose() can report.
std::span<const Kind> kinds();

/// Returns whether the path is down, carries only TCP, or loses many datagrams.
bool is_faulty(const PathStatus& path);
/// Joins names into a short list: "ada", "ada and bob", "ada, bob, cleo and 7 more".
std::string some_of(const std::vector<std::string>& names);

}  // namespace quorate::health
