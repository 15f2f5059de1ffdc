// What a member answered to questions from outside, as lines: JSON, or to be read by people. Pure.
#pragma once

#include <string>

#include "apps/common/event_output.h"
#include "apps/common/screen.h"
#include "quorate/inspector.h"
#include "standby/json.h"

namespace quorate::apps {

/// Returns true if the group may have changed without the member's knowledge, for lack of a quorum.
bool is_stale(const GroupStatus& status);
inline constexpr const char* stale_view =
    "without a quorum, this member's view of the others may be outdated";

/// `groups`: one object each, and a paragraph each. `looked`: where they were looked for.
std::vector<Json> describe_groups(const std::vector<FoundGroup>& groups);
std::string readable_groups(const std::vector<FoundGroup>& groups, const InspectorOptions& looked);

/// `status`: everything, as the reply to a member's own `status` has it, and who answered.
Json describe_status(const InspectedStatus& inspected);
std::string readable_status(const InspectedStatus& inspected, const Screen& screen = {});

/// `members`: one object each, and a table.
std::vector<Json> describe_members(const InspectedStatus& inspected);
std::string readable_members(const InspectedStatus& inspected, const Screen& screen = {});

/// `elections`: one object each, oldest first, and a paragraph each.
std::vector<Json> describe_elections(const InspectedElections& inspected);
std::string readable_elections(const InspectedElections& inspected);
std::string readable_history(const standby::Switchovers& history);

/// `polls`: one object or one paragraph per poll, oldest first.
std::vector<Json> describe_polls(const InspectedPolls& inspected);
std::string readable_polls(const InspectedPolls& inspected);

/// A node's data; null where they are withheld.
Json describe_data(const InspectedNode& node);

/// Those fields of `now` that are not as they were, without those that change all the time.
Json changes_between(const Json& before, const Json& now);

/// One line, whatever is in it.
std::string json_line(const Json& json);

}  // namespace quorate::apps
