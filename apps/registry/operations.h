// The operations of `quorate registry` that take more than one query, and their common arguments.
#pragma once

#include <optional>
#include <string>

#include "apps/query/query_options.h"

namespace quorate::apps {

struct Tool {
    Inspector& inspector;
    const InspectCommandOptions& options;
    const std::string path;
    const std::optional<std::string> data;

    Error no_node() const { return {ErrorCode::no_node, path + ": there is no such node"}; }
};

/// Creates and updates nodes from standard input, which has the format that `export` writes.
Result<> import_nodes(const Tool& tool);
/// Removes the subtree at the path. If other clients change the subtree in the meantime, reads it
/// again and retries, for up to 100 attempts. The root node `/` is never removed. Returns no_node
/// if the path does not exist, or the error of a failed read or change.
Result<> remove_with_all_below(const Tool& tool);
/// Prints each change of the node until standard output is closed. Returns an error only if the
/// initial queries fail. Later failures are reported by the events `silent` and `answers`.
Result<> watch_node(const Tool& tool);

}  // namespace quorate::apps
