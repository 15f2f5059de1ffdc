// Defers a state machine's compaction, so that the effect of an acknowledged command is not lost
// (docs/internals/replicas.md, Unconfirmed commands).
//
// A member may report a command as successful, and then disappear before its reply was compared
// with the other replicas' replies. Those replicas may have applied the command differently, so
// their snapshots may lack its effect. The group therefore keeps the commands, and the member can
// apply them again when it returns.
//
// This deferral is called a *pin*. A pin only keeps this member from uploading its snapshot, so it
// needs no replicated state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"
#include "io/machine_exchange.h"

namespace quorate::group {

class CompactionPin {
public:
    /// Compaction is deferred only while the stored commands take at most this many bytes.
    static constexpr std::uint64_t max_bytes = consensus::UserMachines::min_command_limit / 2;

    /// Updates is_active(), once per checkpoint, after the checkpoint's snapshot has been chosen.
    /// Call it in every loop iteration, with this replica's latest snapshot.
    void update(const Context& context, const GroupState& group, const Peers& peers,
                const io::LocalSnapshot& own, const consensus::UserMachine& machine);
    /// Returns whether compaction is deferred, as decided at the last checkpoint that update() saw.
    bool is_active() const { return is_active_; }

private:
    std::uint64_t snapshot_ = 0;
    std::uint64_t checkpoint_ = 0;
    /// The peak number of attached replicas since `snapshot_` was stored.
    std::size_t max_replicas_ = 0;
    /// The members, sorted, whose replies could not be compared with this replica's at the
    /// checkpoint `checkpoint_` (find_unconfirmed_submitters()). Compaction waits for them.
    std::vector<MemberId> submitters_;
    Nanos until_ = base::long_ago;
    bool is_active_ = false;
};

}  // namespace quorate::group
