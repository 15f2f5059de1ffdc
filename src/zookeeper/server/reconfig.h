// A client's `reconfig`, as a change of the node /zookeeper/config. Whoever runs the server makes
// the group what that node says.
#pragma once

#include "zookeeper/server/changes.h"
#include "zookeeper/server/settings.h"

namespace quorate::zookeeper {

/// The change rests on the node as `tree` has it, and fails if another change comes first.
Changes read_reconfig(RecordReader& reader, const ClientRights& rights, const SeenTree& seen,
                      const registry::Tree& tree, const Settings& settings);

/// Writes what follows the header, which has the code that is returned.
Code write_reconfigured(const Changes& changes, const registry::Outcome& outcome,
                        RecordWriter& writer);

}  // namespace quorate::zookeeper
