#include "apps/page/network_paths.h"

#include <algorithm>
#include <tuple>

#include "apps/common/path_output.h"
#include "apps/page/text.h"
#include "health/diagnosis.h"

namespace quorate::apps::page {

Json describe_paths(const std::vector<const StatusSample*>& members) {
    constexpr std::size_t max_rows = 100;
    std::vector<std::pair<const InspectedStatus*, const PathStatus*>> rows;
    for (const StatusSample* member : members) {
        for (const PathStatus& path : member->response->paths)
            rows.emplace_back(member->response.get(), &path);
    }
    std::ranges::sort(rows, {}, [](const auto& row) {
        return std::tuple(!health::is_faulty(*row.second),
                          std::tie(row.first->name, row.second->name, row.second->endpoint));
    });
    Json table = Json::array();
    for (const auto& [from, path] : rows) {
        if (table.size() == max_rows) break;
        table.push_back(describe_path(*path));
        table.back().update({{"name", as_text(path->name)},
                             {"endpoint", as_text(path->endpoint)},
                             {"from", as_text(from->name)},
                             {"faulty", health::is_faulty(*path)}});
    }
    return {{"paths", table}, {"paths_left_out", rows.size() - table.size()}};
}

}  // namespace quorate::apps::page
