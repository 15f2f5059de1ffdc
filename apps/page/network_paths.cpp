#include "apps/page/network_paths.h"

#include <algorithm>
#include <tuple>

#include "apps/common/path_output.h"
#include "apps/page/text.h"

namespace quorate::apps::page {

namespace {

constexpr std::size_t max_path_rows = 100;
/// Warn only after a path has been faulty in this many consecutive samples, because a path briefly
/// appears to be down whenever a process stalls.
constexpr int lasting_fault_samples = 3;

std::string path_warning(PathState state, const std::vector<std::string>& pairs) {
    const std::string between = some_of(pairs);
    if (state == PathState::down) return "A network path is down: " + between + ".";
    if (state == PathState::up) return "A network path loses many packets: " + between + ".";
    return "Only TCP works, so packet loss can cost the lease: " + between + ".";
}

}  // namespace

void NetworkPaths::describe(const std::vector<const InspectedStatus*>& members, std::int64_t now_ms,
                            Json& now, Findings& findings) {
    if (std::exchange(second_, now_ms / 1000) != now_ms / 1000) {
        std::vector<Row> rows;
        for (const InspectedStatus* member : members) {
            for (const PathStatus& path : member->paths) rows.push_back({member, &path});
        }
        std::ranges::sort(rows, {}, [](const Row& row) {
            return std::tuple(!is_faulty(*row.path),
                              std::tie(row.from->name, row.path->name, row.path->endpoint));
        });
        update_table(rows);
        update_warnings(rows);
    }
    now["paths"] = table_;
    now["paths_left_out"] = left_out_;
    for (const InspectedStatus* member : members) {
        if (member->datagram_problem.empty()) continue;
        findings.warning(as_text(member->name) + " has no UDP socket (" +
                         as_text(member->datagram_problem) + ").");
    }
    for (const std::string& warning : warnings_) findings.warning(warning);
}

void NetworkPaths::update_table(const std::vector<Row>& rows) {
    table_.clear();
    for (const Row& row : rows) {
        if (table_.size() == max_path_rows) break;
        Json entry = describe_path(*row.path);
        entry["name"] = as_text(row.path->name);
        entry["endpoint"] = as_text(row.path->endpoint);
        entry["from"] = as_text(row.from->name);
        entry["faulty"] = is_faulty(*row.path);
        table_.push_back(std::move(entry));
    }
    left_out_ = rows.size() - table_.size();
}

void NetworkPaths::update_warnings(const std::vector<Row>& rows) {
    auto before = std::exchange(faulty_samples_, {});
    std::map<PathState, std::vector<std::string>, std::greater<>> lasting;
    for (const Row& row : rows) {
        if (!is_faulty(*row.path)) continue;
        const std::pair key(row.from->status.id, row.path->endpoint);
        faulty_samples_[key] = std::min(before[key] + 1, lasting_fault_samples);
        if (faulty_samples_[key] < lasting_fault_samples) continue;
        std::vector<std::string>& pairs = lasting[row.path->state];
        std::string pair = as_text(row.from->name) + " to " + as_text(row.path->name);
        if (pairs.empty() || pairs.back() != pair) pairs.push_back(std::move(pair));
    }
    warnings_.clear();
    for (const auto& [state, pairs] : lasting) warnings_.push_back(path_warning(state, pairs));
}

}  // namespace quorate::apps::page
