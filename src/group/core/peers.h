// The tables of known peers (Peer, by id) and of endpoints to send Hellos to (HelloTarget). This is
// bookkeeping only, without network I/O.
//
//   peers.introduce(id, introduction, now);   // from the peer itself or from the roster
//   peers.answered(id, standing, …, now);     // from a HelloReply with a current nonce
//   peers.request_reply(endpoint, now);       // HelloScheduler sends the Hello
//
// A peer's description of itself may be forged or stale. Only a reply that echoes this member's
// nonce sets `answered_at`. Both tables are bounded and evict their least useful entries first.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/recycling.h"
#include "base/time.h"
#include "group/core/timers.h"
#include "io/transport.h"
#include "wire/frame.h"

namespace quorate::group {

using base::Nanos;

/// Where a peer listens, and whether it was declared dead there (docs/internals/members.md,
/// Moving).
struct Address {
    /// The version of an endpoint that was recorded before the peer or this member restarted. The
    /// peer's absence from such an endpoint is no evidence of death.
    static constexpr Nanos outdated = base::long_ago;

    std::string endpoint;  ///< Empty if unknown.
    /// The time of the evidence for `endpoint`, on this member's clock: when this member sent the
    /// Hello that the peer answered there, or else when it learned of the endpoint.
    Nanos version = outdated;
    /// When the peer was declared dead, or base::never. A later version or another endpoint clears
    /// the death, unless the peer has sent a Farewell.
    Nanos dead_at = base::never;

    bool is_known_before(Nanos time) const { return version != outdated && version < time; }
};

struct Peer {
    bool is_dead() const { return address.dead_at != base::never; }

    Address address;
    wire::Introduction intro;  ///< Its endpoint is unverified: send frames to `address`.
    wire::Standing standing;
    /// True if the peer's GroupSpec equals this member's. The timings are not compared if the group
    /// has changed its timing at run time.
    bool same_spec = false;
    /// Like `same_spec`, but the sizes may differ. True whenever `same_spec` is true.
    bool same_but_size = false;
    std::uint32_t size = 0;  ///< The group size in the peer's spec.
    bool durable = false;    ///< The durability in the peer's spec.
    /// The time of the last frame accepted from the peer. Until the first frame, the time when this
    /// entry was created.
    Nanos heard_at = base::long_ago;
    /// The time of the last Raft frame accepted from the peer.
    Nanos raft_heard_at = base::long_ago;
    /// The time of the peer's last valid HelloReply. `standing` and the fields that describe its
    /// spec come from that reply.
    Nanos answered_at = base::long_ago;
    /// The last time that another member's HelloReply showed this peer to be alive, by listing it
    /// as a contact. Replies from members of an incarnation do not count, because their lists may
    /// include unresponsive peers.
    Nanos heard_indirectly_at = base::long_ago;
    /// The time of the last application message sent to this peer alone.
    Nanos sent_at = base::long_ago;
    Nanos round_trip{};  ///< The smoothed round-trip time; zero if not measured.
    bool kept = false;   ///< True if a full table evicts this peer only as a last resort.
    /// True if the peer sent a Farewell (leave message). A volatile peer never uses its id again
    /// after that.
    bool sent_farewell = false;
    /// True if the peer's latest run left on purpose: it left the roster voluntarily, or sent a
    /// Farewell with `clean` set. majority_has_crashed() does not count such a peer as crashed.
    /// Always false in a leaderless group.
    bool left_cleanly = false;
    /// The time when this member learned the durable peer's latest run (start number), or
    /// base::never if it has learned none.
    Nanos run_known_at = base::never;
    /// The public key that the peer authenticated with; empty if the group uses no keys.
    base::PublicKey key;
    std::uint64_t key_run = 0;      ///< The peer's run in its last frame with `key`.
    std::uint64_t keys_digest = 0;  ///< From the peer's last Hello or HelloReply.
    /// The newest protocol level that the peer supports, from its last Hello or HelloReply. 0 if it
    /// has sent none since it started.
    std::uint16_t newest_level = 0;
    /// The start of an older process that has used this id (membership/older_peers.h).
    std::optional<base::Start> older_start;
    bool tie_breaker = false;         ///< From the peer's last Hello or HelloReply.
    io::ConnectionId connection = 0;  ///< The connection of the peer's last frame.
    /// The peer's properties, in a leaderless group. They may arrive before the peer is a member.
    std::vector<Property> properties;
};

/// The state of an endpoint to which this member sends Hellos.
struct HelloTarget {
    bool seed = false;
    bool answered = false;  ///< True if the endpoint has ever replied.
    /// True if the endpoint is known only from beacon announcements. It gets no periodic Hellos,
    /// and each announcement causes at most one connection attempt.
    bool hinted = false;
    /// True if HelloScheduler::share_founders() has yet to send this peer the other members'
    /// endpoints. It is set if the peer made contact first: such a peer probably uses this member
    /// as its seed, and may know no other member.
    bool needs_founders = false;
    struct Sent {
        std::uint64_t nonce = 0;
        Nanos at{};
    };
    /// The Hellos for which a reply is still accepted, oldest first. There can be several, because
    /// the round-trip time may exceed `interval`. A reply to one Hello removes all that were sent
    /// earlier.
    base::RecyclingVector<Sent> hellos;
    Nanos sent_at = base::long_ago;  ///< The time of the last Hello.
    /// When the first Hello was sent after the peer's last Hello or valid reply; else `never`.
    Nanos unanswered_since = base::never;
    Nanos added_at{};
    Nanos next_at{};  ///< When the next periodic Hello is due.
    Nanos interval{};
    /// When a Hello must be sent even if the member at this endpoint is believed to be alive.
    Nanos required_at = base::never;
    /// The member that last replied from this endpoint. Before the first reply, it is the member
    /// that has this endpoint according to a Hello or a contact list, or else an empty id.
    MemberId owner;

