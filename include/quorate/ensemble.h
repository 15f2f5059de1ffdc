// Ensemble: the registry's API (registry.h) on an existing ZooKeeper ensemble, in place of a group. One string names it.
// Code that uses a Registry runs on either.
//
//   auto opened = quorate::open_registry("zookeeper:zk1:2181,zk2:2181,zk3:2181/plant");
//   if (!opened) return report(opened.error());
//   quorate::Registry& registry = opened->registry();
//   quorate::Presence me = registry.announce("/web/10.0.0.7:8080", R"({"pid":7})");
//   while (running()) opened->dispatch(10ms);    // runs all handlers
//
// The component holds a copy of all that is below that path, which Apache's C library reads, and reads it in-process. Changes
// by others appear a few round trips later. A transaction appears as a whole, unless others change things without a pause.
//
// What differs from a group's registry:
//   - a request whose connection breaks ends as unknown_outcome. Registry::retry() doesn't repeat it: it ends as
//     too_late, once the registry shows what became of the request;
//   - Lock::held() relies on the servers' clocks, and is no proof. To be sure, change the registry by a transaction that
//     is held(lock);
//   - identities are users with passwords: identify({"digest:ann:secret"}). Access lists show their digest. A node that
//     a component may not read has no data here. A session keeps each identity until it ends;
//   - create() makes containers and nodes with expires_after; a transaction can't.
// All of it: docs/how-to/zookeeper.md.
//
// Built where Apache's C library is, as a library of its own: quorate::ensemble for CMake. Threads: as for a Coordinator. One
// thread, the component's, dispatches; requests may be called from any.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "quorate/registry.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

struct OpenOptions {
    /// How long the ensemble waits for a component that it doesn't hear, before it removes the component's ephemeral nodes.
    /// The servers may grant another timeout.
    Duration session_timeout = std::chrono::seconds(10);
};

/// One component's session with an ensemble. Presences, locks, views and recipes on its registry must end before it does.
class OpenedRegistry {
public:
    OpenedRegistry(OpenedRegistry&&) noexcept;
    OpenedRegistry& operator=(OpenedRegistry&&) noexcept;
    /// Ends the session, and waits for that: a few seconds at most.
    ~OpenedRegistry();

    /// The reference stays valid when this object is moved.
    Registry& registry() const;

    /// As Coordinator::dispatch(): runs the handlers of locks, views and completions, or waits up to `timeout` for something
    /// to tell. Returns how many handlers it ran.
    std::size_t dispatch(Duration timeout = Duration::zero());
    /// As Group::await(): for start-up and tools.
    Result<RequestDone> await(const Request& request, Duration timeout = std::chrono::seconds(6));
    /// As Group::sync(). Done: later reads show all that the ensemble had decided when this was called.
    Request sync(Completion done = {});
    /// Readable (POLLIN) while something waits for dispatch(). Poll it, don't read it.
    int descriptor() const;

    /// Ends the session for good, and returns at once. Its ephemeral nodes are gone for all. Later requests fail with `left`.
    /// For another session, open another registry.
    void leave();

private:
    friend Result<OpenedRegistry> open_registry(const std::string& where, const OpenOptions& options);
    class Impl;
    explicit OpenedRegistry(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// `where`: "zookeeper:HOST[:PORT],…/PATH", the port is 2181 by default. The path is the registry's "/", and is made if it is
/// missing; without one, it is the ensemble's own root. Returns at once: the session connects later, and requests wait until
/// then. Errors: bad_argument, not_permitted (no thread or descriptor left).
Result<OpenedRegistry> open_registry(const std::string& where, const OpenOptions& options = {});

}  // namespace quorate
