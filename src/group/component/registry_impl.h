// Declares the implementation of Registry. It reads the latest tree that the worker has published,
// and notifies the component's views, locks and presences of changes.
//
// Any thread may call ask(), retry(), identities() and identify(). All other functions must be
// called on the component's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/hidden.h"
#include "group/component/persistent_node.h"
#include "group/component/registry_backend.h"
#include "io/mutex.h"
#include "quorate/registry.h"
#include "registry/changes.h"

namespace quorate {

/// The state and handler of one watch. The component owns it through a View.
struct QUORATE_HIDDEN View::Watching : group::Watcher {
    std::string path;
    std::function<void(const Change&)> changed;
    /// The handler of a session watch. It is empty for a watch on `path`.
    std::function<void(Session)> session = {};
    bool is_known = false;  ///< true once the handler has received the initial state
    bool whole_tree = false;
    Session notified_session = Session::lost;
};

/// Converts the public arguments of create() to the registry's internal operation.
registry::Create creation(std::string path, std::string data, const NodeOptions& options);

struct QUORATE_HIDDEN Presence::Impl {
    std::shared_ptr<group::PersistentNode> node;
};

class QUORATE_HIDDEN Registry::Impl {
public:
    explicit Impl(group::RegistryBackend backend)
        : backend_(std::make_shared<group::RegistryBackend>(std::move(backend))) {}
    ~Impl();

    Registry& handle() { return handle_; }
    Request ask(std::vector<registry::Part> parts, Completion done) {
        return backend_->ask(std::move(parts), std::move(done));
    }
    Request retry(RequestId request, Completion done) {
        return backend_->retry(request, std::move(done));
    }
    enum class Reader { program, recipe };
    Node find(std::string_view path, Reader reader = Reader::program);
    std::optional<Error> problem() const;
    View watch(std::string path, bool whole_tree, std::function<void(const Change&)> changed,
               Reader reader = Reader::program);
    View watch_session(std::function<void(Session)> handler);

    // ---- for locks and presences ----
    std::shared_ptr<const group::RegistryBackend> backend() const { return backend_; }
    /// Creates and returns a PersistentNode. The registry keeps a reference to it until all other
    /// references are gone and its node has been removed.
    std::shared_ptr<group::PersistentNode> keep(registry::Create how,
                                                group::PersistentNode::StatusCallback callback);

    /// Implements Registry::announce(). `locate` is empty, or as for PersistentNode::locate_by().
    Presence announce(std::string path, std::string data, NodeOptions options,
                      std::function<void(const PartDone&)> told,
                      std::function<std::string()> locate = {});

    /// Returns the identities to attach to the component's requests. They are guarded by a mutex,
    /// because any thread may make requests.
    std::vector<std::string> identities() const {
        const std::scoped_lock lock(identities_mutex_);
        return identities_;
    }
    void identify(std::vector<std::string> identities) {
        const std::scoped_lock lock(identities_mutex_);
        identities_ = std::move(identities);
    }
    Session session() const;
    void on_session(std::function<void(Session)> handler) {
        session_handler_ = handler ? watch_session(std::move(handler)) : View();
    }

    /// Switches reads to the latest published tree, unless a round of view notifications is in
    /// progress. Schedules the views and listeners whose paths have changed.
    void follow();
    /// Switches to the latest tree, updates persistent nodes and locks, and notifies views. Returns
    /// the number of handlers that ran.
    std::size_t dispatch();
    /// Runs only the scheduled listeners, or all listeners if the session has changed. It is a
    /// cheap alternative to dispatch() for use before every event, as events may far outnumber tree
    /// changes. Returns the number of handlers that ran.
    std::size_t dispatch_due();

private:
    void begin_reading(Reader reader);
    void switch_tree();
    void wake_if_due() const;
    /// Returns whether views must not run, because of the io::RegistryState.
    bool withholds_views() const;
    /// Reports that the component's reads and views include the first `published` trees.
    void report_seen(std::uint64_t published);
    std::size_t notify_session();
    std::size_t notify_session(Session now);
    std::size_t notify_views();
    bool session_has_changed();
    void erase_finished();
    bool notify_view(View::Watching& view) const;
    void request_notifications();
    void publish_watched_paths();

    const std::shared_ptr<group::RegistryBackend> backend_;
    group::Published& published_ = backend_->published;
    io::LeaseSignals& signals_ = published_.replication().lease_signals();
    bool is_read_ = false;  ///< true from the program's first find() or watch()
    bool is_read_by_recipe_ = false;
    Registry handle_{*this};
    mutable io::Mutex identities_mutex_;
    std::vector<std::string> identities_;
    View session_handler_;
    std::uint64_t seen_session_ = 0;      ///< the session id last reported to watches; 0 if none
    Session seen_state_ = Session::lost;  ///< the state for which they were last scheduled
    group::Watchers session_views_;       ///< of type View::Watching
    group::Watchers views_;               ///< of type View::Watching
    group::PersistentNode::List kept_;
    std::uint64_t last_kept_ = 0;
    /// True while a round of view notifications is running, or was interrupted by an exception
    bool is_notifying_ = false;
    std::uint64_t followed_ = 0;  ///< LeaseSignals::registry_published, read before the last follow
    /// The session id, whether the session's lease was valid, the highest revoked lock token and
    /// the group's size, as of the last session_has_changed().
    std::tuple<std::uint64_t, bool, std::uint64_t, std::uint32_t> checked_session_{};
    std::vector<std::string_view> watched_;  ///< a reused buffer for collecting the watched paths
    std::vector<std::string> published_paths_;  ///< the watched paths last published to the worker
};

/// Exposes Registry::Impl to code that has a registry without a Group: the ZooKeeper ensemble
/// client, the recipes' timer, the simulator and tests.
struct RegistryAlone {
    using Impl = Registry::Impl;
    static Impl& impl_of(const Registry& registry) { return registry.impl_; }
};

}  // namespace quorate
