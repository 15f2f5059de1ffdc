// Stops a member cleanly, taking at most 2 s (docs/internals/members.md, Leaving).
//
//   leaving.begin(request, stays_member);
//   if (leaving.advance() == Leaving::Step::done) …   // every loop iteration
#pragma once

#include <functional>

#include "group/membership/quorum_watch.h"
#include "group/messages/message_drain.h"

namespace quorate::group {

class Leaving {
public:
    /// The steps in their order, each with what it waits for.
    enum class Step : std::uint8_t {
        drain_messages,       ///< the receivers have read this member's unreplicated messages
        give_up_vote,         ///< the other member of the pair is the sole voter
        commit_leave,         ///< this member has applied its Leave entry
        seat_learner,         ///< a learner has taken the seat that the quorum needs
        announce_commit,      ///< the followers have acknowledged this leader's commit index
        finish_seat_change,   ///< the configuration change that may need this vote has committed
        transfer_leadership,  ///< a successor has taken over, or election_max has passed
        done,
    };

    /// `propose` makes one attempt to submit the Leave. This class repeats it until it is applied.
    Leaving(Context& context, const GroupState& group, const Peers& peers, const QuorumWatch& watch,
            Messages& messages, MessageDrain::Challenge challenge,
            std::function<void(consensus::Leave)> propose)
        : context_(context),
          group_(group),
          watch_(watch),
          messages_(messages),
          drain_(context, group, peers, std::move(challenge)),
          propose_(std::move(propose)) {}

    /// With `stays_member`, the member only stops, and keeps its roster entry and seat.
    void begin(RequestId request, bool stays_member);
    /// Returns the first step that must wait. Each call checks all steps again, because the member
    /// may gain or lose leadership meanwhile.
    Step advance();
    MessageDrain& drain() { return drain_; }
    /// Returns the request to complete once this member has left, or 0 if it is not leaving.
    RequestId request() const { return request_; }
    Nanos next_deadline() const { return deadline_; }
    bool stays_member() const { return stays_member_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    // Each function advances its step, and returns true while the step waits.
    bool drain_messages();
    bool give_up_vote();
    bool commit_leave();
    bool seat_learner();
    bool announce_commit();
    bool transfer_leadership();

    Step hand_over();
    bool is_needed_as_voter();
    bool is_futile() const;

    Context& context_;
    const GroupState& group_;
    const QuorumWatch& watch_;
    Messages& messages_;
    MessageDrain drain_;
    std::function<void(consensus::Leave)> propose_;
    RequestId request_ = 0;
    bool stays_member_ = false;
    bool needs_entry_ = false;
    /// True until is_needed_as_voter() first returns false. Two members that both stop would
    /// otherwise pass leadership back and forth.
    bool gives_up_vote_ = false;
    Nanos deadline_ = base::never;
    Nanos propose_at_{};
    raft::Index left_at_ = 0;  ///< The commit index when this leader had applied its Leave, or 0.
    Moment announced_at_{.monotonic = base::never};
    Nanos transfer_deadline_ = base::never;  ///< `never` until the transfer has been attempted
};

}  // namespace quorate::group
