// Whom this member knows: by id (Peer) and by endpoint (Greeting). Plain bookkeeping; no network.
//
//
//   peers.introduce(id, introduction, now);   // what it says of itself, or the roster of it
//   peers.answered(id, standing, …, now);     // a fresh answer to a Hello
//   if (const Peer* peer = peers.find(id)) …
//
// What a Peer says of itself came in a frame and may be forged or stale; `answered_at` is set only
// by an answer to a nonce of ours. Bounded: the least promising entries go first. One loop owns it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/transport.h"
#include "wire/frame.h"

namespace quorate::group {

using base::Nanos;

struct Peer {
    wire::Introduction intro;
    wire::Standing standing;
    bool same_spec = false;
    bool same_but_size = false;            ///< … or but for what a group may change
    std::uint32_t size = 0;                ///< the group size in its specification
    Nanos heard_at = base::long_ago;       ///< last frame taken from it
    Nanos raft_heard_at = base::long_ago;  ///< last one of its replica of our incarnation
    Nanos answered_at = base::long_ago;  ///< last fresh HelloReply; standing and same_spec are its
    Nanos sent_at = base::long_ago;      ///< last application message to it alone
    Nanos known_at{};                    ///< since when it is known at intro.endpoint
    Nanos found_at = base::long_ago;     ///< when the last Hello left that it answered at its place
    Nanos round_trip{};                  ///< smoothed; zero: not measured
    bool kept = false;                   ///< whatever else must be forgotten
    bool dead = false;                   ///< proven (rule 7)
    Nanos dead_at{};                     ///< since when
    bool said_farewell = false;          ///< its id never comes back, unless it is durable
    bool left_cleanly = false;           ///< by its own wish, or as an heir
    Nanos run_known_at = base::never;    ///< since when this member knows of its latest start
    bool located = true;                 ///< it has said where it is in that run, or the log has
    base::PublicKey key;  ///< the one it was first heard with; none where nobody has one
    /// Leaderless groups: what it shows. It may tell them before it is met.
    std::vector<Property> properties;
};

/// An endpoint that is said Hello to.
struct Greeting {
    bool seed = false;
    bool answered = false;    ///< ever
    bool urgent = false;      ///< asked for now, whatever the usual interval says
    bool hinted = false;      ///< by datagrams alone: each is worth one knock, and no more
    std::uint64_t nonce = 0;  ///< of the last Hello
    Nanos sent_at = base::long_ago;
    Nanos added_at{};
    Nanos next_at{};
    Nanos interval{};
    MemberId owner;  ///< who answered last; before the first answer, who is said to be there
};

class Peers {
public:
    /// At most so many members, and as many endpoints.
    explicit Peers(std::size_t most) : most_(most) {}

    const Peer* find(MemberId id) const;
    const std::map<MemberId, Peer>& all() const { return peers_; }

    // ---- what is heard of a member ----
    /// What it said of itself, or the roster says of it.
    const Peer& introduce(MemberId id, const wire::Introduction& intro, Nanos now);
    /// A frame of it has come. Returns when the last one before did.
    Nanos heard(MemberId id, const base::PublicKey& key, Nanos now);
    void heard_replica(MemberId id, Nanos now) { at(id, now).raft_heard_at = now; }
    const Peer& answered(MemberId id, const wire::Standing& standing, bool same_spec,
                         bool same_but_size, Nanos now, std::uint32_t size = 0);
    /// It has answered, at its own endpoint, a Hello of that time. False: a later one before.
    bool found(MemberId id, Nanos asked_at);
    void measured(MemberId id, Nanos round_trip);
    void shows(MemberId id, std::vector<Property> properties);
    void sent_to(MemberId id, Nanos now);
    /// Whatever else must be forgotten, or no longer so.
    void keep(MemberId id, bool kept);

    // ---- who lives: Detection says so (rule 7) ----
    /// False: it was dead already.
    bool mark_dead(MemberId id, bool said_farewell, Nanos now);
    void revive(MemberId id);
    void mark_left(MemberId id);
    /// A durable member, in a later run: whatever it had said or was proven before.
    void starts_again(MemberId id, std::uint64_t run, Nanos now);
    /// Nobody is known to be anywhere until it has said where it is.
    void forget_places();
    /// Proven (rule 7).
    bool is_dead(MemberId id) const {
        const Peer* peer = find(id);
        return peer != nullptr && peer->dead;
    }

    /// Adds an endpoint to say Hello to; at once if it is new.
    Greeting& greet(const std::string& endpoint, Nanos now, bool seed = false);
    /// An endpoint that a datagram named: it is not said Hello to by itself.
    Greeting& greet_hinted(const std::string& endpoint, Nanos now);
    /// Says Hello again at `now`, whatever its interval.
    void greet_now(const std::string& endpoint, Nanos now);
    /// Says Hello again to everybody, but to whom a datagram alone has named.
    void greet_all_again(Nanos now);
    /// Its owner has moved away: it is greeted no more, unless it is a seed or another's by now.
    void vacate(const std::string& endpoint, MemberId owner);
    Greeting* find_greeting(const std::string& endpoint);
    std::map<std::string, Greeting>& greetings() { return greetings_; }
    const std::map<std::string, Greeting>& greetings() const { return greetings_; }
    /// How many endpoints have answered or may yet, as last counted: all but hints, and seeds that
    /// are down.
    std::size_t company() const { return company_; }
    void count_company();
    /// Up to `most` endpoints of members that answered, for others to try.
    /// In the order of their ids, from `from` on and around.
    std::vector<wire::Contact> contacts(Nanos now, Nanos fresh, std::size_t most,
                                        MemberId from = {}) const;
    /// Forgets peers unheard and endpoints unanswered for `silence`, but seeds and `keep`.
    template <class Keep>
    void forget_silent(Nanos now, Nanos silence, Keep&& keep) {
        std::erase_if(peers_, [&](const auto& entry) {
            return entry.second.heard_at + silence < now && !keep(entry.first);
        });
        std::erase_if(greetings_, [&](const auto& entry) {
            const Greeting& greeting = entry.second;
            const auto* owner = find(greeting.owner);
            const bool answers = owner != nullptr && owner->answered_at + silence >= now;
            return !greeting.seed && !answers && greeting.added_at + silence < now;
        });
        std::erase_if(connections_, [&](const auto& entry) { return !find(entry.second); });
    }

    /// Of durable members: the latest start that was heard of; 0: none. Remembered longer than the
    /// rest.
    std::uint64_t run_of(MemberId id) const {
        const auto known = runs_.find(id);
        return known == runs_.end() ? 0 : known->second;
    }
    void set_run(MemberId id, std::uint64_t run);
    /// Members may come to the same ones again, from copies of their directories.
    void forget_runs() { runs_.clear(); }

    void connected(io::ConnectionId connection, MemberId id);
    /// Whose connection it was; none if nobody's.
    MemberId disconnected(io::ConnectionId connection);

private:
    Peer& at(MemberId id, Nanos now);  ///< made if unknown
    Peer* look_up(MemberId id);
    Greeting& add_greeting(const std::string& endpoint, Nanos now);

    std::size_t most_;
    std::size_t company_ = 0;
    std::map<MemberId, Peer> peers_;
    std::map<MemberId, std::uint64_t> runs_;
    std::map<std::string, Greeting> greetings_;
    std::map<io::ConnectionId, MemberId> connections_;
};

}  // namespace quorate::group
