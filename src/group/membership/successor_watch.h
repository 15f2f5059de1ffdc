// On the leader, decides whether the voters that are stopping should wait for a successor, and
// passes the result to Raft::set_hand_over() (docs/internals/members.md, Leaving). Only the leader
// sees which voters respond and how far a learner has come.
//
// A *successor* is a member that is about to complete a quorum without those voters: a learner that
// can take a vacant seat, or the other member of a pair.
#pragma once

#include <cstdint>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

/// Returns how long a successor may acknowledge nothing new before a hand-over counts as stalled.
Nanos hand_over_timeout(const Timing& timing);

class SuccessorWatch : Services {
public:
    SuccessorWatch(const Services& services, const QuorumWatch& watch)
        : Services(services), watch_(watch) {}

    /// Updates the result. Costs almost nothing while no voter is stopping.
    void on_turn();
    /// Returns a member that may be a successor, or null. A follower can call it too, but sees
    /// fewer reasons to rule a member out. Requires an incarnation.
    const MemberRecord* find_successor() const;

private:
    /// Identifies the set of stopping voters that the other fields refer to.
    struct Stops {
        IncarnationId incarnation;
        raft::Term term = 0;
        std::uint64_t reported = 0;
        bool includes_self = false;
        bool operator==(const Stops&) const = default;
    };

    raft::HandOver judge();
    bool is_stopping(MemberId id) const;
    bool seems_to_stay(MemberId id) const;
    bool surely_stays(MemberId id) const;
    bool is_successor(const MemberRecord& member) const;
    bool can_complete_quorum() const;
    bool has_failed(MemberId id) const;
    std::uint64_t measure_progress() const;

    const QuorumWatch& watch_;
    Stops stops_;
    bool is_active_ = false;  ///< false once no voter of `stops_` is left
    Nanos since_{};           ///< when `stops_` changed (Moment::elapsed)
    MemberId successor_;      ///< the member that the stopping voters have waited for, if any
    std::uint64_t progress_ = 0;
    Nanos progress_at_{};
};

}  // namespace quorate::group
