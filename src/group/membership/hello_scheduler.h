// Decides when each Hello goes out (docs/internals/members.md, Peer discovery). Other classes only
// state their need:
//
//   peers.add_target(endpoint, now);      // periodic Hellos
//   peers.request_reply(endpoint, now);   // one Hello, even to a peer that is known to be alive
//   hellos.challenge(endpoint, nonce);    // Hellos whose replies the caller recognizes
//
// Owned by PeerDiscovery, which composes the frames.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "group/membership/joining.h"
#include "group/membership/quorum_watch.h"

namespace quorate::group {

class HelloScheduler : Services {
public:
    /// The base interval between Hellos, and between announcements, once is_settled() is true.
    static constexpr Nanos resting_interval = std::chrono::seconds(1);
    /// Returns a Hello with a new nonce. It lists no contacts if the target is null.
    using MakeHello = std::function<wire::Hello(const HelloTarget*)>;
    /// A Hello normally overtakes queued messages. Behind them, its reply proves their arrival.
    enum class Order : std::uint8_t { ahead, behind_messages };

    HelloScheduler(const Services& services, const FailureDetector& failure_detector,
                   const QuorumWatch& watch, const Joining& joining, MakeHello make_hello)
        : Services(services),
          failure_detector_(failure_detector),
          watch_(watch),
          joining_(joining),
          make_hello_(std::move(make_hello)) {}

    /// Sends the periodic and the required Hellos that are due.
    void on_turn();
    /// Sends a Hello with the caller's `nonce`, at most once per heartbeat. Call it in every
    /// iteration while the reply is missing.
    void challenge(const std::string& endpoint, std::uint64_t nonce, Order order = Order::ahead);
    /// Sends a Hello to an endpoint from a beacon. Beacons are unauthenticated, so each endpoint is
    /// dialled at most once in two heartbeats. Returns false if a large group has to wait for
    /// next_dial_at().
    bool dial(const std::string& endpoint, const base::PublicKey& key);
    Nanos next_dial_at() const { return dialled_at_ + context_.timing().heartbeat; }

    /// Requests a Hello back to the sender of a Hello, unless that sender has already replied.
    void on_hello(MemberId id, const std::string& endpoint);
    /// Records a timely reply from `id`, and ends the target's back-off.
    void on_reply(MemberId id, HelloTarget& target, std::uint64_t nonce);
    /// Postpones the next Hello to a peer whose replies all arrive too late. Its link is congested,
    /// possibly by the Hellos themselves.
    void on_late_reply(MemberId id, const std::string& endpoint);

    /// Returns whether there is a quorum and a leader whose endpoint is known. The endpoint may be
    /// unknown if this member has not yet received the leader's Join entry.
    bool reaches_leader() const;
    /// Returns whether discovery can slow down: this member is in the roster and has a leader and a
    /// quorum, or it has found another member of its leaderless group.
    bool is_settled() const;
    /// Returns whether this member is in the roster of a large group and has heard a leader within
    /// election_max. Such a member sends no periodic Hellos to other roster members, even while no
    /// leader is known, so that a leader change does not cause a flood of Hellos.
    bool is_between_leaders() const;
    /// Returns whether a roster member has been silent for election_min since a Hello, while
    /// is_settled() is false. Returns false in a small group, whose Hellos need little bandwidth,
    /// and in a large group, whose Hellos are always throttled.
    bool is_backing_off(const HelloTarget& target) const;

private:
    /// Returns a Hello for `target`, and records it as sent.
    wire::Hello prepare(HelloTarget& target);
    void share_founders();
    Nanos leaderless_beat() const;
    Nanos interval_of(const HelloTarget& target) const;
    void end_backoff(HelloTarget& target);
    bool is_known(MemberId id) const;

    const FailureDetector& failure_detector_;
    const QuorumWatch& watch_;
    const Joining& joining_;
    const MakeHello make_hello_;
    Nanos dialled_at_ = base::long_ago;
    bool connected_slowly_ = false;  ///< true from a peer's slow first reply until on_turn()
    /// True if the last on_turn() found this member's Join queued, or its snapshot arriving.
    bool awaits_admission_ = false;
    /// When each recent challenge may be repeated, by nonce and endpoint.
    std::map<std::pair<std::uint64_t, std::string>, Nanos> challenges_;
};

}  // namespace quorate::group
