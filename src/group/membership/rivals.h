// Decides which incarnation ends when this member meets a rival: another incarnation of its group
// (docs/internals/protocol.md, Split). The survivor's fencing tokens must exceed the loser's.
//
// A member creates a new Rivals object for each incarnation that it enters.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

/// Returns whether the incarnation `one` survives a split with `other`. The older one does, unless
/// the newer one was created by `quorate recover` or is the only one with durable data.
bool prevails(const wire::Standing& one, const wire::Standing& other);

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

class Rivals {
public:
    Rivals(Context& context, const GroupState& group, Peers& peers, const QuorumWatch& watch)
        : context_(context), group_(group), peers_(peers), watch_(watch) {}

    /// Handles a verified HelloReply from a rival. Returns the reason if this member must leave its
    /// incarnation, and otherwise nullopt.
    std::optional<std::string> meet(const wire::Header& from, const Peer& peer);
    /// Returns whether leaving the incarnation would discard committed data in the data directory.
    /// If so, this member must stop when its incarnation loses, instead of joining `rival`.
    bool has_stored_data(const Peer& rival) const;
    /// Returns whether the rival that `theirs` describes prevails() over this incarnation.
    bool yields_to(const wire::Standing& theirs) const;

    /// Records the epoch of the rival that `theirs` describes, so that raise_epoch() can exceed it.
    /// Does nothing if that epoch is below this incarnation's. Also does nothing if this
    /// incarnation is about to lose to the rival: the loser must not raise its epoch above the
    /// survivor's.
    void note_epoch(const wire::Standing& theirs);
    /// Returns a RaiseEpoch to propose if a rival's epoch must be exceeded and a proposal is due,
    /// otherwise nullopt. Call it every heartbeat.
    std::optional<consensus::RaiseEpoch> raise_epoch();

private:
    bool has_coexisted_with(const wire::Standing& theirs);
    void report_split(IncarnationId rival);

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    const QuorumWatch& watch_;
    std::set<IncarnationId> reported_splits_;
    /// A rival whose leader replied while this member also had a leader; empty if there is none. If
    /// both leaders persist, the group has split (see has_coexisted_with()).
    IncarnationId other_seen_;
    Nanos other_seen_at_{};  ///< The time when `other_seen_` was first observed.
    /// The times of the first and the latest reply from a rival's lease holder. A gap longer than
    /// Context::forgets_after() resets `contact_since_`.
    Nanos contact_since_ = base::long_ago;
    Nanos contact_at_ = base::long_ago;
    /// The highest epoch of a rival that this incarnation's epoch must exceed; 0 if there is none.
    std::uint64_t rival_epoch_ = 0;
    Nanos raise_at_ = base::long_ago;  ///< The earliest time to propose RaiseEpoch again.
};

}  // namespace quorate::group
