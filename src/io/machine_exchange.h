// The values that a group's worker and its component exchange about user state machines. The worker
// publishes the stored snapshots and commands. The component publishes the state of its replicas,
// from which the worker drives the checkpoints. Each side reads only the other's latest value, so
// nothing queues up and nothing is lost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "base/time.h"
#include "consensus/user_machines.h"
#include "quorate/events.h"

namespace quorate::io {

/// The worker's copy of the group's machines. For one `member`, each view extends the one before.
struct MachineView {
    IncarnationId incarnation;
    MemberId member;            ///< this member's id; none before it has entered an incarnation
    std::uint64_t applied = 0;  ///< the log index up to which `machines` is complete
    /// Nonzero if this member has completed a sync and has stayed in contact with the group since.
    /// Each such period has a new number.
    std::uint64_t synced = 0;
    bool supported = true;  ///< false while a member of an older version rules out state machines
    consensus::UserMachines machines;
};

/// The result of a replica's snapshot() for a checkpoint.
struct LocalSnapshot {
    std::uint64_t checkpoint = 0;  ///< 0 if there is no snapshot
    consensus::SnapshotReport report = {};
    // The two parts of the snapshot. They are empty once another replica's snapshot was chosen.
    Payload state = {};
    Payload replies = {};
    base::Nanos took{};  ///< the time that the replica needed to take it
};

struct LocalReplica {
    std::string name;
    std::size_t snapshot_after_bytes = 0;
    base::Nanos snapshot_interval{};
    MemberId member;     ///< the MachineView::member to which the following fields refer
    bool valid = false;  ///< true if the replica is applying commands
    /// True if apply() has thrown, and the replica needs a checkpoint to verify its state.
    bool wants_checkpoint = false;
    std::uint64_t passed = 0;  ///< the id of the last checkpoint that the replica has reached
    /// The last checkpoint after which the replica replayed its commands to reproduce an exception.
    std::uint64_t replayed_after = 0;
    bool retries_restore = false;  ///< true if the replica must be woken to call restore() again
    LocalSnapshot snapshot = {};
};

// The worker cannot put the reply into the outcome of a submitted command. It tags the outcome with
// the machine's name and its own member id, in fields that such an outcome does not otherwise use,
// and the component replaces the tag with the reply.
inline RequestDone tagged_outcome(RequestId request, std::uint64_t index, Payload machine,
                                  MemberId member) {
    return {request, {}, index, PollId{member.high, member.low}, std::move(machine)};
}
inline bool is_tagged(const RequestDone& done) {
    return done.index != 0 && done.data.size() > 0;
}
inline MemberId tagged_member(const RequestDone& done) {
    return {done.poll.high, done.poll.low};
}

/// Returns the error for a group in which MachineView::supported is false.
inline Error machines_unsupported() {
    return {ErrorCode::refused,
            "the group has a member whose version of Quorate does not support replicated state "
            "machines: upgrade all members"};
}

}  // namespace quorate::io
