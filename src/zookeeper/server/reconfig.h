// Implements the `reconfig` request as a write to the znode /zookeeper/config. The program that
// hosts the server then adjusts the group's membership to match that znode.
#pragma once

#include "zookeeper/server/changes.h"
#include "zookeeper/server/settings.h"

namespace quorate::zookeeper {

/// Parses and validates a `reconfig` request. Returns the write to submit, or the reason for
/// rejection in Changes::refused. The write is conditional on the state of /zookeeper/config in
/// `tree`, so it fails if another write to that znode commits first.
Changes read_reconfig(RecordReader& reader, const ClientRights& rights, const VisibleTree& seen,
                      const registry::Tree& tree, const Settings& settings);

/// Writes the response body and returns the error code for the reply header.
Code write_reconfigured(const Changes& changes, const registry::Outcome& outcome,
                        RecordWriter& writer);

}  // namespace quorate::zookeeper
