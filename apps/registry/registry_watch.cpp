#include <cstdint>
#include <iostream>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "apps/common/event_output.h"
#include "apps/common/option_words.h"
#include "apps/common/subcommand.h"
#include "apps/query/query_output.h"
#include "apps/query/reader_watch.h"
#include "apps/registry/operations.h"

namespace quorate::apps {

namespace {

/// Reads the node at `path` with its data, and then again with its children but without any data.
Result<InspectedRegistry> read_with_children(Inspector& inspector, const std::string& path) {
    return inspector.subtrees({{path}, {path, 1, 0}});
}

/// The state of a node and its children at one poll.
struct Seen {
    std::optional<InspectedNode> node;
    std::map<std::string, std::uint64_t> children;  ///< each child's created_at, by name

    /// `nodes` come from read_with_children().
    static Seen of(const std::vector<InspectedNode>& nodes) {
        Seen seen;
        for (const InspectedNode& node : nodes) {
            if (!seen.node) {
                seen.node = node;
            } else if (node.path != seen.node->path) {
                seen.children.emplace(node.path.substr(node.path.rfind('/') + 1), node.created_at);
            }
        }
        return seen;
    }
    /// Returns the names of this node's children that are absent from `other`, or that have a
    /// different `created_at` there because they were removed and created again.
    Json beyond(const Seen& other) const {
        Json names = Json::array();
        for (const auto& [name, made] : children) {
            const auto known = other.children.find(name);
            if (known == other.children.end() || known->second != made) names.push_back(name);
        }
        return names;
    }
    /// Returns true if `alone`, the node fetched without its children, proves that neither the node
    /// nor its list of children has changed.
    bool is_as_known(const std::vector<InspectedNode>& alone) const {
        if (!node || alone.empty()) return !node && alone.empty();
        const InspectedNode& now = alone.front();
        return now.created_at == node->created_at && now.changed_at == node->changed_at &&
               now.children_changed_at == node->children_changed_at;
    }
    bool is(const Seen& other) const {
        if (node.has_value() != other.node.has_value() || children != other.children) return false;
        return !node || (node->created_at == other.node->created_at &&
                         node->changed_at == other.node->changed_at);
    }
};

Json describe(const std::string& path, const Seen& before, const Seen& now) {
    Json names = Json::array();
    for (const auto& [name, made] : now.children) names.push_back(name);
    return {{"event", "node"},
            {"path", path},
            {"exists", now.node.has_value()},
            {"data", describe_data(now.node.value_or(InspectedNode()))},
            {"version", now.node ? now.node->version : 0},
            {"children", std::move(names)},
            {"joined", now.beyond(before)},
            {"left", before.beyond(now)}};
}

}  // namespace

Result<> watch_node(const Tool& tool) {
    Inspector& inspector = tool.inspector;
    const std::string& path = tool.path;
    // Registry responses do not name the group, so the name comes from a status query.
    const auto member_status = inspector.status();
    if (!member_status) return member_status.error();
    const auto print = [&](const Json& event) {
        std::cout << format_line(tool.options.json ? Style::json : Style::readable,
                                 member_status->group, event)
                  << std::flush;
    };
    const auto first = read_with_children(inspector, path);
    if (!first) return first.error();
    Seen known = Seen::of(first->nodes);
    print(describe(path, {}, known));
    bool is_silent = false;
    while (wait_for_next_poll(tool.options.interval)) {
        auto read = inspector.subtrees({{path, 0, 0}});  // only the node's metadata
        const bool has_changed = read && !known.is_as_known(read->nodes);
        if (has_changed) read = read_with_children(inspector, path);
        if (!read) {
            // The member may be restarting or partitioned for a moment, so keep polling.
            if (std::exchange(is_silent, true)) continue;
            const std::string message = translate_option_names(read.error().message);
            print({{"event", "silent"}, {"path", path}, {"message", message}});
            complain("registry", "warning: the watch is interrupted: " + read.error().message);
            continue;
        }
        if (std::exchange(is_silent, false)) print({{"event", "answers"}, {"path", path}});
        if (!has_changed) continue;
        Seen now = Seen::of(read->nodes);
        if (!now.is(known)) print(describe(path, known, now));
        known = std::move(now);
    }
    return Done{};
}

}  // namespace quorate::apps
