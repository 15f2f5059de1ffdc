// The leader's side of membership: admits newcomers, evicts failed members and assigns the voters'
// seats (docs/internals/members.md, Joining and Failure detection).
//
//   admission.asked(from, request);
//   admission.on_heartbeat();   // every heartbeat, and after a membership change
//
// Every membership change takes effect through the Raft log. The loop creates one Admission per
// incarnation.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "group/membership/quorum_watch.h"
#include "group/reconfiguration/resize_tracker.h"

namespace quorate::group {

class Admission : Services {
public:
    /// Starts the peer timeout of every member of the initial roster now.
    Admission(const Services& services, FailureDetector& failure_detector, const QuorumWatch& watch,
              ResizeTracker& sizes, Propose propose);

    /// Handles a JoinRequest and replies to it. The leader admits, defers or refuses the sender. A
    /// follower redirects the sender to the leader, or reports that it knows no leader.
    void asked(const wire::Header& from, const wire::JoinRequest& request);
    /// Proposes a Join for the leader itself if the roster lacks its current run, for example
    /// because it was evicted and then elected.
    void admit_self();
    void on_heartbeat();

    // ---- called when the log changes the roster ----
    void entered(MemberId id);
    void left(MemberId id) { listed_.erase(id); }
    /// Starts the peer timeout of the roster members that a newly installed snapshot has added.
    void restored();

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    void consider(MemberId id, base::Start start, const wire::JoinRequest& request,
                  wire::JoinReply& reply);
    std::optional<std::string> find_difference_in(const GroupSpec& theirs) const;
    bool all_heard_since(Nanos moment, const std::function<bool(Role)>& counts) const;
    void update_record(const MemberRecord& member);
    void keep_seats();
    std::uint32_t max_seats(const std::function<bool(MemberId)>& is_alive);
    MemberId stopping_voter() const;

    struct Newcomer {
        Nanos first_asked{};
        Nanos last_asked{};
        Nanos propose_at{};
    };
    struct Listed {
        /// When it was first seen in the roster. Its peer timeout starts no earlier.
        Nanos since{};
        Nanos evict_at{};  ///< The earliest time to propose its Leave again.
    };

    FailureDetector& failure_detector_;
    const QuorumWatch& watch_;
    ResizeTracker& sizes_;
    Propose propose_;
    std::map<MemberId, Newcomer> newcomers_;
    std::map<MemberId, Listed> listed_;  ///< One for each roster member.
};

}  // namespace quorate::group
