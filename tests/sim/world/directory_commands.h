// Applies `quorate repair` and `quorate recover` to the simulated disk of a stopped machine.
#pragma once

#include "storage/recovery.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

/// Returns whatever is readable in the machine's data directory.
storage::Survey survey_directory(World& world, Node node);

void repair_directory(World& world, Node node, base::Random& random);

/// Replaces the data directory by one that begins with `beginning`, a result of plan_recovery().
/// Throws RuleBroken if the new directory is unreadable.
void write_recovery(World& world, Node node, const io::LogStore::Write& beginning,
                    base::Random& random);

/// Returns the incarnation of a directory that has a snapshot.
IncarnationId incarnation_of(const storage::Survey& directory);

}  // namespace quorate::sim
