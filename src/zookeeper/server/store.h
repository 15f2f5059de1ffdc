// The interface between the ZooKeeper-compatible server and its storage: a replicated tree, and
// sessions that are known to all servers. serving::ClientStore implements it on a group, and the
// tests implement it on an in-memory registry.
//
//   store.follow(changes);                             // advance to the newest tree
//   store.tree().find("/config");                      // read it
//   store.change({session, identities}, parts, done);  // completes in submission order
//
// All calls must come from the server's thread. No call blocks, and no callback runs before the
// call that registered it returns.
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

/// A Store assigns session ids between 1 and 2^55 - 1, so they never collide with the ids of
/// read-only sessions, or with the special ephemeralOwner values that ZooKeeper uses for container
/// and TTL znodes.
using SessionId = std::uint64_t;
using Password = std::array<char, 16>;

struct Session {
    /// 0 means no session. Store::open() reports 0 if the requested session does not exist or has
    /// ended, or if the password is wrong.
    SessionId id = 0;
    Password password = {};
    base::Nanos timeout{};
};

/// The result of a write.
struct Changed {
    enum class Status : std::uint8_t {
        known,         ///< `outcome` holds the result.
        session_over,  ///< The session has ended, and the write was not applied.
        unknown,       ///< The result is unknown, so the client's connection must be closed.
    } status = Status::known;
    registry::Outcome outcome = {};
    /// The zxid of the write: reads reflect the write once Store::changed_at() reaches this value.
    /// If the write changed nothing, this is the zxid of the preceding change.
    std::uint64_t at = 0;
};

class Store {
public:
    virtual ~Store() = default;

    // ---- reading ----
    /// Advances tree() to the newest state whose changes have all arrived, and appends those
    /// changes in order. Returns false if the list is incomplete, for example because there were
    /// too many changes. Watchers must then read the tree again.
    virtual bool follow(std::vector<registry::Recorded>& changes) = 0;
    /// Returns the tree as of the last call of follow().
    virtual const registry::Tree& tree() const = 0;
    /// Returns the zxid of the last change in tree().
    virtual std::uint64_t changed_at() const = 0;

    // ---- writing ----
    struct Asker {
        SessionId session = 0;
        std::vector<std::string> identities;  ///< Each is SCHEME:ID (see registry/access.h).
    };
    /// Submits a transaction. A session's transactions are processed in submission order; if one of
    /// them is lost, no later one is applied.
    virtual void change(Asker asker, std::vector<registry::Part> parts,
                        std::function<void(Changed)> done) = 0;
    /// Calls `done(true)` once tree() contains every change committed before this call, or
    /// `done(false)` if that cannot be confirmed.
    virtual void sync(std::function<void(bool)> done) = 0;

    // ---- sessions ----
    /// Creates a session if `wanted.id` is 0. Otherwise resumes that session on this server,
    /// provided that the password matches. `done` receives nullopt if the outcome cannot be
    /// determined now.
    virtual void open(const Session& wanted, std::function<void(std::optional<Session>)> done) = 0;
    /// Closes a session at its client's request. The session's ephemeral znodes are deleted before
    /// `done` runs, unless the store lost track of the session or of this request.
    virtual void close(SessionId session, std::function<void(Changed)> done) = 0;
    /// Reports the sessions whose clients were active since the last call, which keeps them alive.
    virtual void heard(std::span<const SessionId> sessions) = 0;
    /// Returns when the group last confirmed that the session is alive. While that confirmation is
    /// older than a third of the session timeout, the server must withhold its responses to the
    /// client. Otherwise the client could rely on a session that is expiring.
    virtual base::Nanos confirmed_at(SessionId session) const = 0;
    /// Returns the sessions that have been detached from this server since the last call, for
    /// example because they ended or moved to another server. The server must close their
    /// connections.
    virtual std::vector<SessionId> gone() = 0;

    // ---- the ensemble ----
    enum class Mode : std::uint8_t { standalone, leader, follower, observer };
    /// Returns this server's role, or nullopt if it cannot serve clients because it has no quorum
    /// or has not caught up yet.
    virtual std::optional<Mode> mode() const = 0;
};

}  // namespace quorate::zookeeper
