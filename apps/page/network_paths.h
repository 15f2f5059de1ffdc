// Builds the status page's table of network paths, and its warnings, from the members' reports.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "apps/page/findings.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

class NetworkPaths {
public:
    /// Adds the table of network paths to `now`, the status page's JSON object, and adds warnings
    /// about persistent faults to `findings`. `members` holds one status response per member.
    ///
    /// The table and the path warnings change at most once per second, so that the numbers do not
    /// flicker and browsers reload the data less often.
    void describe(const std::vector<const InspectedStatus*>& members, std::int64_t now_ms,
                  Json& now, Findings& findings);

private:
    struct Row {
        const InspectedStatus* from = nullptr;
        const PathStatus* path = nullptr;
    };

    void update_table(const std::vector<Row>& rows);
    void update_warnings(const std::vector<Row>& rows);

    std::int64_t second_ = -1;
    /// For each faulty path, by member and endpoint: the number of consecutive faulty samples.
    std::map<std::pair<MemberId, std::string>, int> faulty_samples_;
    Json table_ = Json::array();
    std::size_t left_out_ = 0;
    std::vector<std::string> warnings_;
};

}  // namespace quorate::apps::page
