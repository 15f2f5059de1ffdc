#include "group/membership/founders.h"

#include "group/membership/discovery_rules.h"
#include "raft/quorum.h"

namespace quorate::group {

bool reaches_quorum(const Context& context, const GroupState& group, const Peers& peers) {
    return raft::is_quorum(group.raft->configuration(), [&](MemberId id) {
        const Peer* peer = peers.find(id);
        return id == context.self || (peer != nullptr && answers(context, peers, *peer) &&
                                      peer->standing.incarnation == group.incarnation());
    });
}

Founders find_founders(const Context& context, const GroupState& group, const Peers& peers,
                       Nanos leader_heard_at) {
    const GroupSpec& spec = context.options.spec;
    const raft::Configuration& configuration = group.raft->configuration();
    if (!may_found(context)) return {};
    FounderCount all;
    FounderCount outsiders;
    all.add(context.options.member.role);
    bool has_evidence = false;
    bool voter_is_returning = false;
    Nanos latest_start = base::long_ago;
    MemberId newest;
    for (const auto& [id, peer] : peers.all()) {
        has_evidence |= peer.is_dead() && configuration.is_voter(id);
        voter_is_returning |= configuration.is_voter(id) && id != context.self &&
                              !answers(context, peers, peer) &&
                              peer.heard_indirectly_at + fresh_for(context, peers) >= context.now();
        // Count a peer even if it reports a different group size. Requiring equal sizes could
        // deadlock after an interrupted resize. The members would need equal sizes to abandon the
        // incarnation, but they agree on a size only after abandoning it (resize_tracker.h).
        if (!may_found(context, peers, peer, peer.size)) continue;
        const wire::Standing& theirs = peer.standing;
        const bool is_here = theirs.incarnation == group.incarnation();
        // A reply that shows the peer outside this incarnation may be stale. The peer may have
        // joined since, and Hellos stop while there is a leader. So if the peer belongs to the
        // group, trust such a reply only if it arrived after this member last heard a leader.
        if (!is_here && peer.answered_at <= leader_heard_at && group.counts(id)) continue;
        if (theirs.quorum && (theirs.leader || !is_here)) continue;
        all.add(peer.intro.role);
        if (!theirs.incarnation) outsiders.add(peer.intro.role);
        if (theirs.uptime_ms != 0) {
            const Nanos uptime = std::chrono::milliseconds(theirs.uptime_ms);
            if (peer.answered_at - uptime > latest_start) newest = id;
            latest_start = std::max(latest_start, peer.answered_at - uptime);
        }
        // Founding again needs evidence that a member has died or started, so that a mere partition
        // does not trigger it. This peer counts as newly started in two cases:
        // - It is outside this incarnation.
        // - It has no seat, although the group is small enough for every member to vote. It has
        //   then probably just joined, and its promotion has not begun or not finished.
        const bool has_seat = base::is_among(
            id, configuration.joint() ? configuration.outgoing : configuration.voters);
        has_evidence |=
            !is_here || (spec.size <= std::max(spec.max_voters, configuration.seats) && !has_seat);
    }
    return {.suffice = has_evidence && all.usable() >= spec.founders(),
            .are_all = all.usable() >= spec.size,
            .outsiders_suffice = outsiders.usable() >= spec.founders(),
            .include_quorum = reaches_quorum(context, group, peers),
            .voter_is_returning = voter_is_returning,
            .latest_start = latest_start,
            .newest = newest};
}

}  // namespace quorate::group
