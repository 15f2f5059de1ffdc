// Defers a state machine's compaction if a member disappears before the replies to its commands
// were compared with those of the other replicas. Their snapshots might lack an effect that the
// member has acknowledged to its user, so the commands are kept for it to replay when it returns
// (docs/internals/replicas.md, Unconfirmed commands).
//
// This deferral is called a *pin*. It only keeps this member from uploading its snapshot, so it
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
    /// The size of the stored commands beyond which a pin ends.
    static constexpr std::uint64_t max_bytes = consensus::UserMachines::min_command_limit / 2;

    /// Updates is_active(), once per checkpoint, after the checkpoint's snapshot has been chosen.
    /// Call it in every loop iteration, with this replica's latest snapshot.
    void update(const Context& context, const GroupState& group, const Peers& peers,
                const io::LocalSnapshot& own, const consensus::UserMachine& machine);
    /// Returns whether the last evaluated checkpoint must keep the stored commands.
    bool is_active() const { return is_active_; }

private:
    std::uint64_t snapshot_ = 0;
    std::uint64_t checkpoint_ = 0;
    /// The peak number of attached replicas since `snapshot_` was stored.
    std::size_t max_replicas_ = 0;
    /// The members whose acknowledged replies could not be checked at `checkpoint_`; sorted.
    std::vector<MemberId> submitters_;
    Nanos until_ = base::long_ago;
    bool is_active_ = false;
};

}  // namespace quorate::group
