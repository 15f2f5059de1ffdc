// Lists the snapshots and logs that a leader is sending, for the status and the metrics.
#pragma once

#include <vector>

#include "group/core/context.h"
#include "group/core/frame_sender.h"
#include "group/core/group_state.h"
#include "quorate/transfer_status.h"

namespace quorate::group {

/// Appends the transfers to `transfers`. Appends nothing unless this member leads.
inline void list_transfers(const Context& context, const GroupState& group,
                           const FrameSender& sender, std::vector<TransferStatus>& transfers) {
    if (!group.leads()) return;
    for (const MemberRecord& member : group.roster()) {
        const auto transfer = group.raft->transfer_to(context.time, member.id);
        if (!transfer) continue;
        transfers.push_back({transfer->is_snapshot ? TransferKind::snapshot : TransferKind::log,
                             member.id, sender.name_of(member.id), transfer->done_bytes,
                             transfer->total_bytes, transfer->bytes_per_second});
    }
}

}  // namespace quorate::group
