// Decides which incarnation ends when this member meets a rival: another incarnation of its group
// (docs/internals/protocol.md, Split). The survivor's fencing tokens must exceed the loser's.
//
// Members may rank the two differently (ranking.h), so only one decides: the lease holder of the
// incarnation with the earlier date. Its HelloReplies carry the verdict `stays` or `concedes`. The
// other lease holder states `stays` only while it has a recent `concedes`. A member that has a
// leader yields only to a recent `stays`. tests/model/verdicts.pml shows that one side survives.
//
// A member creates a new Rivals object for each incarnation that it enters.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "group/core/wall_clock.h"
#include "group/membership/age_tracker.h"
#include "group/membership/quorum_watch.h"
#include "group/membership/ranking.h"

namespace quorate::group {

/// Returns the id `fresh` with its last 32 bits replaced by those of the id `former`.
///
/// A durable member takes a new id when it abandons an incarnation. It uses this function only if
/// it stored no application data and is neither a witness nor a clone. The matching bits signal to
/// peers that the member acknowledged no write. Without a match, peers must assume that the member
/// acknowledged writes and then lost its disk.
MemberId derive_id(MemberId fresh, MemberId former);

/// Returns whether application data may have committed without this member knowing, that is,
/// whether a quorum of voters may have stored data.
///
/// A voter is known to have stored none if it now has a derived id (see derive_id()) and is in the
/// incarnation `destination`. An empty `destination` matches voters that are in no incarnation. For
/// example, if two of three voters match, the result is false.
bool may_have_committed_data(const Context& context, const GroupState& group, const Peers& peers,
                             IncarnationId destination);

/// The reason that this member must leave its incarnation.
struct Defeat {
    std::string why;
    /// True if the incarnation would lose even with a leader, so that restarts must not revive it.
    bool is_final = false;
};

class Rivals : Services {
public:
    Rivals(const Services& services, const QuorumWatch& watch, const AgeTracker& ages,
           const ResizeTracker& sizes, const WallClocks& wall_clocks)
        : Services(services),
          watch_(watch),
          ages_(ages),
          sizes_(sizes),
          wall_clocks_(wall_clocks) {}
    ~Rivals() { show_other_leader({}); }
    Rivals(const Rivals&) = delete;
    Rivals& operator=(const Rivals&) = delete;

    /// Handles a verified HelloReply from a rival, whose spec may differ. The Hello was sent at
    /// `asked_at`, and `timing` is the rival's. Returns nullopt if this member stays.
    std::optional<Defeat> meet(const wire::Header& from, const Peer& peer, Nanos asked_at,
                               const Timing& timing);
    const std::string& other_leader() const { return other_leader_; }  ///< See GroupStatus.
    /// Returns the Seniority to send to a member of the incarnation `receiver`, which may be empty.
    wire::Seniority seniority_for(IncarnationId receiver);
    /// Returns whether leaving the incarnation would discard committed data in the data directory.
    /// If so, this member must stop when its incarnation loses, instead of joining `rival`.
    bool has_stored_data(const Peer& rival) const;

    /// Records the epoch of the rival that `theirs` describes, so that raise_epoch() can exceed it.
    /// Does nothing if the rival's tokens are all below this incarnation's. Also does nothing if
    /// this incarnation is about to lose to the rival: the loser must not raise its epoch above the
    /// survivor's. `from` shows whether the rival has restarted.
    void note_epoch(const wire::Header& from, wire::Standing theirs);
    /// Returns a RaiseEpoch to propose if a rival's epoch must be exceeded and a proposal is due,
    /// otherwise nullopt. Call it every heartbeat.
    std::optional<consensus::RaiseEpoch> raise_epoch();
    /// Reports `holder` as `other_leader` until it stops replying. Does nothing while another lease
    /// holder is reported.
    void note_other_leader(MemberId id, const wire::Introduction& holder);
    /// Forgets the rivals that have fallen silent. Call it every heartbeat.
    void on_heartbeat();

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// The state of the contact with one rival.
    struct Contest {
        Nanos began_at{};
        Nanos
            active_at{};  ///< the time of the rival's last reply, or of this member's last verdict
        /// The time that must separate opposite verdicts. It outlasts the first verdict's validity
        /// at both lease holders, and the leases that the stopped members had granted.
        Nanos pause{};
        /// This member's verdict, which it may state until `valid_until`, and only in `term`.
        wire::Verdict verdict = wire::Verdict::none;
        wire::Ground ground = wire::Ground::date;
        raft::Term term = 0;
        Nanos valid_until{};
        bool is_victory_logged = false;
    };

    Contest& contest_with(IncarnationId rival, const Timing& timing);
    wire::Standing own_standing() const;
    wire::Seniority own_seniority() const;
    bool has_queried_roster() const;
    void query_roster();
    bool must_raise_epoch() const;
    bool may_decide(const Contest& contest) const;
    wire::Verdict own_verdict(IncarnationId rival) const;
    void update_verdict(Contest& contest, const Peer& rival, Nanos asked_at);
    void log_victory(Contest& contest, const Peer& rival, wire::Ground ground);
    bool lacks_leader_for(Nanos time, const Contest& contest) const;
    std::optional<Defeat> meet_recovery(const Peer& rival, const Contest& contest) const;
    std::optional<Defeat> meet_lease_holder(const Peer& rival, Contest& contest, Nanos asked_at);
    bool yields_for_lack_of_leader(const Peer& rival, const Contest& contest,
                                   Ranking ranking) const;
    bool has_coexisted_with(const wire::Standing& theirs);
    void report_split(IncarnationId rival);
    void show_other_leader(std::string leader);

    const QuorumWatch& watch_;
    const AgeTracker& ages_;
    const ResizeTracker& sizes_;
    const WallClocks& wall_clocks_;
    std::map<IncarnationId, Contest> contests_;
    /// When the oldest of `contests_` began, or `never`. The leader needs a later reply from each
    /// roster member, which shows the ages that it knows.
    Nanos queries_since_ = base::never;
    std::set<IncarnationId> reported_splits_;
    /// A rival whose leader replied while this member also had a leader; empty if there is none. If
    /// both leaders persist, the group has split (see has_coexisted_with()).
    IncarnationId other_seen_;
    Nanos other_seen_at_{};  ///< The time when `other_seen_` was first observed.
    /// The member that other_leader() names, and the time of its last reply with a lease.
    std::string other_leader_;
    MemberId other_leader_id_;
    Nanos other_leader_at_ = base::long_ago;
    /// The highest epoch of a rival that this incarnation's epoch must exceed; 0 if there is none.
    std::uint64_t rival_epoch_ = 0;
    Nanos raise_at_ = base::long_ago;              ///< The earliest time to repeat a RaiseEpoch.
    Nanos awaits_verdict_until_ = base::long_ago;  ///< delays a RaiseEpoch during an open contest
};

}  // namespace quorate::group
