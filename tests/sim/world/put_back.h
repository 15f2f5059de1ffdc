// Simulates an operator who restores some data directories from backups of running members, and
// then starts all members. Some resume from old data, while others have later committed entries.
//
//   PutBack put_back(world, seed);
//   put_back.begin();   // schedules the backups at a random time
//   put_back.run();     // the last step of a run, after the faults have ended
//
// A restore violates durability, so only one invariant is still checked: every member of a group
// with a quorum has that group's committed entries. A member with another history exits with an
// error.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/sim/world/world.h"

namespace quorate::sim {

class PutBack {
public:
    PutBack(World& world, std::uint64_t seed) : world_(world), random_(seed) {}

    void begin();
    void run();

private:
    void end_durable_members();
    /// Describes a running member that disagrees with a leader, or returns nullopt if all agree.
    std::optional<std::string> find_other_history() const;

    World& world_;
    base::Random random_;
    std::vector<CutFolder::Copy> copies_;  ///< the backup of each node's data directory
};

}  // namespace quorate::sim
