// Reads subtrees of the registry through a member, page by page (Inspector::subtrees()).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "observe/query_client.h"
#include "quorate/inspector.h"

namespace quorate::observe {

/// Sends a query to the member, and blocks until it has an outcome.
using Ask = std::function<Result<QueryClient::Answer>(const wire::Inspect&)>;

/// Returns the nodes of each query in turn. The read is linearizable unless `options.stale` is set.
/// `enough_bytes` is the argument of Inspector::registry().
Result<InspectedRegistry> read_registry(const Ask& ask, const InspectorOptions& options,
                                        const std::vector<SubtreeQuery>& queries,
                                        std::optional<std::uint64_t> enough_bytes = {});

}  // namespace quorate::observe
