#include "apps/registry/registry_import.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "apps/common/encoding.h"
#include "apps/common/json_input.h"
#include "apps/registry/many_changes.h"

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
        if (auto known = check_json_keys(*json, {"path", "data"}); !known) return known.error();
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
std::string path_above(const std::string& path) {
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
        const auto there = find_there();
        if (!there) return there.error();
        for (const InspectedNode& node : *there) {
            known_.emplace(node.path, node.withheld ? std::nullopt : std::optional(node.data));
        }
        for (const ImportedNode& node : nodes_) put(node);
        if (options_.trim) trim(*there);
        // Changes are sent only after the entire input has been parsed.
        if (auto sent = changes_.send(); !sent) return sent;
        if (options_.json || options_.dry_run) return Done{};
        std::cout << changed_ << " nodes created or changed";
        if (options_.trim) std::cout << ", " << removed_ << " removed";
        std::cout << '\n';
        return Done{};
    }

private:
    Result<> read_all() {
        TextLines lines(std::cin, longest_node_line);
        for (std::size_t number = 1; !lines.at_end(); ++number) {
            const auto line = lines.next();
            if (lines.bytes_read() > most_bytes_read) {
                return Error{ErrorCode::bad_argument, "standard input is longer than 16 GiB"};
            }
            const std::string where = "line " + std::to_string(number);
            if (!line)
                return Error{line.error().code, where + ": the input " + line.error().message};
            if (line->find_first_not_of(" \t") == std::string::npos) continue;
            if (line->size() >= longest_node_line) {
                return Error{ErrorCode::too_large, where + " is longer than 100 MiB"};
            }
            auto node = parse_node(*line);
            if (!node) return Error{node.error().code, where + ": " + node.error().message};
            nodes_.push_back(std::move(*node));
        }
        if (std::ferror(stdin) != 0) {
            return Error{ErrorCode::bad_argument, "cannot read standard input to its end"};
        }
        return Done{};
    }
    /// Fetches the existing nodes that the import may affect. For a short input without --trim,
    /// queries each input path separately. Otherwise fetches the smallest subtree that contains all
    /// input paths.
    Result<std::vector<InspectedNode>> find_there() {
        constexpr std::size_t few = 32;
        std::vector<InspectedNode> there;
        if (nodes_.size() > few || options_.trim) {
            auto all = inspector_.registry(shared_path(), all_levels);
            return all ? Result(std::move(all->nodes)) : all.error();
        }
        for (const auto& [path, data] : nodes_) {
            auto one = inspector_.registry(path);
            if (!one) return one.error();
            there.insert(there.end(), one->nodes.begin(), one->nodes.end());
        }
        return there;
    }
    std::string shared_path() const {
        std::string shared = nodes_.empty() ? "/" : nodes_.front().path;
        for (const auto& [path, data] : nodes_) {
            while (shared.size() > 1 && path != shared && !path.starts_with(shared + '/')) {
                shared = path_above(shared);
            }
        }
        return shared;
    }
    void put(const ImportedNode& node) {
        const std::string& path = node.path;
        const auto at = known_.find(path);
        if (at != known_.end() && (!node.data || at->second == node.data)) return;
        const std::string data = node.data.value_or("");
        const bool is_new = at == known_.end();
        if (is_new) {
            changes_.create(path, data);
        } else {
            changes_.set(path, data);
        }
        ++changed_;
        for (std::string way = path; is_new && way.size() > 1; way = path_above(way)) {
            known_.emplace(way, "");
        }
        known_[path] = data;
    }
    /// Queues the removal of each node that is below an imported node but is not in the input.
    /// Keeps ephemeral nodes, and the ancestors of ephemeral and imported nodes. `nodes` must list
    /// parents before children.
    void trim(const std::vector<InspectedNode>& nodes) {
        for (const auto& [path, data] : nodes_) {
            named_.insert(path);
            for (std::string way = path; way.size() > 1; way = path_above(way)) {
                needed_.insert(way);
            }
        }
        for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
            const std::string& path = node->path;
            if (node->ephemeral || needed_.contains(path) || !is_below_named(path)) {
                needed_.insert(path_above(path));
                continue;
            }
            changes_.remove(path);
            ++removed_;
        }
    }
    bool is_below_named(std::string path) const {
        while (path.size() > 1) {
            path = path_above(path);
            if (named_.contains(path)) return true;
        }
        return false;
    }

    Inspector& inspector_;
    const InspectCommandOptions& options_;
    std::vector<ImportedNode> nodes_;  ///< the parsed input
    /// Each known node's data once the changes queued by put() are applied; nullopt if an ACL hides
    /// the existing data.
    std::map<std::string, std::optional<std::string>> known_;
    std::set<std::string> named_;  ///< the paths in the input
    /// Paths that trim() must keep: input paths and kept nodes' ancestors
    std::set<std::string> needed_;
    ManyChanges changes_;
    std::size_t changed_ = 0;
    std::size_t removed_ = 0;
};

}  // namespace

Result<> import_nodes(Inspector& inspector, const InspectCommandOptions& options) {
    return Import(inspector, options).run();
}

}  // namespace quorate::apps
