// Lets a member of a pair continue alone, and decides which member yields if both have continued
// (docs/internals/pairs.md). Leaving and Admission move the vote when a member stops or returns.
//
//   pair.continue_alone(done);   // the operator states that the other machine is off
//   pair.on_turn(false);         // continues once the other has been silent
//   pair.complete_requests();    // after the lease has been published
//
// Outside a pair, it only refuses requests.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

/// Returns whether the sole voter of a pair may give `member` the second vote. Under `quorate run`,
/// that member must have a program too: the plant would stop with any other, such as a laptop's.
bool may_take_second_vote(const Context& context, const GroupState& group,
                          const MemberRecord& member);

class Pair : Services {
public:
    /// Receives the outcome of continue_alone(): an error, or nullopt for success.
    using Completion = std::function<void(std::optional<Error>)>;

    Pair(const Services& services, FailureDetector& failure_detector, const QuorumWatch& watch,
         Propose propose)
        : Services(services),
          failure_detector_(failure_detector),
          watch_(watch),
          propose_(std::move(propose)) {}

    /// Implements Group::continue_alone(). Calls `done` exactly once, possibly before it returns.
    void continue_alone(Completion done);
    /// Advances the pending requests, and updates silent_peer().
    void on_turn(bool is_disk_full);
    const std::string& silent_peer() const { return silent_peer_; }  ///< See GroupStatus.
    /// Completes the pending requests if this member has continued and holds Raft's lease.
    void complete_requests();
    /// Fails the pending requests. Call it when this member leaves its incarnation.
    void left();

    /// Returns whether this member is the only voter of a pair. Its log then holds acknowledged
    /// writes that no other log may hold, so it must follow no other leader.
    bool is_sole_voter() const;
    /// Returns whether this member is an observer and must not reply to a Raft request of `term`,
    /// which is lower than its own. The sender may have continued alone, and would step down.
    /// Records the request for hears_only_lower_term().
    bool ignores_request(raft::Term term);
    /// Returns whether such requests have continued for 2 * election_max while this observer heard
    /// no leader. A deposed leader stops sooner, so the sender leads with a log of its own.
    bool hears_only_lower_term() const {
        return ignored_since_ + 2 * context_.timing().election_max <= ignored_at_;
    }
    /// Returns whether a HelloReply of this incarnation comes from another continuation. The Hello
    /// was sent at `asked_at`.
    bool is_rival(MemberId id, const Peer& peer, Nanos asked_at) const;
    /// Handles a rival's reply. `led_for` is this member's AgeTracker::led_for(). Returns true if
    /// this member must yield.
    bool settle_rivalry(MemberId id, const Peer& rival, Nanos led_for);
    /// Raises the epoch if the member `id` has no lease, but has issued higher tokens.
    void note_epoch(MemberId id, const wire::Standing& theirs);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// The pending calls of continue_alone(). A later call shares the state of the first.
    struct Pending {
        std::vector<Completion> completions;
        Nanos since{};
        base::Start other_start;  ///< The other voter's start at `since`.
        bool has_continued = false;
    };

    MemberId other_voter() const;
    bool holds_every_write() const;
    Nanos silent_since() const;
    std::optional<Error> find_refusal() const;
    bool is_mute(const Peer& peer) const;
    void watch_other_disk();
    void update_silent_peer(bool is_disk_full);
    void poll_other_member();
    void arm_timers();
    void advance(Pending& pending);
    void finish(const std::optional<Error>& error);
    void raise_epoch_above(MemberId rival, std::uint64_t epoch);

    FailureDetector& failure_detector_;
    const QuorumWatch& watch_;
    Propose propose_;
    std::optional<Pending> pending_;
    /// The index of the latest configuration, and when on_turn() first saw it.
    raft::Index configuration_index_ = 0;
    Nanos configured_at_ = base::never;
    /// The first and the latest request of an unbroken series that ignores_request() has rejected.
    Nanos ignored_since_{};
    Nanos ignored_at_ = base::long_ago;
    /// The endpoint of the voter that continue_alone() removed, until the pair has two voters
    /// again. It gets periodic Hellos, because that member may have continued too.
    std::string replaced_endpoint_;
    /// When the other voter's process with the start `stalled_start_` reported a stalled disk.
    Nanos stalled_at_ = base::never;
    base::Start stalled_start_;
    std::string silent_peer_;
    MemberId reported_rival_;  ///< The last rival for which Split was posted.
};

}  // namespace quorate::group
