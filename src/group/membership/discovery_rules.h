// Helpers for peer discovery: the interval between Hellos, how long a reply stays valid, and which
// peers are available to found an incarnation.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <vector>

#include "group/core/context.h"
#include "group/core/peers.h"

namespace quorate::group {

/// The most contacts that one Hello or HelloReply lists.
inline constexpr std::size_t contacts_in_a_frame = 64;

/// Returns whether the number of peers exceeds LoopOptions::crowd. In such a large group, a member
/// limits its discovery traffic.
inline bool in_a_crowd(const Context& context, const Peers& peers) {
    return peers.peer_count() > context.options.crowd;
}

/// Returns whether all-to-all Hellos are a significant load on a shared network.
inline bool has_many_peers(const Context& context, const Peers& peers) {
    return peers.peer_count() > context.options.crowd / 2;
}

/// Returns whether a HelloReply was late within the last 10 * election_max, and at least 3 s;
/// `longer` extends that window. A late reply suggests that the Hellos themselves are congesting
/// the network. This member then behaves as in a large group: it sends fewer Hellos, and lists
/// fewer peers in each.
inline bool is_congested(const Context& context, const Peers& peers, Nanos longer = {}) {
    // The links recover by TCP's timeouts, which do not scale with the group's timing.
    const Nanos memory =
        std::max<Nanos>(10 * context.timing().election_max, std::chrono::seconds(3));
    return context.now() < peers.congested_at + memory + longer;
}

/// Returns the interval at which a member sends about one Hello per heartbeat in total. It is
/// capped at half the time after which a silent peer is forgotten.
inline Nanos throttled_hello_interval(const Context& context, const Peers& peers) {
    return std::min<Nanos>(context.timing().heartbeat * peers.peer_count(),
                           context.forgets_after() / 2);
}

/// Returns the base interval between Hellos to one endpoint, from which
/// HelloScheduler::interval_of() derives the actual interval. More peers mean a longer
/// interval, so that Hellos do not saturate a shared network:
/// - Normally it is half a heartbeat per peer, capped at a third of election_min, but never less
///   than one heartbeat.
/// - In a large or congested group it is throttled_hello_interval().
inline Nanos greeting_beat(const Context& context, const Peers& peers,
                           Nanos longer_congestion = {}) {
    const Timing& timing = context.timing();
    const Nanos for_all = timing.heartbeat * peers.peer_count();
    if (in_a_crowd(context, peers) ||
        (peers.peer_count() > 2 && is_congested(context, peers, longer_congestion)))
        return throttled_hello_interval(context, peers);
    return std::max<Nanos>(timing.heartbeat, std::min<Nanos>(for_all / 2, timing.election_min / 3));
}

/// Returns how long a HelloReply stays valid: until the next reply is overdue by three heartbeats,
/// or by a quarter of election_min if that is longer.
inline Nanos fresh_for(const Context& context, const Peers& peers) {
    const Timing& timing = context.timing();
    // A reply must stay valid until the next one is due. Just after congestion ends, the next Hello
    // is still scheduled with the longer interval used during congestion. The third argument makes
    // greeting_beat() return that longer interval for one more round of Hellos.
    return greeting_beat(context, peers, timing.heartbeat * peers.peer_count()) +
           std::max<Nanos>(3 * timing.heartbeat, timing.election_min / 4);
}

inline bool answers(const Context& context, const Peers& peers, const Peer& peer) {
    return !peer.is_dead() && peer.answered_at + fresh_for(context, peers) >= context.now();
}

/// Returns whether the member `id` is known to have MemberOptions::tie_breaker.
inline bool is_tie_breaker(const Context& context, const Peers& peers, MemberId id) {
    if (id == context.self) return context.options.member.tie_breaker;
    const Peer* peer = peers.find(id);
    return peer != nullptr && peer->tie_breaker;
}

/// Returns whether this member can take part in a founding.
inline bool may_found(const Context& context) {
    return context.options.member.role != Role::observer && !context.life.only_joins();
}

/// Returns whether `peer` can take part in a founding. The peer must be alive and have replied
/// recently, and must neither be an observer nor have only_joins set. Its spec must match this
/// member's, except that its group size may be `other_size` instead.
inline bool may_found(const Context& context, const Peers& peers, const Peer& peer,
                      std::optional<std::uint32_t> other_size = {}) {
    return answers(context, peers, peer) && !peer.standing.only_joins &&
           peer.intro.role != Role::observer &&
           (peer.same_spec || (peer.same_but_size && peer.size == other_size));
}

/// Returns the peers that are in no incarnation and can take part in a founding, sorted by id.
inline std::vector<MemberId> visible_outsiders(const Context& context, const Peers& peers) {
    std::vector<MemberId> visible;
    for (const auto& [id, peer] : peers.all()) {
        if (!peer.standing.incarnation && may_found(context, peers, peer)) visible.push_back(id);
    }
    return visible;
}

}  // namespace quorate::group
