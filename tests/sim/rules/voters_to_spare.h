// Rule: where a member says that so many voters may die, any so many may: the rest is a quorum by
// that member's configuration; and, where it leads, by that of whoever of the rest would be next.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "raft/raft.h"
#include "testing/sim/names.h"

namespace quorate::sim {

class VotersToSpare {
public:
    /// A voter that is really there.
    struct Living {
        MemberId id;
        /// Null: nobody knows its log any more. It has just died, which the leader can't know.
        const raft::Raft* raft = nullptr;
    };
    /// `who` has the replica `own`, and has told its component `may_fail`.
    static void look(const std::string& who, const raft::Raft& own, bool leads,
                     std::uint32_t may_fail, const std::vector<Living>& voters);
};

}  // namespace quorate::sim
