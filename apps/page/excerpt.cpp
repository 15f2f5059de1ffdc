#include "apps/page/excerpt.h"

#include <algorithm>
#include <deque>
#include <map>

#include "apps/page/text.h"
#include "apps/query/query_options.h"

namespace quorate::apps::page {

namespace {

constexpr std::size_t most_nodes = 500;
/// The most children shown per node when the registry is too large to show completely.
constexpr std::size_t most_children = 50;
constexpr int most_questions = 40;
constexpr std::size_t shown_data = 120;
/// Passed as `enough_bytes`, this makes Inspector::registry() stop after the first response. A
/// response holds up to 1024 nodes and about 256 KiB, or a single larger node.
constexpr std::uint64_t one_answer = 1;

/// Returns a sort key for depth-first order: a node's descendants come before its next sibling.
std::string order_of(std::string path) {
    std::ranges::replace(path, '/', '\0');
    return path;
}

Json describe_node(const InspectedNode& node, bool hides_data) {
    const std::size_t bytes = hides_data ? 0 : node.data.size();
    const bool is_root = node.path == "/";
    return {{"path", as_text(node.path)},
            {"name", as_text(node.path.substr(node.path.rfind('/') + 1), shown_data)},
            {"depth", is_root ? 0 : std::ranges::count(node.path, '/')},
            {"data", node.withheld || hides_data ? Json() : Json(as_text(node.data, shown_data))},
            {"bytes", bytes},
            {"cut", bytes > shown_data},
            {"version", node.version},
            {"ephemeral", node.ephemeral},
            {"children", node.children}};
}

bool is_whole(const std::vector<InspectedNode>& nodes) {
    std::uint64_t all = 1;
    for (const InspectedNode& node : nodes) all += node.children;
    return all == nodes.size();
}

}  // namespace

Result<Excerpt> read_excerpt(Inspector& inspector, bool hides_data,
                             const std::function<bool()>& goes_on) {
    const auto whole = inspector.registry("/", all_levels, one_answer);
    if (!whole) return whole.error();
    Excerpt excerpt{Json::array(), whole->changed_at};
    if (whole->nodes.size() <= most_nodes && is_whole(whole->nodes)) {
        for (const InspectedNode& node : whole->nodes)
            excerpt.nodes.push_back(describe_node(node, hides_data));
        return excerpt;
    }
    std::map<std::string, Json> read;
    std::deque<std::string> parents{"/"};
    for (int asked = 0;
         asked < most_questions && !parents.empty() && read.size() < most_nodes && goes_on();
         ++asked, parents.pop_front()) {
        const auto family = inspector.registry(parents.front(), 1, one_answer);
        if (!family) return family.error();
        for (std::size_t i = 0; i < std::min(family->nodes.size(), 1 + most_children); ++i) {
            const InspectedNode& node = family->nodes[i];
            read[order_of(node.path)] = describe_node(node, hides_data);
            if (i > 0 && node.children > 0) parents.push_back(node.path);
        }
    }
    for (auto& [order, node] : read) excerpt.nodes.push_back(std::move(node));
    return excerpt;
}

}  // namespace quorate::apps::page
