// Provides the Registry API (registry.h) on an existing ZooKeeper ensemble instead of a group. A
// connection string identifies the ensemble. Code that uses a Registry works with either backend,
// apart from the differences below.
//
//   auto opened = quorate::open_registry("zookeeper:zk1:2181,zk2:2181,zk3:2181/plant");
//   if (!opened) return report(opened.error());
//   quorate::Registry& registry = opened->registry();
//   quorate::Presence me = registry.announce("/web/10.0.0.7:8080", R"({"pid":7})");
//   while (running()) opened->dispatch(10ms);    // runs all handlers
//
// The component uses Apache's C client library to keep a local copy of the subtree at the path in
// the connection string, and reads from that copy. Changes by other clients appear after a few
// round trips. A transaction appears atomically, unless other clients write continuously.
//
// The main differences from a group's registry are (docs/how-to/zookeeper.md lists them all):
//   - If the connection breaks, a request in flight fails with unknown_outcome. Registry::retry()
//     does not resend it. Instead, the retry waits until the local copy shows whether the request
//     was applied, and then fails with too_late.
//   - Lock::held() relies on the servers' clocks and is not a guarantee. To be safe, change the
//     registry in a transaction that includes held(lock).
//   - Identities are users with passwords: identify({"digest:ann:secret"}). Access lists contain
//     a digest of the password. A session keeps each identity until the session ends. A node that
//     the component may not read appears without data.
//   - create() can create containers and nodes with expires_after, but a transaction cannot.
//
// This API is a separate library (the CMake target quorate::ensemble), which is built only if
// Apache's C library is available. The threading rules are those of a Coordinator: only the
// component's thread dispatches, and any thread may make requests.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "quorate/registry.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

struct OpenOptions {
    /// The ZooKeeper session timeout. If the ensemble does not hear from the component for this
    /// long, it removes the component's ephemeral nodes. The servers may grant a different timeout.
    Duration session_timeout = std::chrono::seconds(10);
};

/// A component's session with a ZooKeeper ensemble. It must outlive the presences, locks, views and
/// recipes that use its registry.
class OpenedRegistry {
public:
    OpenedRegistry(OpenedRegistry&&) noexcept;
    OpenedRegistry& operator=(OpenedRegistry&&) noexcept;
    /// Closes the session. Blocks until it is closed, for a few seconds at most.
    ~OpenedRegistry();

    /// Returns the registry. The reference stays valid when this object is moved.
    Registry& registry() const;

    /// Runs the pending handlers of locks, views and completions, like Coordinator::dispatch(). If
    /// none are pending, blocks for up to `timeout`. Returns the number of handlers that ran, plus
    /// the number of completed requests that had no handler.
    std::size_t dispatch(Duration timeout = Duration::zero());
    /// Blocks until `request` completes and returns its outcome, with the same errors as
    /// Group::await(). It is intended for start-up code and tools.
    Result<RequestDone> await(const Request& request, Duration timeout = std::chrono::seconds(6));
    /// Requests a sync, like Group::sync(). After it completes, reads reflect every change that the
    /// ensemble had committed when sync() was called.
    Request sync(Completion done = {});
    /// Returns a file descriptor that is readable (POLLIN) while dispatch() has work to do. Poll
    /// the descriptor, but do not read from it.
    int descriptor() const;

    /// Closes the session permanently, which removes its ephemeral nodes. Does not block. Later
    /// requests fail with `left`. To start another session, call open_registry() again.
    void leave();

private:
    friend Result<OpenedRegistry> open_registry(const std::string& where, const OpenOptions& options);
    class Impl;
    explicit OpenedRegistry(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

/// Opens the registry at `where`, which has the form "zookeeper:HOST[:PORT],…/PATH". The default
/// port is 2181. PATH becomes the registry's "/" and is created if it is missing. Without PATH, the
/// ensemble's root is used. Does not block: the session connects in the background, and requests
/// wait for the connection until they time out after 5 s. Errors: bad_argument, not_permitted (out
/// of threads or file descriptors).
Result<OpenedRegistry> open_registry(const std::string& where, const OpenOptions& options = {});

}  // namespace quorate
