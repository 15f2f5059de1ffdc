// Leaves the group cleanly, taking at most 2 s (docs/internals/members.md, Leaving).
//
//   leaving.begin(request, stays_member);
//   if (leaving.on_turn()) …     // every loop iteration; true when this member can stop
//
// Owned by a single GroupLoop.
#pragma once

#include <functional>
#include <optional>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

class Leaving {
public:
    /// `propose` makes one attempt to submit a command. This class calls it repeatedly until the
    /// command is applied.
    Leaving(Context& context, const GroupState& group, const QuorumWatch& watch,
            std::function<void(consensus::Leave)> propose)
        : context_(context), group_(group), watch_(watch), propose_(std::move(propose)) {}

    /// Starts leaving. With `stays_member`, the member only stops, and keeps its roster entry and
    /// seat.
    void begin(RequestId request, bool stays_member);
    /// Makes this member propose a Leave entry even if it is only stopping (`stays_member`). Call
    /// it if peers may have missed this member's last messages. The entry carries the number of
    /// messages sent (Leave::sent), which the peers need to detect the loss.
    void require_entry() { needs_entry_ = true; }
    /// Takes the next step of leaving: in a pair, gives up this member's vote; proposes Leave
    /// unless this member stays in the roster; and then, if it leads, transfers leadership and a
    /// vacated seat. Returns true when that is done, is impossible, or has timed out.
    bool on_turn();
    /// Returns the request to complete once this member has left, or 0 if it is not leaving.
    RequestId request() const { return under_way_ ? under_way_->request : 0; }
    Nanos next_deadline() const { return under_way_ ? under_way_->deadline : base::never; }
    /// Returns true if this durable member is stopping without giving up its membership.
    bool stays_member() const { return under_way_ && under_way_->stays_member; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    bool is_giving_up_vote();
    bool awaits_learner();
    bool all_know();

    struct UnderWay {
        RequestId request = 0;
        bool stays_member = false;
        Nanos deadline{};
        Nanos ask_at{};
        /// The commit index when this leader had applied its own Leave; 0 before that.
        raft::Index left_at = 0;
        /// When the final commit index was broadcast; never if that has not happened yet.
        Moment told_at{.monotonic = base::never};
        Nanos hand_on_deadline = base::never;
        /// True until is_giving_up_vote() first returns false. Two members that both stop would
        /// otherwise pass leadership back and forth.
        bool gives_up_vote = false;
    };
    Context& context_;
    const GroupState& group_;
    const QuorumWatch& watch_;
    std::function<void(consensus::Leave)> propose_;
    std::optional<UnderWay> under_way_;
    bool needs_entry_ = false;
};

}  // namespace quorate::group
