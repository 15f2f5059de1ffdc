// Combines the network paths that the members report into the page's table and warnings.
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
    /// Sets the fields `paths` and `paths_left_out` of `now`, and adds a warning for each kind of
    /// fault that has lasted. `members` has one response per member. The result changes only once
    /// per second, so that the figures are legible and browsers reload the data no more often.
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
