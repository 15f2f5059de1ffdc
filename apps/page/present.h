// Derives a group's current state from its members' latest responses: the members, the leader and
// any problems. This code does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/common/event_output.h"
#include "apps/page/roster.h"
#include "apps/page/sample.h"
#include "health/diagnosis.h"

namespace quorate::apps::page {

class Present {
public:
    /// If `hides_data`, describe() omits the properties that the application has set.
    explicit Present(bool hides_data = false) : hides_data_(hides_data) {}

    /// Returns the fields of the JSON object at /data, except those of the history and the
    /// registry. The first element of `samples` is for the endpoint that the user specified, or
    /// else for the member found by discovery. The history's `findings` follow the others.
    Json describe(const std::string& group, const std::vector<StatusSample>& samples,
                  const std::vector<health::Finding>& findings, std::int64_t now_ms);
    /// Sets whether the registry holds a history of switch-overs. That marks a standby group even
    /// if none of its members runs a program.
    void set_has_switchovers(bool has) { has_switchovers_ = has; }
    /// Records that the group has run, although it may have ended before the first describe().
    void note_former_leader() { was_formed_ = true; }
    /// Returns true if the last describe() listed a member at `endpoint`, even a departed one.
    bool knows(const std::string& endpoint) const { return roster_.has_endpoint(endpoint); }

private:
    struct View;
    std::vector<health::Finding> diagnose(const View& view, const InspectedStatus& group,
                                          std::int64_t now_ms);
    std::uint32_t expected_size(const InspectedStatus& response, bool is_coordinated);

    bool hides_data_;
    Roster roster_;
    Json paths_;  ///< changes once per second, so that its numbers do not flicker
    std::int64_t paths_second_ = -1;
    /// When each faulty path was first reported, by the cause of its finding.
    std::map<std::string, std::int64_t> faulty_since_ms_;
    Json last_data_ = Json::object();  ///< the last known `machines` and `budgets`
    std::uint32_t most_alive_ = 0;     ///< the peak number of members of a leaderless group
    bool coordinated_ = true;
    bool was_formed_ = false;
    bool has_switchovers_ = false;
    bool is_standby_ = false;
};

}  // namespace quorate::apps::page
