// Replays a durable member's log after a restart. The result is the state machine at the applied
// index that was last persisted, and the ordered messages that the component wants redelivered.
//
//   ReplayedLog again = replay_log(stored, role, options.replay_from);
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "consensus/state_machine.h"
#include "io/log_store.h"

namespace quorate::group {

struct ReplayedLog {
    struct ReplayedMessage {
        consensus::Ordered message;
        raft::Term term = 0;
    };
    std::unique_ptr<consensus::StateMachine> machine;
    std::deque<ReplayedMessage> messages;
    /// The log index at which replay_log() starts to collect `messages`, if it collects any.
    raft::Index from = 0;
};

/// Replays `stored` up to its applied index. Collects the ordered messages from index `wanted` on,
/// or from the oldest stored entry if that is later. Collects none if `wanted` is nullopt or `role`
/// is witness.
ReplayedLog replay_log(const io::LogStore::Stored& stored, Role role,
                       std::optional<raft::Index> wanted);

/// Returns whether `stored`, which must have a snapshot, lists the member as a witness although
/// `role` is another, or the reverse. A restart changes neither a seat nor a roster entry, so any
/// such record counts. Returns false if `stored` no longer lists the member.
bool contradicts_role(const io::LogStore::Stored& stored, Role role);

}  // namespace quorate::group
