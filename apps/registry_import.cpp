#include "registry_import.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "encoding.h"
#include "event_output.h"
#include "many_changes.h"

namespace quorate::apps {

namespace {

using PathAndData = std::pair<std::string, std::string>;

/// A full registry's export: it is longer than its data, which may be written in base64.
constexpr std::uint64_t most_bytes_read = std::uint64_t{16} << 30;
/// No node has so much data, however they are written.
constexpr std::size_t longest_node_line = std::size_t{100} << 20;

/// Of a line that `export` wrote.
std::optional<PathAndData> parse_node(const std::string& line) {
    const Json node = Json::parse(line, nullptr, false);
    if (!node.is_object() || !node.contains("path") || !node["path"].is_string()) return {};
    std::string path = node["path"].get<std::string>();
    if (!path.starts_with('/')) return {};
    auto data = read_bytes(node.value("data", Json("")));
    if (!data) return {};
    return PathAndData(std::move(path), std::move(*data));
}

/// The root's is the root.
std::string path_above(const std::string& path) {
    return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

class Import {
public:
    Import(Inspector& inspector, const InspectCommandOptions& options)
        : inspector_(inspector), options_(options), changes_(inspector, options) {}

    Result<> run() {
        if (auto read = read_all(); !read) return read;
        const auto there = find_there();
        if (!there) return there.error();
        for (const InspectedNode& node : *there) {
            known_.emplace(node.path, node.withheld ? std::nullopt : std::optional(node.data));
        }
        for (const PathAndData& node : nodes_) put(node);
        if (options_.trim) trim(*there);
        // Only when all of the input was understood.
        if (auto sent = changes_.send(); !sent) return sent;
        if (options_.json || options_.dry_run) return Done{};
        std::cout << changed_ << " nodes made or changed";
        if (options_.trim) std::cout << ", " << removed_ << " removed";
        std::cout << '\n';
        return Done{};
    }

private:
    Result<> read_all() {
        TextLines lines(std::cin, longest_node_line);
        std::string line;
        for (std::size_t number = 1; lines.next(line); ++number) {
            if (lines.bytes_read() > most_bytes_read) {
                return Error{ErrorCode::bad_argument, "standard input is longer than 16 GiB"};
            }
            if (line.find_first_not_of(" \t") == line.npos) continue;
            const std::string where = "line " + std::to_string(number);
            if (line.size() >= longest_node_line) {
                return Error{ErrorCode::too_large, where + " is longer than 100 MiB"};
            }
            auto node = parse_node(line);
            if (!node) {
                return Error{ErrorCode::bad_argument,
                             where + R"( is not {"path": "...", "data": "..."})"};
            }
            if (const auto why = Transaction{}.create(node->first, node->second).problem()) {
                return Error{why->code, where + ": " + why->message};
            }
            nodes_.push_back(std::move(*node));
        }
        if (std::ferror(stdin) != 0) {
            return Error{ErrorCode::bad_argument, "standard input can't be read to its end"};
        }
        return Done{};
    }
    /// What the registry has of it. A few nodes are asked for one by one, and others with all that
    /// is below the path that they share.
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
        std::string shared = nodes_.empty() ? "/" : nodes_.front().first;
        for (const auto& [path, data] : nodes_) {
            while (shared.size() > 1 && path != shared && !path.starts_with(shared + '/')) {
                shared = path_above(shared);
            }
        }
        return shared;
    }
    void put(const PathAndData& node) {
        const auto& [path, data] = node;
        const auto at = known_.find(path);
        if (at != known_.end() && at->second == data) return;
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
    /// Of what is below the nodes of the input, it removes what the input doesn't have, but for
    /// what goes with somebody who is there, and what stands above that. `nodes`: parents first.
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
    std::vector<PathAndData> nodes_;  ///< of the input
    /// Data by path, as they will be; none where they are withheld.
    std::map<std::string, std::optional<std::string>> known_;
    std::set<std::string> named_;   ///< by the input
    std::set<std::string> needed_;  ///< those, and what stands above what stays
    ManyChanges changes_;
    std::size_t changed_ = 0;
    std::size_t removed_ = 0;
};

}  // namespace

Result<> import_nodes(Inspector& inspector, const InspectCommandOptions& options) {
    return Import(inspector, options).run();
}

}  // namespace quorate::apps
