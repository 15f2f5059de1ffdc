// Finds a responsive member of a group. The candidates are the seeds, the members heard on the
// beacon, and the members listed in the candidates' responses. Several candidates are queried at
// once, so one that is down or behind a firewall does not delay the others.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "observe/query_client.h"

namespace quorate::observe {

/// Returns an error if the options are invalid. Otherwise returns nullopt. `options.endpoint` may
/// be empty only if a beacon or a seed is set.
std::optional<Error> find_problem_in(const InspectorOptions& options);

/// Returns the endpoint of the first responding member that has the group's full state: it has
/// joined, is not a witness, and has a quorum unless the group is leaderless. Failing that, returns
/// the endpoint of any member that responds. `known` lists recent endpoints of members, which are
/// tried too. Blocks for at most the search time plus one query timeout. Fails with no_answer if no
/// member responds, or with the error from QueryClient::reach().
Result<std::string> find_member(const InspectorOptions& options, QueryClient& asker,
                                const std::vector<std::string>& known);

}  // namespace quorate::observe