    Nanos due_at() const { return hinted ? base::never : std::min(next_at, required_at); }
    /// Returns when the Hello with this nonce was sent, or long_ago if it is not in `hellos`.
    Nanos asked_at(std::uint64_t nonce) const {
        for (const Sent& hello : hellos) {
            if (hello.nonce == nonce) return hello.at;
        }
        return base::long_ago;
    }
};

class Peers {
public:
    /// Creates tables that hold at most `most` peers and `most` endpoints.
    /// A new need for a Hello arms Timer::hellos.
    Peers(std::size_t most, TimerTable& timers) : most_(most), timers_(timers) {}
    Peers(const Peers&) = delete;  // last_found_ points into peers_.
    Peers& operator=(const Peers&) = delete;

    /// Returns null if `id` is unknown. Repeating the previous lookup costs one comparison.
    const Peer* find(MemberId id) const {
        return last_found_ != nullptr && last_found_->first == id ? &last_found_->second
                                                                  : search(id);
    }
    const std::map<MemberId, Peer>& all() const { return peers_; }

    // ---- information about peers ----
    /// Records the peer's name and role, as reported by the peer or by the roster. Adopts the
    /// reported endpoint only if the peer has none yet.
    const Peer& introduce(MemberId id, const wire::Introduction& intro, Nanos now);
    /// Records that the peer listens at `endpoint`, unless its address has a higher version. That
    /// clears a death at another endpoint or at a lower version, except after a Farewell.
    void locate(MemberId id, const std::string& endpoint, Nanos version);
    /// Records that a frame from `id` arrived. Returns the previous value of Peer::heard_at, or
    /// `now` if the peer was unknown.
    Nanos heard(MemberId id, const base::PublicKey& key, Nanos now, std::uint64_t run = 0);
    /// Records the options and the version that the peer states in a Hello or HelloReply.
    void describes_itself(MemberId id, const wire::Standing& standing);
    /// Sets Peer::older_start, unless that start has announced a level: the frame is then forged.
    void mark_older(MemberId id, base::Start start, Nanos now);
    /// Returns whether the latest process with this id is an older one.
    bool is_older(MemberId id) const;
    /// Returns Peer::newest_level, or 0 if the peer is unknown.
    std::uint16_t level_of(MemberId id) const {
        const Peer* peer = find(id);
        return peer != nullptr ? peer->newest_level : 0;
    }
    /// Returns whether the peer has sent a Raft message, and is neither dead nor older.
    bool is_present(MemberId id) const;
    /// Records that a Raft frame from `id` arrived.
    void heard_replica(MemberId id, Nanos now) { at(id, now).raft_heard_at = now; }
    const Peer& answered(MemberId id, const wire::Standing& standing, bool same_spec,
                         bool same_but_size, Nanos now, std::uint32_t size = 0,
                         bool durable = false);
    void measured(MemberId id, Nanos round_trip);
    void shows(MemberId id, std::vector<Property> properties);
    void sent_to(MemberId id, Nanos now);
    void heard_indirectly(MemberId id, Nanos now);
    /// Sets Peer::kept, which makes a full table evict the peer only as a last resort.
    void keep(MemberId id, bool kept);

    // ---- liveness, as determined by FailureDetector ----
    /// Marks the peer as dead. Returns false if it was already marked.
    bool mark_dead(MemberId id, bool sent_farewell, Nanos now);
    void revive(MemberId id);
    void mark_left(MemberId id);
    /// Records that a durable peer has restarted. Its address is then outdated.
    void starts_again(MemberId id, base::Start start, Nanos now);
    /// Marks every peer's address as outdated.
    void forget_endpoints();
    /// Returns whether FailureDetector has declared the peer dead.
    bool is_dead(MemberId id) const {
        const Peer* peer = find(id);
        return peer != nullptr && peer->is_dead();
    }

    /// Returns Peer::left_cleanly, or false if the peer is unknown.
    bool has_left_cleanly(MemberId id) const {
        const Peer* peer = find(id);
        return peer != nullptr && peer->left_cleanly;
    }

