// Reads a subtree of the registry through a member, page by page (Inspector::registry()).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "observe/query_client.h"
#include "quorate/inspector.h"

namespace quorate::observe {

/// Sends a query to the member, and blocks until it has an outcome.
using Ask = std::function<Result<QueryClient::Answer>(const wire::Inspect&)>;

/// The arguments of Inspector::registry().
struct Subtree {
    std::string path;
    std::uint32_t levels = 0;
    std::optional<std::uint64_t> enough_bytes;
};

/// Returns the nodes of `subtree`. The read is linearizable unless `options.stale` is set.
Result<InspectedRegistry> read_registry(const Ask& ask, const InspectorOptions& options,
                                        const Subtree& subtree);

}  // namespace quorate::observe
