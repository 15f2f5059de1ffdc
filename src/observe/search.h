// Finds a member of a group that answers: among the seeds, those heard on the beacon, and those
// that these name. All are asked at once, so that a dead one, or one behind a firewall, costs no
// time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "observe/asker.h"

namespace quorate::observe {

/// Of all but a missing endpoint.
std::optional<Error> find_problem_in(const InspectorOptions& options);

/// The endpoint of the first that has a quorum and a registry; failing that, of any that answers.
/// `known`: where members were lately. Blocks for the search time and one timeout at most.
/// Errors: no_answer, and those of Asker::reach().
Result<std::string> find_member(const InspectorOptions& options, Asker& asker,
                                const std::vector<std::string>& known);

}  // namespace quorate::observe
