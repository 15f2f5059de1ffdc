// Detects a restarted member that lacks entries which it had acknowledged, because its data
// directory was restored from a backup or its disk lost writes. Commits rest on those
// acknowledgements, so the member must not continue under the same id.
//
//   if (lost_entries.are_shown_by(from, message, *group_.raft)) …   // at the leader
//
// Only the leader that received the acknowledgement can detect the loss. The loop creates one
// RollbackDetector per incarnation.
#pragma once

#include <algorithm>
#include <map>
#include <variant>

#include "raft/raft.h"
#include "wire/frame.h"

namespace quorate::group {

class RollbackDetector {
public:
    /// Returns whether `message` shows that its sender has lost entries that it acknowledged before
    /// a restart. The leader must call this for every message before passing the message to Raft.
    bool are_shown_by(const wire::Header& from, const raft::Message& message,
                      const raft::Raft& leader) {
        const auto* reply = std::get_if<raft::AppendReply>(&message);
        if (reply == nullptr || from.run == 0 || reply->term != leader.term()) return false;
        std::uint64_t& acknowledged_in = runs_[from.sender];
        if (reply->accepted) {
            acknowledged_in = std::max(acknowledged_in, from.run);
            return false;
        }
        // Ignore the rejection of an Append from an earlier term, which is no evidence about the
        // follower's log. In such a reply, `hint_index` and `promised_for` are both zero.
        if (reply->hint_index == 0 && reply->promised_for == base::Nanos{}) return false;
        // A rejection is evidence only if the follower has restarted since it last acknowledged.
        // Otherwise the rejection may be an old one that was delayed in the network.
        const bool started_again = acknowledged_in != 0 && from.run > acknowledged_in;
        return started_again && !reply->needs_snapshot &&
               reply->hint_index < leader.match_index(from.sender);
    }

private:
    /// For each follower, the latest run in which it acknowledged an Append.
    std::map<MemberId, std::uint64_t> runs_;
};

}  // namespace quorate::group
