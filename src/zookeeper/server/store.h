// What a server for ZooKeeper's clients stands on: the tree that a group agrees on, and sessions
// that all of its members know. A group is one (src/group), a registry in memory another (tests).
//
//   store.follow(changes);                             // what has come since; then the tree is
//   read store.tree().find("/config"); store.change({session, identities}, parts, done);  //
//   answered in the order of asking
//
// One thread, the server's. Nothing blocks, and no answer comes before the call returns.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/time.h"
#include "registry/changes.h"
#include "registry/recorded.h"
#include "registry/tree.h"

namespace quorate::zookeeper {

/// Greater than 0, and below 2^53: what ZooKeeper's own kinds of owners look like is never one.
using SessionId = std::uint64_t;
using Password = std::array<char, 16>;

struct Session {
    SessionId id = 0;  ///< 0: there is none, or none any more, or the password was another
    Password password = {};
    base::Nanos timeout{};
};

/// What became of a change.
struct Changed {
    enum class Fate : std::uint8_t {
        known,         ///< as `outcome` says
        session_over,  ///< nothing was done
        unknown,       ///< nobody can tell: the client's connection is to be closed
    } fate = Fate::known;
    registry::Outcome outcome = {};
    /// Its number: reads show it from then on. Where nothing was done, that of the last change
    /// before.
    std::uint64_t at = 0;
};

class Store {
public:
    virtual ~Store() = default;

    // ---- reading ----
    /// Moves on to the newest tree of which all changes are known, and appends them in their order.
    /// False: so much has changed that nobody can list it, and whoever watches has to look anew.
    virtual bool follow(std::vector<registry::Recorded>& changes) = 0;
    /// As of the last follow().
    virtual const registry::Tree& tree() const = 0;
    /// The number of the last change in it.
    virtual std::uint64_t changed_at() const = 0;

    // ---- changing ----
    struct Asker {
        SessionId session = 0;
        std::vector<std::string> identities;  ///< SCHEME:ID (registry/access.h)
    };
    /// Changes of one session are done in the order of asking, or, after one that was not, none.
    virtual void change(Asker asker, std::vector<registry::Part> parts,
                        std::function<void(Changed)> done) = 0;
    /// Answered when all that was decided anywhere before the call is in the tree; false: nobody
    /// can tell.
    virtual void sync(std::function<void(bool)> done) = 0;

    // ---- sessions ----
    /// A new one for `wanted.id` 0; else that one goes on here, if its password is right. Nothing:
    /// nobody can tell now.
    virtual void open(const Session& wanted, std::function<void(std::optional<Session>)> done) = 0;
    /// By its owner's wish; what goes with it goes first.
    virtual void close(SessionId session, std::function<void(Changed)> done) = 0;
    /// Their clients were heard since the last call. It is what keeps a session.
    virtual void heard(std::span<const SessionId> sessions) = 0;
    /// When the group last confirmed that the session goes on: a client that is told something
    /// later than a third of its timeout after that could feel safe while its session ends.
    virtual base::Nanos confirmed_at(SessionId session) const = 0;
    /// Which sessions are over, or have gone on at another server, since the last call: their
    /// connections here are to be closed.
    virtual std::vector<SessionId> gone() = 0;

    // ---- the ensemble ----
    enum class Mode : std::uint8_t { standalone, leader, follower, observer };
    /// Nothing: no client can be served, as no quorum is heard, or this server isn't up to date
    /// yet.
    virtual std::optional<Mode> mode() const = 0;
};

}  // namespace quorate::zookeeper
