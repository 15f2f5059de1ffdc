// Stops a member cleanly (docs/internals/members.md, Leaving). That takes at most 2 s, unless a
// *hand-over* is making progress: the quorum needs this member until a successor is ready.
//
//   leaving.begin(request, stays_member);
//   if (leaving.advance() == Leaving::Step::done) …   // every loop iteration
#pragma once

#include <optional>
#include <string>

#include "group/membership/successor_watch.h"
#include "group/messages/message_drain.h"

namespace quorate::group {

class Leaving : Services {
public:
    /// The steps in their order, each with what it waits for.
    enum class Step : std::uint8_t {
        drain_messages,       ///< the receivers have read this member's unreplicated messages
        give_up_vote,         ///< the other member of the pair is the sole voter
        commit_leave,         ///< this member has applied its Leave entry
        seat_successor,       ///< a learner has taken the seat that the quorum needs
        announce_commit,      ///< the followers have acknowledged this leader's commit index
        finish_seat_change,   ///< the configuration change that may need this vote has committed
        transfer_leadership,  ///< a successor has taken over, or election_max has passed
        done,
    };

    Leaving(const Services& services, const QuorumWatch& watch, const SuccessorWatch& successors,
            Messages& messages, MessageDrain::Challenge challenge, Propose propose)
        : Services(services),
          watch_(watch),
          successors_(successors),
          messages_(messages),
          drain_(services, std::move(challenge)),
          propose_(std::move(propose)) {}

    /// With `stays_member`, the member only stops, and keeps its roster entry and seat.
    void begin(RequestId request, bool stays_member);
    /// Returns the first step that must wait. Each call checks all steps again, because the member
    /// may gain or lose leadership meanwhile.
    Step advance();
    /// Returns whether advance() may still be postponed, which leaves the steps half of their time.
    bool may_postpone() const { return context_.now() < began_at_ + (deadline_ - began_at_) / 2; }
    /// Returns whether a leader should resign while it waits in `step`.
    bool is_slow(Step step) const;
    /// Describes a hand-over that has taken noticeably long (GroupStatus::waiting_for), or is
    /// empty.
    const std::string& waiting_for() const { return waiting_for_; }
    /// Completes the request to leave, with an error if the stop ends in the middle of a hand-over.
    void complete_request();
    MessageDrain& drain() { return drain_; }
    Nanos deadline() const { return deadline_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    // Each function advances its step, and returns true while the step waits.
    bool drain_messages();
    bool give_up_vote();
    bool commit_leave();
    bool seat_successor();
    bool announce_commit();

    Step pass_leadership();
    raft::HandOver hand_over_state() const;
    void follow_hand_over();
    bool is_needed_as_voter();
    bool is_futile() const;

    const QuorumWatch& watch_;
    const SuccessorWatch& successors_;
    Messages& messages_;
    MessageDrain drain_;
    Propose propose_;
    RequestId request_ = 0;
    bool needs_entry_ = false;
    /// True until is_needed_as_voter() first returns false. Two members that both stop would
    /// otherwise pass leadership back and forth.
    bool gives_up_vote_ = false;
    Nanos began_at_{};
    Nanos limit_{};  ///< from MemberOptions::leave_timeout; `deadline_` never exceeds it
    Nanos deadline_ = base::never;
    struct Successor {
        MemberId id;
        std::string name;
    };
    std::optional<Successor> successor_;  ///< set while a hand-over has begun and is still needed
    Nanos progressed_at_{};  ///< when the hand-over was last known to be making progress
    MemberId last_leader_;
    std::string waiting_for_;
    Nanos propose_at_{};
    Moment announced_at_{.monotonic = base::never};
    Nanos transfer_deadline_ = base::never;  ///< `never` until the transfer has been attempted
};

}  // namespace quorate::group
