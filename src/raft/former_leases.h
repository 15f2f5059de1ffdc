// Tracks the leases of earlier leaders that may still be valid, as far as this member knows. It
// upholds the invariant "no stale leader" (docs/internals/protocol.md).
//
// A follower that acknowledges a leader promises not to support another candidate for election_min,
// and the leader's lease expires before that promise does. If the leader refuses a connection, the
// follower drops its promise early. But that does not prove that the leader is dead: a firewall can
// refuse connections to a live process. A new leader may therefore be elected, and commit entries,
// while the old lease is still valid. The new leader must not claim its own lease until the old
// lease expires, so voters report the remaining lease time to the candidate. The new leader
// forwards that time to its followers, because the original voters may have lost their seats by the
// next election.
//
// All times are on this member's Moment::raw clock.
#pragma once

#include <vector>

#include "raft/types.h"

namespace quorate::raft {

class FormerLeases {
public:
    /// Records that this member has acknowledged `leader` in `term`, which allows that leader to
    /// hold a lease until `until`. Replaces any earlier record of the same leader.
    void back(MemberId leader, Term term, Nanos until);
    /// Records another member's report that some lease may be valid until `until`.
    void hear(Nanos until) { heard_until_ = std::max(heard_until_, until); }

    // Only the next two functions can end a recorded lease before it expires.
    /// Forgets the lease of `term`, whose leader released it by transferring leadership.
    void handed_on(Term term);
    /// Forgets the lease of `leader`, which has announced that it is leaving.
    void on_farewell(MemberId leader);

    /// Returns the latest time until which a member other than `candidate` may hold a lease, or
    /// long_ago if no such lease is recorded. Leases reported through hear() always count, because
    /// their holder is unknown.
    Nanos until(MemberId candidate) const;
    /// Calls see(leader, term, until) for each recorded lease, for the state-space exploration in
    /// tests. The lease reported through hear() has an empty leader id.
    template <class See>
    void show(See&& see) const {
        see(MemberId{}, Term{0}, heard_until_);
        for (const Backed& each : backed_) see(each.leader, each.term, each.until);
    }

private:
    struct Backed {
        MemberId leader;
        Term term = 0;
        Nanos until{};
    };
    /// The latest lease of each acknowledged leader. Holds at most `most_by_name` entries.
    std::vector<Backed> backed_;
    Nanos heard_until_ = base::long_ago;
};

}  // namespace quorate::raft
