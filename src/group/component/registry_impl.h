// What is behind a Registry handle: the newest tree that the worker has shown, and the views of the
// component.
//
// The component's thread, but for ask(), identities() and identify(), which any thread may call.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hidden.h"
#include "group/component/persistent_node.h"
#include "group/component/registry_backend.h"
#include "io/mutex.h"
#include "quorate/registry.h"
#include "registry/changes.h"

namespace quorate {

/// One view; the component owns it, and what it does when it is told.
struct QUORATE_HIDDEN View::Watching {
    std::string path;
    std::function<void(const Change&)> changed;
    std::function<void(Session)> session = {};  ///< then it watches nothing else
    std::uint64_t told_in = 0;                  ///< the last round in which it was looked at
    bool whole_tree = false;
    Session told_session = Session::lost;
};

/// What a component asks for, as the group has it.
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
    Node find(std::string_view path) const;
    std::optional<Error> problem() const;
    View watch(std::string path, bool whole_tree, std::function<void(const Change&)> changed);
    View watch_session(std::function<void(Session)> handler);

    // ---- for what stands on it ----
    std::shared_ptr<const group::RegistryBackend> backend() const { return backend_; }
    std::shared_ptr<group::PersistentNode> keep(registry::Create how,
                                                group::PersistentNode::Told told);
    void look_with(std::weak_ptr<group::TreeListener> listener);

    /// Whom the component's requests come from. Any thread may ask for something.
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

    /// From now on the newest tree is read.
    void follow();
    /// The same, and what stands on it follows; views and locks are told. Returns how many were.
    std::size_t tell();
    /// Only those who have asked for it look, and all if the session has changed: for each of many
    /// events, which may be far more than there are changes.
    std::size_t tell_due();

private:
    std::size_t tell_session();
    std::size_t tell_session(Session now);
    std::size_t tell_views();
    bool session_has_changed();
    std::size_t let_all_look();
    std::size_t let_due_look();
    bool tell(View::Watching& view) const;
    void forget_ended();
    void is_wanted();
    bool say_what_is_watched();

    const std::shared_ptr<group::RegistryBackend> backend_;
    group::Published& published_ = backend_->published;
    Registry handle_{*this};
    mutable io::Mutex identities_mutex_;
    std::vector<std::string> identities_;
    View session_handler_;
    std::uint64_t seen_session_ = 0;  ///< its number; 0: there was none
    std::vector<std::weak_ptr<View::Watching>> session_views_;
    std::vector<std::shared_ptr<group::PersistentNode>> kept_;
    std::vector<std::weak_ptr<group::TreeListener>> listeners_;
    std::vector<std::weak_ptr<View::Watching>> views_;
    std::size_t most_views_ = 16;  ///< before those that have ended are looked for
    std::uint64_t round_ = 1;      ///< of telling all views
    std::size_t next_ = 0;         ///< in this round; a handler's exception may end it early
    bool fresh_ = false;           ///< one was never told
    std::uint64_t trees_read_ = 0;
    std::uint64_t looked_at_ = 0;  ///< the last of them that all have looked at
    /// As all have looked at it: its number, and whether it was confirmed.
    std::pair<std::uint64_t, bool> looked_at_session_{};
    std::vector<std::string_view> watched_;  ///< while it is gathered; its room is used again
    std::vector<std::string> said_;          ///< what the worker knows to be watched
};

/// For who has a registry without a Group: on an ensemble, and in the simulator.
struct RegistryAlone {
    using Impl = Registry::Impl;
};

}  // namespace quorate
