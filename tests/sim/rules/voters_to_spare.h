// Invariant: if a member reports may_fail = N, the survivors of any N voter failures are a quorum
// in its configuration, or in a newer one of its leader. If it leads, they are also a quorum in its
// successor's configuration.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "raft/raft.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class VotersToSpare {
public:
    /// A voter that is presumed alive.
    struct Living {
        MemberId id;
        /// Null if the voter has just died, which the leader cannot know yet.
        const raft::Raft* raft = nullptr;
    };
    /// Checks that a quorum survives any `may_fail` voter failures, as member `who` has reported.
    /// `own` is that member's Raft state. A follower's report may instead hold in one of `newer`,
    /// the configurations of its leader that it has not received yet.
    static void look(const std::string& who, const raft::Raft& own, bool leads,
                     std::uint32_t may_fail, const std::vector<Living>& voters,
                     std::span<const raft::Configuration* const> newer = {});
};

}  // namespace quorate::sim
