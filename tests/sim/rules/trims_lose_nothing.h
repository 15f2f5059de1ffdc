// Invariant: a member that stays in the group loses no ordered message to a trim. It never gets
// StateRestored in place of an entry that another member has trimmed away.
//
// A trim (CompactionLimits::trim_after_bytes) is recognized by its result: it keeps fewer entries
// than any other compaction. Those may cost a lagging member its messages, as documented.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "group/core/options.h"
#include "raft/log.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class TrimsLoseNothing {
public:
    /// The entries from `first` to `last` were dropped.
    struct Trim {
        IncarnationId incarnation;
        raft::Index first = 0;
        raft::Index last = 0;
    };

    void applied(Life life, IncarnationId incarnation, raft::Index index) {
        Replica& replica = replicas_[life];
        if (replica.incarnation != incarnation || replica.applied + 1 != index)
            replica = {.incarnation = incarnation, .first_held = index};
        replica.applied = index;
    }
    /// Returns what a trim has dropped from `log` since the previous call, if anything.
    std::optional<Trim> find_trim(Life life, IncarnationId incarnation, const raft::Log& log,
                                  const group::CompactionLimits& limits) {
        Replica& replica = replicas_[life];
        if (replica.incarnation != incarnation || log.first_index() <= replica.first_held)
            return std::nullopt;
        const Trim trim{incarnation, std::exchange(replica.first_held, log.first_index()),
                        log.first_index() - 1};
        const raft::Index snapshot = log.snapshot()->index;
        const bool was_received = snapshot > replica.applied;
        if (was_received ||
            snapshot - trim.last >= std::min(limits.keep_entries, limits.keep_entries_needed) ||
            log.data_bytes(trim.last, snapshot) >= limits.keep_bytes / 2)
            return std::nullopt;
        return trim;
    }
    /// Records that the log of `member`, which had joined, ended at `last_index` during `trim`.
    void held(const Trim& trim, MemberId member, raft::Index last_index) {
        if (last_index + 1 >= trim.first && last_index < trim.last)
            lacking_[{trim.incarnation, member}] = last_index + 1;
    }
    void left(IncarnationId incarnation, MemberId member) { left_.insert({incarnation, member}); }
    /// Checks a StateRestored event of a member that had applied the entries up to `last_applied`.
    void restored(IncarnationId incarnation, MemberId member, raft::Index last_applied) const {
        const auto lacking = lacking_.find({incarnation, member});
        if (lacking == lacking_.end() || lacking->second <= last_applied ||
            left_.contains({incarnation, member}))
            return;
        broken("a member that stays in the group loses no ordered message to a trim",
               brief(member) + " gets a snapshot in place of index " +
                   std::to_string(lacking->second) + ", which was trimmed while it lacked it");
    }

private:
    struct Replica {
        IncarnationId incarnation;
        raft::Index first_held = 0;  ///< among the entries that it has applied without a gap
        raft::Index applied = 0;
    };
    using Membership = std::pair<IncarnationId, MemberId>;

    std::map<Life, Replica> replicas_;
    std::map<Membership, raft::Index> lacking_;
    std::set<Membership> left_;
};

}  // namespace quorate::sim
