// Decides when MemberOptions::auto_repair may set a damaged or copied data directory aside.
//
// While it waits for that decision, the member is in no incarnation and only exchanges Hellos under
// a new id. If a leader renews its lease during the wait, it has a quorum without this member. That
// quorum intersects every quorum that has acknowledged a write, so the leader has committed all of
// them. Discarding the directory then loses no acknowledged write, on two conditions:
// - The leader's log extends the log in the directory. AutoRepair checks this against the part of
//   the directory that is still readable.
// - Those writes are on another disk. A leader whose disk hangs may have them only in memory, and a
//   witness stores no data.
#pragma once

#include <optional>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "io/log_store.h"

namespace quorate::group {

/// Returns how many committed entries are on the disk of no live member that stores data. This
/// member must be the leader.
raft::Index count_unstored(const Context& context, const GroupState& group);

class AutoRepair {
public:
    explicit AutoRepair(Context& context) : context_(context) {}

    /// Begins waiting for a leader that renews its lease without this member. This member must have
    /// stopped using its old id.
    void begin(io::Remains remains);
    /// Handles the reply to a Hello that was sent at `asked_at`. Returns true if the reply ends
    /// Phase::repairing. The caller must then move the old files aside (storage/replaced_files.h).
    bool is_ended_by(const wire::HelloReply& reply, Nanos asked_at);

private:
    Context& context_;
    io::Remains remains_;
    Nanos since_{};
    /// The first commit index that a lease holder reported during the wait. It covers every write
    /// that this member has acknowledged.
    std::optional<raft::Index> needed_;
};

}  // namespace quorate::group
