// Replays a durable member's log after a restart. The result is the state machine at the last entry
// that was delivered to the component, and the ordered messages that the component wants
// redelivered.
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
    raft::Index from = 0;  ///< `messages` contains every ordered message from this log index on.
};

/// Replays `stored`. Collects the ordered messages from index `wanted` on, or none if `wanted` is
/// nullopt.
ReplayedLog replay_log(const io::LogStore::Stored& stored, Role role,
                       std::optional<raft::Index> wanted);

}  // namespace quorate::group
