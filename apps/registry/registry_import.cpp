#include <algorithm>
#include <array>
#include <cstdio>
#include <iostream>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "apps/common/encoding.h"
#include "apps/common/json_input.h"
#include "apps/registry/many_changes.h"
#include "apps/registry/operations.h"

namespace quorate::apps {

namespace {

struct ImportedNode {
    std::string path;
    std::optional<std::string> data;  ///< if absent, an existing node keeps its data
};

/// The maximum size of the input. It leaves room for the export of a full registry, whose data
/// grows when it is encoded as base64.
constexpr std::uint64_t most_bytes_read = std::uint64_t{16} << 30;
/// The maximum length of an input line. It exceeds the size of the largest node's data in any JSON
/// encoding.
constexpr std::size_t longest_node_line = std::size_t{100} << 20;

/// Returns true if `line` has exactly the fields that `tree -o json` and `get -o json` print.
/// Import ignores the metadata (such as `version`) in such a line, because it only describes the
/// source node. In any other line, metadata is rejected, because import cannot set it.
bool is_node_description(const Json& line) {
    constexpr std::array fields = {"path",       "data",       "version",
                                   "ephemeral",  "children",   "created_at",
                                   "changed_at", "created_ms", "changed_ms"};
    return line.size() == fields.size() &&
           std::ranges::all_of(fields, [&](const char* field) { return line.contains(field); });
}

/// Parses a line that is not blank.
Result<ImportedNode> parse_node(const std::string& line) {
    if (line[line.find_first_not_of(" \t")] == '[') {
        return Error{ErrorCode::bad_argument,
                     "expected one JSON object per line, found a JSON array: convert it with "
                     "jq -c '.[]'"};
    }
    const auto json = parse_strict_json(line);
    if (!json) return json.error();
    if (!is_node_description(*json)) {
        static const std::vector<std::string> keys{"path", "data"};
        if (auto known = check_json_keys(*json, keys); !known) return known.error();
    } else if (json->at("ephemeral") != false) {
        return Error{
            ErrorCode::bad_argument,
            "an ephemeral node cannot be imported: remove the line, or create the input with "
            "quorate registry export, which omits ephemeral nodes"};
    }
    auto path = json_string_at(*json, "path");
    if (!path) return path.error();
    ImportedNode node{std::move(*path), std::nullopt};
    if (json->contains("data")) {
        auto data = json_bytes_at(*json, "data");
        if (!data) return data.error();
        node.data = std::move(*data);
    }
    if (auto why = Transaction{}.create(node.path, node.data.value_or("")).problem()) return *why;
    return node;
}

/// Returns the path of the parent node. For the root, returns the root.
std::string_view path_above(std::string_view path) {
    return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

class Import {
public:
    Import(Inspector& inspector, const InspectCommandOptions& options)
        : inspector_(inspector), options_(options), changes_(inspector, options) {}

    Result<> run() {
        if (auto read = read_all(); !read) {
            return Error{read.error().code, "nothing was imported: " + read.error().message};
        }
        if (auto queued = queue_writes(); !queued) return queued;
        if (auto queued = options_.trim ? queue_removals() : Result<>(Done{}); !queued)
            return queued;
        // Changes are sent only after the entire input has been parsed.
        if (auto sent = changes_.send(); !sent) return sent;
        if (options_.json || options_.dry_run) return Done{};
        std::cout << changed_ << " nodes created or changed";
        if (options_.trim) std::cout << ", " << removed_ << " removed";
        std::cout << '\n';
        return Done{};
    }

private:
    /// Each known node's data once the queued changes are applied; nullopt if an ACL hides the
    /// existing data, or if it was not read to its end.
    using DataByPath = std::unordered_map<std::string_view, std::optional<std::string_view>>;

    Result<> read_all() {
        TextLines lines(std::cin, longest_node_line);
        for (std::size_t number = 1; !lines.at_end(); ++number) {
            const auto line = lines.next();
            if (lines.bytes_read() > most_bytes_read) {
                return Error{ErrorCode::bad_argument, "standard input is longer than 16 GiB"};
            }
            const auto where = [number] { return "line " + std::to_string(number); };
            if (!line)
                return Error{line.error().code, where() + ": the input " + line.error().message};
            if (line->find_first_not_of(" \t") == std::string::npos) continue;
            if (line->size() >= longest_node_line) {
                return Error{ErrorCode::too_large, where() + " is longer than 100 MiB"};
            }
            auto node = parse_node(*line);
            if (!node) return Error{node.error().code, where() + ": " + node.error().message};
            nodes_.push_back(std::move(*node));
        }
        if (std::ferror(stdin) != 0) {
            return Error{ErrorCode::bad_argument, "cannot read standard input to its end"};
        }
        return Done{};
    }
    /// Queues a change for each input line that differs from the registry.
    Result<> queue_writes() {
        // Data that is longer than the input's differs from it, so the rest is not needed.
        std::vector<SubtreeQuery> queries;
        queries.reserve(nodes_.size());
        for (const auto& [path, data] : nodes_) {
            queries.push_back({path, 0, static_cast<std::uint32_t>(data ? data->size() : 0)});
        }
        const auto existing = inspector_.subtrees(queries);
        if (!existing) return existing.error();
        DataByPath known(nodes_.size());
        for (const InspectedNode& node : existing->nodes) {
            std::optional<std::string_view>& data = known[node.path];
            if (!node.withheld && node.omitted_bytes == 0) data = node.data;
        }
        for (const ImportedNode& node : nodes_) put(node, known);
        return Done{};
    }
    void put(const ImportedNode& node, DataByPath& known) {
        const auto [at, is_new] = known.try_emplace(node.path);
        if (!is_new && (!node.data || at->second == *node.data)) return;
        at->second = node.data ? std::string_view(*node.data) : std::string_view();
        ++changed_;
        if (!is_new) return changes_.set(node.path, *node.data);
        changes_.create(node.path, node.data.value_or(""));
        // The creation also makes the missing ancestors, without data.
        std::string_view ancestor = path_above(node.path);
        while (known.try_emplace(ancestor, "").second) ancestor = path_above(ancestor);
    }
    /// Queues the removal of each node that is below an imported node but is not in the input.
    /// Keeps ephemeral nodes, and the ancestors of ephemeral and imported nodes.
    Result<> queue_removals() {
        std::set<std::string_view> named;
        for (const ImportedNode& node : nodes_) named.insert(node.path);
        std::set<std::string_view> needed = named;
        std::vector<SubtreeQuery> queries;
        for (const std::string_view path : named) {
            bool is_topmost = true;
            for (std::string_view ancestor = path; ancestor.size() > 1 && is_topmost;) {
                ancestor = path_above(ancestor);
                needed.insert(ancestor);
                is_topmost = !named.contains(ancestor);
            }
            if (is_topmost) queries.push_back({std::string(path), all_levels, 0});
        }
        const auto existing = inspector_.subtrees(queries);
        if (!existing) return existing.error();
        // In reverse order, children come before their parents.
        for (auto node = existing->nodes.rbegin(); node != existing->nodes.rend(); ++node) {
            if (node->ephemeral || needed.contains(node->path)) {
                needed.insert(path_above(node->path));
                continue;
            }
            changes_.remove(node->path);
            ++removed_;
        }
        return Done{};
    }

    Inspector& inspector_;
    const InspectCommandOptions& options_;
    std::vector<ImportedNode> nodes_;  ///< the parsed input
    ManyChanges changes_;
    std::size_t changed_ = 0;
    std::size_t removed_ = 0;
};

}  // namespace

Result<> import_nodes(const Tool& tool) {
    return Import(tool.inspector, tool.options).run();
}

}  // namespace quorate::apps
