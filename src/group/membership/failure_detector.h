// The failure detector (docs/internals/members.md, Failure detection). If a peer's connection
// closes or the peer falls silent, it is only suspected. A peer is declared dead on evidence: a
// Farewell message, a refused connection (with trust_refusals), or a reply from another member at
// the peer's endpoint. The last two kinds of evidence can be wrong, which may cost an election but
// never violates safety.
//
//   failure_detector.suspect(id);   // a connection closed, or the peer is silent
//   failure_detector.on_turn();     // probes until the peer is heard or declared dead
//   failure_detector.probe_answered(answer);
//
// Silence is not evidence of death, but it does lead to eviction: see is_silent().
#pragma once

#include <functional>
#include <map>
#include <string>

#include "group/core/services.h"

namespace quorate::group {

class FailureDetector : Services {
public:
    /// `died` is called for each peer that is declared dead. A leaderless group relies on this
    /// callback, because such a group has no log that reports departures.
    FailureDetector(const Services& services, std::function<void(MemberId)> died)
        : Services(services), died_(std::move(died)) {}

    /// Probes `id` repeatedly until it is heard, is declared dead, or peer_timeout has passed. A
    /// single probe is not enough, because a process that is exiting may still accept connections.
    /// Restarts the timeout if `id` was heard since the last call. Does nothing if the endpoint of
    /// `id` is unknown.
    void suspect(MemberId id);
    /// Suspects each voter that has no open connection and has been silent for election_max. A
    /// follower normally notices a crash when a connection closes. This function covers two gaps:
    /// - The follower had no connection to the crashed voter.
    /// - A delayed frame from the crashed voter ended an earlier suspicion.
    ///
    /// After a call that suspects a voter, further calls do nothing for 4 * peer_timeout. This
    /// member must be in an incarnation.
    void suspect_disconnected_voters();
    bool suspects(MemberId id) const { return suspects_.contains(id); }
    void on_turn();
    void probe_answered(const io::ProbeAnswered& answer);
    /// Declares `id` dead, both in Peers and in Raft, so that followers do not wait for a dead
    /// leader (Raft::declare_dead). If this member is the leader, Admission then evicts `id`
    /// through the log. In a leaderless group, LeaderlessGroup removes it.
    void declare_dead(MemberId id, const std::string& how,
                      raft::Proof proof = raft::Proof::refusal);

    // ---- correcting false positives, such as a connection that a firewall refused ----
    /// Handles a frame from `id`. Revives the peer if it was declared dead more than 4 *
    /// election_max ago, unless it is a volatile member that sent a Farewell.
    void speaks(MemberId id);
    /// Calls Peers::locate(), and reports if that has revived the peer.
    void locate(MemberId id, const std::string& endpoint, Nanos version);
    /// Records another start of the durable member `id`. The member is then considered alive, even
    /// if it was declared dead or sent a Farewell.
    void starts_again(MemberId id, base::Start start);
    /// Revives peers that are still in the roster 2 * peer_timeout after this member declared them
    /// dead. The leader has not evicted them, so it must be hearing from them. Peers that sent a
    /// Farewell stay dead. Call it every heartbeat while there is a leader.
    void reconsider();

    /// Returns whether `id` has been silent for peer_timeout, and starts probing it after half that
    /// time. Silence counts only from the latest of `since`, this member's last stall and the last
    /// timing change. Call it every heartbeat for each monitored peer.
    bool is_silent(MemberId id, Nanos since = base::long_ago);
    /// Returns the time of the last frame of any kind from `id`, or long_ago if there was none.
    Nanos last_heard_at(MemberId id) const;

    /// Stops probing `id`, which has left the roster. Keeps probing if Raft's configuration still
    /// lists `id` as a voter, because its death could make a quorum impossible.
    void forget(MemberId id);
    void forget_all() { suspects_.clear(); }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    void lift(MemberId id);

    struct Suspicion {
        Nanos since{};
        Nanos probe_at{};
        Nanos probed_at = base::long_ago;
        Nanos pause{};
        bool asked = false;  ///< True while a probe is in flight.
    };

    std::function<void(MemberId)> died_;
    std::map<MemberId, Suspicion> suspects_;
    Nanos next_voter_check_ = base::long_ago;
};

}  // namespace quorate::group
