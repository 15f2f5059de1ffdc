#include "apps/registry/registry_tool.h"

#include <algorithm>
#include <iomanip>
#include <iostream>
#include <sstream>

#include "apps/common/encoding.h"
#include "apps/common/event_output.h"
#include "apps/common/nearest.h"
#include "apps/common/words.h"
#include "apps/query/query_output.h"
#include "apps/query/query_runner.h"
#include "apps/registry/operations.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace {

Error no_access(const std::string& path) {
    return {
        ErrorCode::no_access,
        path + ": cannot read the data, because the node's ACL does not let world:anyone read it"};
}

std::string name_in(const std::string& path) {
    return path.substr(path.rfind('/') + 1);
}

Json describe(const InspectedNode& node) {
    return {{"path", node.path},
            {"data", describe_data(node)},
            {"version", node.version},
            {"ephemeral", node.ephemeral},
            {"children", node.children},
            {"created_at", node.created_at},
            {"changed_at", node.changed_at},
            {"created_ms", node.created_ms},
            {"changed_ms", node.changed_ms}};
}

std::size_t data_size(const InspectedNode& node) {
    return node.data.size() + node.omitted_bytes;
}

/// Returns the node at `tool.path`, followed by `levels` levels of descendants. Fails with no_node
/// if the node does not exist. `max_data_bytes` is that of SubtreeQuery.
Result<std::vector<InspectedNode>> read(const Tool& tool, std::uint32_t levels,
                                        std::optional<std::uint32_t> max_data_bytes = {}) {
    auto registry = tool.inspector.subtrees({{tool.path, levels, max_data_bytes}});
    if (!registry) return registry.error();
    if (registry->nodes.empty()) return tool.no_node();
    return std::move(registry->nodes);
}

Result<> list(const Tool& tool) {
    const auto nodes = read(tool, 1, 0);
    if (!nodes) return nodes.error();
    Json names = Json::array();
    for (std::size_t i = 1; i < nodes->size(); ++i) names.push_back(name_in((*nodes)[i].path));
    if (tool.options.json) {
        std::cout << json_line(names);
    } else {
        for (const Json& name : names) std::cout << name.get<std::string>() << '\n';
    }
    return Done{};
}

Result<> get(const Tool& tool) {
    const auto nodes = read(tool, 0);
    if (!nodes) return nodes.error();
    const InspectedNode& node = nodes->front();
    if (node.withheld) return no_access(node.path);
    if (tool.options.json) {
        std::cout << json_line(describe(node));
    } else {
        std::cout << node.data << (node.data.ends_with('\n') ? "" : "\n");
    }
    return Done{};
}

Result<> stat(const Tool& tool) {
    const auto nodes = tool.options.json ? read(tool, 0) : read(tool, 0, 0);
    if (!nodes) return nodes.error();
    const Json fields = describe(nodes->front());
    if (tool.options.json) {
        std::cout << json_line(fields);
        return Done{};
    }
    for (const auto& [field, value] : fields.items()) {
        const bool data = field == "data";
        std::cout << std::left << std::setw(12) << (data ? "bytes" : field)
                  << (value.is_null()     ? "withheld"
                      : data              ? std::to_string(data_size(nodes->front()))
                      : value.is_string() ? value.get<std::string>()
                                          : value.dump())
                  << '\n';
    }
    return Done{};
}

Result<> tree(const Tool& tool) {
    constexpr std::uint32_t max_shown = 60;
    const auto nodes =
        tool.options.json ? read(tool, all_levels) : read(tool, all_levels, max_shown);
    if (!nodes) return nodes.error();
    for (const InspectedNode& node : *nodes) {
        if (tool.options.json) {
            std::cout << json_line(describe(node));
            continue;
        }
        // Show only the start of the data's first line.
        std::string shown =
            node.data.substr(0, std::min<std::size_t>(node.data.find('\n'), max_shown));
        const bool cut = shown.size() < data_size(node);
        // Drop the last character if the limit has split its UTF-8 sequence.
        for (int i = 0; cut && i < 3 && !is_utf8(shown); ++i) shown.pop_back();
        if (!is_utf8(shown)) shown = std::to_string(data_size(node)) + " bytes";
        if (node.withheld) shown = "(withheld)";
        std::cout << node.path << (shown.empty() ? "" : "  ") << support::escaped(shown, "\t")
                  << '\n';
    }
    return Done{};
}

Result<> change(const Tool& tool, const Transaction& parts) {
    const auto done = tool.inspector.change(parts);
    if (!done) return done.error();
    if (done->error) return *done->error;
    if (done->parts.size() != 1) return Done{};
    const PartDone& part = done->parts.front();
    if (tool.options.json) {
        std::cout << json_line(
            {{"path", part.path.empty() ? tool.path : part.path}, {"version", part.version}});
    } else if (tool.options.sequential) {
        std::cout << part.path << '\n';
    }
    return Done{};
}

