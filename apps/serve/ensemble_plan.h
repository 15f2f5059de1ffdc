// Pure functions that compute a server's next step towards the ensemble that /zookeeper/config
// lists (docs/decisions/registry.md).
//
// Invariant: no step costs the group its quorum. The size grows by one at a time, and only once the
// group has as many participants as its size. Participants leave one at a time, and only while no
// resize is due and the group can tolerate the loss of a voter.
#pragma once

#include <cstdint>

#include "quorate/events.h"
#include "quorate/zookeeper_servers.h"

namespace quorate::apps {

/// Applies the edits of a zoo.cfg to the server list `agreed`, and returns the result. The edits
/// are the server lines that were added, changed or removed between `file_before` and `file`.
/// Unchanged lines are ignored, because they may be out of date.
EnsembleConfig with_changes_of_file(EnsembleConfig agreed, const EnsembleConfig& file_before,
                                    const EnsembleConfig& file);

/// Returns the size that the leader should request next, or the current size if no resize is due.
std::uint32_t next_size(const EnsembleConfig& wanted, const GroupStatus& group);

/// Returns true if server `id`, currently in the group as `role`, should leave now and rejoin in
/// the other role (participant or observer). A server that is not in `wanted` becomes an observer.
bool changes_role(const EnsembleConfig& wanted, const GroupStatus& group, std::uint64_t id,
                  Role role);

}  // namespace quorate::apps