    // ---- the needs for Hellos, which HelloScheduler meets ----
    /// The last time that a HelloReply was late, which suggests congestion (discovery_rules.h).
    Nanos congested_at = base::long_ago;
    Nanos uses_hubs_until = base::never;  ///< when this member stops using hubs (hubs.h)
    /// Adds an endpoint for periodic Hellos. The first one is due immediately.
    HelloTarget& add_target(const std::string& endpoint, Nanos now, bool seed = false);
    /// Adds an endpoint that a beacon advertised, which gets no periodic Hellos. An endpoint that
    /// is already known stays unchanged.
    HelloTarget& add_hint(const std::string& endpoint, Nanos now);
    /// Requires a Hello to `endpoint` at once, unless one was sent at or after `since`. Does
    /// nothing if `endpoint` is empty.
    void request_reply(const std::string& endpoint, Nanos now, Nanos since = base::never);
    /// Requires the next Hello to a known `endpoint` at most `interval` after the previous one.
    void request_within(const std::string& endpoint, Nanos interval);
    /// Adds the endpoint of every known peer, and makes all periodic Hellos due.
    void rediscover(Nanos now);
    /// Removes an endpoint that `owner` has moved away from, unless the endpoint is a seed or now
    /// belongs to another member.
    void vacate(const std::string& endpoint, MemberId owner);
    HelloTarget* find_target(const std::string& endpoint);
    /// Returns the target, with its endpoint, that accepts a reply with `nonce`, or null.
    std::pair<const std::string, HelloTarget>* find_target(std::uint64_t nonce);
    std::map<std::string, HelloTarget>& targets() { return targets_; }
    const std::map<std::string, HelloTarget>& targets() const { return targets_; }
    /// Returns an estimate of the number of peers: the number of endpoints, without the seeds and
    /// beacon hints that have never replied. Removals are reflected only after recount_peers().
    std::size_t peer_count() const { return peer_count_; }
    void recount_peers();
    /// Returns up to `most` peers for other members to contact. Only peers that replied within the
    /// last `fresh` and are not declared dead qualify. They are in id order, starting at `from` and
    /// wrapping around.
    std::vector<wire::Contact> contacts(Nanos now, Nanos fresh, std::size_t most,
                                        MemberId from = {}) const;
    /// Removes peers and endpoints that have been silent for `silence`. Seeds, and peers for which
    /// `keep` returns true, are retained.
    template <class Keep>
    void forget_silent(Nanos now, Nanos silence, Keep&& keep) {
        for (auto& [id, peer] : peers_) peer.kept = peer.kept && keep(id);
        erase_peers_if([&](const auto& entry) {
            return entry.second.heard_at + silence < now && !entry.second.kept &&
                   !keep(entry.first);
        });
        std::erase_if(targets_, [&](const auto& entry) {
            const HelloTarget& target = entry.second;
            const auto* owner = find(target.owner);
            const bool answers = owner != nullptr && owner->answered_at + silence >= now;
            return !target.seed && !answers && target.added_at + silence < now;
        });
        std::erase_if(connections_, [&](const auto& entry) { return !find(entry.second); });
    }

    /// Returns the latest known run (start number) of a durable member, or 0 if none is known. A
    /// run is remembered even after the Peer is removed, until the table of runs overflows or
    /// forget_runs() is called.
    std::uint64_t run_of(MemberId id) const { return start_of(id).run; }
    base::Start start_of(MemberId id) const {
        const auto known = runs_.find(id);
        return known == runs_.end() ? base::Start{} : known->second;
    }
    void set_start(MemberId id, base::Start start);
    /// Forgets all runs, because members restored from backups may reuse earlier run numbers.
    void forget_runs() { runs_.clear(); }

    void connected(io::ConnectionId connection, MemberId id);
    /// Forgets the connection. Returns the member that used it, or an empty id if that is unknown.
    MemberId disconnected(io::ConnectionId connection);
    /// Returns whether a connection on which `id` has sent a frame is still open.
    bool is_connected(MemberId id) const;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    using Entry = std::pair<const MemberId, Peer>;

    /// Creates the entry if `id` is unknown.
    Peer& at(MemberId id, Nanos now) {
        Peer* const known = look_up(id);
        return known != nullptr ? *known : add(id, now);
    }
    Peer& add(MemberId id, Nanos now);
    Peer* look_up(MemberId id) { return const_cast<Peer*>(find(id)); }
    const Peer* search(MemberId id) const;
    template <class Condition>
    void erase_peers_if(Condition condition) {
        std::erase_if(peers_, [&](const Entry& entry) {
            const bool erases = condition(entry);
            if (erases) last_found_ = nullptr;  // `condition` may have called find().
            return erases;
        });
    }

    std::size_t most_;
    TimerTable& timers_;
    std::size_t peer_count_ = 0;
    std::map<MemberId, Peer> peers_;  ///< Only erase_peers_if() may remove an entry.
    /// Null, or the entry of `peers_` that find() has returned last. The checks of one frame look
    /// up the same peer about ten times.
    mutable const Entry* last_found_ = nullptr;
    std::map<MemberId, base::Start> runs_;
    std::map<std::string, HelloTarget> targets_;
    std::map<io::ConnectionId, MemberId> connections_;
};

}  // namespace quorate::group
