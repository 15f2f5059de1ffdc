// What a server does next, so that its group becomes the ensemble that /zookeeper/config names
// (docs/decisions/014-ensemble-in-the-registry.md). Values in, a value out.
//
// Invariant: no step takes the group's quorum away. The group grows by one place at a time, and
// only while all places are taken. Participants go one at a time, while the group has the size that
// it needs, and can spare one.
#pragma once

#include <cstdint>

#include "quorate/events.h"
#include "quorate/zookeeper_servers.h"

namespace quorate::apps {

/// `agreed`, with the lines that were added to a server's file, changed or taken out. Its other
/// lines may be out of date.
EnsembleConfig with_changes_of_file(EnsembleConfig agreed, const EnsembleConfig& file_before,
                                    const EnsembleConfig& file);

/// For the leader. The group's present size: nothing is to be done.
std::uint32_t next_size(const EnsembleConfig& wanted, const GroupStatus& group);

/// Whether server `id`, which is in the group as `role`, leaves it now, to come back in the other
/// role. A server that `wanted` doesn't name observes.
bool changes_role(const EnsembleConfig& wanted, const GroupStatus& group, std::uint64_t id,
                  Role role);

}  // namespace quorate::apps