Result<> set(const Tool& tool) {
    return change(tool, Transaction{}.set(tool.path, *tool.data, tool.options.version));
}
Result<> create(const Tool& tool) {
    return change(tool, Transaction{}.create(tool.path, tool.data.value_or(""),
                                             {.sequential = tool.options.sequential,
                                              .make_parents = tool.options.make_parents}));
}
Result<> remove(const Tool& tool) {
    if (tool.options.recursive) return remove_with_all_below(tool);
    return change(tool, Transaction{}.remove(tool.path, tool.options.version));
}

/// Prints the subtree in the format that import_nodes() reads, or prints nothing if it fails.
/// Ephemeral nodes are omitted, because they belong to running sessions.
Result<> write_out(const Tool& tool) {
    auto nodes = read(tool, all_levels);
    if (!nodes) return nodes.error();
    std::erase_if(*nodes, [](const InspectedNode& node) { return node.ephemeral; });
    // Fail if an ACL hides a node's data: an import would otherwise restore that node as empty.
    const auto withheld = std::ranges::find_if(*nodes, &InspectedNode::withheld);
    if (withheld != nodes->end()) return no_access(withheld->path);
    for (const InspectedNode& node : *nodes) {
        std::cout << json_line({{"path", node.path}, {"data", describe_bytes(node.data)}});
    }
    return Done{};
}

/// An operation of `quorate registry`, such as `ls`.
struct Operation {
    std::string_view word;
    const char* words;
    const char* what;
    std::size_t least;  ///< the minimum number of arguments
    std::size_t most;
    Result<> (*run)(const Tool&);  ///< runs the operation; null for `copy` (see run_copy())
};
constexpr Operation operation_table[] = {
    {"ls", "[PATH]", "list a node's children", 0, 1, list},
    {"get", "PATH", "print a node's data", 1, 1, get},
    {"set", "PATH DATA", "change a node's data", 2, 2, set},
    {"create", "PATH [DATA]", "create a node", 1, 2, create},
    {"rm", "PATH", "remove a childless node, or a subtree with --recursive", 1, 1, remove},
    {"stat", "PATH", "print a node's metadata", 1, 1, stat},
    {"tree", "[PATH]", "print a node and all its descendants", 0, 1, tree},
    {"watch", "PATH", "poll a node and print it when it has changed", 1, 1, watch_node},
    {"export", "[PATH]", "print a subtree as JSON lines, without ephemeral nodes", 0, 1, write_out},
    {"import", "", "create or update nodes from JSON lines on standard input", 0, 0, import_nodes},
    {"copy", "FROM TO [PATH]", "copy a subtree between two ZooKeeper ensembles", 2, 3, nullptr},
};

/// Returns the operation called `word`, or nullptr if there is none.
const Operation* find_operation(const std::string& word) {
    const auto* operation = std::ranges::find(operation_table, word, &Operation::word);
    return operation == std::end(operation_table) ? nullptr : operation;
}

/// `options.words` must be valid, and must not name `copy`.
Result<> use_registry(Inspector& inspector, const InspectCommandOptions& options) {
    const std::vector<std::string>& words = options.words;
    const std::string path = words.size() > 1 ? words[1] : "/";
    const auto data = words.size() > 2 ? decode_argument(words[2]) : std::nullopt;
    return find_operation(words.front())->run({inspector, options, path, data});
}

}  // namespace

std::string registry_help() {
    std::ostringstream help;
    for (const Operation& operation : operation_table) {
        help << "  " << std::left << std::setw(21)
             << std::string(operation.word) + (*operation.words ? " " : "") + operation.words
             << operation.what << '\n';
    }
    return help.str();
}

std::vector<std::string> registry_words() {
    std::vector<std::string> words;
    for (const Operation& operation : operation_table) words.emplace_back(operation.word);
    return words;
}

std::optional<std::string> find_problem_in(const std::vector<std::string>& words) {
    if (words.empty()) return "missing operation: expected ls, get, set, ... (see --help)";
    const std::string& wanted = words.front();
    const Operation* operation = find_operation(wanted);
    if (operation == nullptr) {
        return "unknown operation " + quoted(wanted) + "; see --help" +
               did_you_mean(wanted, registry_words());
    }
    const std::size_t given = words.size() - 1;
    if (given < operation->least || given > operation->most) {
        return wanted + " expects " + (*operation->words ? operation->words : "no arguments");
    }
    const std::size_t path = wanted == "copy" ? 3 : 1;
    if (given >= path && !words[path].starts_with('/')) {
        return "invalid path " + quoted(words[path]) + ": a path must begin with /";
    }
    if (given > path && !decode_argument(words[2]))
        return "DATA contains invalid base64: expected a string as in RFC 4648, with padding";
    return std::nullopt;
}

int registry_command(const Arguments& arguments) {
    return inspect("registry", registry_manual, arguments, use_registry);
}

}  // namespace quorate::apps
