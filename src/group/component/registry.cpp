// Implements Registry, Node, View and Transaction, the component's interface to the group's
// replicated data.
#include "quorate/registry.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "group/component/recipe_reads.h"
#include "group/component/registry_impl.h"
#include "registry/differences.h"
#include "registry/differences_below.h"
#include "registry/limits.h"
#include "registry/path.h"
#include "registry/transaction_parts.h"

namespace quorate {

// ---- Node ----

std::string_view Node::data() const {
    return node_ ? registry::view(node_->data) : std::string_view();
}
std::uint32_t Node::version() const {
    return node_ ? node_->version : 0;
}
std::uint64_t Node::created_at() const {
    return node_ ? node_->created_at : 0;
}
std::uint64_t Node::changed_at() const {
    return node_ ? node_->changed_at : 0;
}
std::int64_t Node::created_ms() const {
    return node_ ? node_->created_ms : 0;
}
std::int64_t Node::changed_ms() const {
    return node_ ? node_->changed_ms : 0;
}
bool Node::ephemeral() const {
    return node_ && node_->session != 0;
}
std::uint64_t Node::children_version() const {
    // Count creations plus removals. The removals are the children ever created minus the current
    // children.
    return node_ ? 2 * node_->children_ever - node_->children.size() : 0;
}
std::uint64_t Node::children_changed_at() const {
    return node_ ? node_->children_at : 0;
}
std::uint32_t Node::access_version() const {
    return node_ ? node_->access_version : 0;
}
std::vector<Access> Node::access() const {
    std::vector<Access> list;
    if (!node_ || !node_->access) return list;
    for (const registry::Access& each : node_->access->entries) {
        list.push_back({.who = each.identity,
                        .read = (each.rights & registry::may_read) != 0,
                        .write = (each.rights & registry::may_write) != 0,
                        .create = (each.rights & registry::may_create) != 0,
                        .remove = (each.rights & registry::may_remove) != 0,
                        .administer = (each.rights & registry::may_administer) != 0});
    }
    return list;
}
Node::Children Node::children() const {
    return Children(node_);
}
Node Node::child(std::string_view name) const {
    const registry::ChildEntry* entry = node_ ? node_->children.entry(name) : nullptr;
    return entry ? Node(entry->node.get(), registry::view(entry->name)) : Node();
}

Node Node::below(std::string_view path) const {
    Node node = *this;
    while (node && !path.empty()) {
        const std::size_t end = std::min(path.find('/'), path.size());
        node = node.child(path.substr(0, end));
        path.remove_prefix(std::min(end + 1, path.size()));
    }
    return node;
}

std::size_t Node::Children::size() const {
    return parent_ ? parent_->children.size() : 0;
}
Node Node::Children::operator[](std::size_t index) const {
    const registry::ChildEntry& entry = parent_->children.at(index);
    return Node(entry.node.get(), registry::view(entry.name));
}

// ---- View ----

View::View(std::shared_ptr<Watching> watching) : watching_(std::move(watching)) {}
View::View(View&&) noexcept = default;
View& View::operator=(View&&) noexcept = default;
View::~View() = default;

// ---- Transaction ----

namespace {

std::vector<registry::Access> list_of(const std::vector<Access>& access) {
    std::vector<registry::Access> list;
    for (const Access& each : access) {
        const int rights =
            (each.read ? registry::may_read : 0) | (each.write ? registry::may_write : 0) |
            (each.create ? registry::may_create : 0) | (each.remove ? registry::may_remove : 0) |
            (each.administer ? registry::may_administer : 0);
        list.push_back({each.who, static_cast<std::uint8_t>(rights)});
    }
    return list;
}

}  // namespace

registry::Create creation(std::string path, std::string data, const NodeOptions& options) {
    const std::int64_t expires_after =
        std::chrono::ceil<std::chrono::milliseconds>(options.expires_after).count();
    return {
        .path = std::move(path),
        .data = Payload(std::move(data)),
        .lifetime = options.ephemeral   ? registry::Lifetime::ephemeral
                    : options.container ? registry::Lifetime::container
                    : expires_after > 0 ? registry::Lifetime::expiring
                                        : registry::Lifetime::persistent,
        .numbered = options.sequential,
        .make_parents = options.make_parents,
        .expires_after_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(expires_after, 0)),
        .access = list_of(options.access)};
}

Transaction::Transaction() : parts_(std::make_unique<Parts>()) {}
Transaction::Transaction(const Transaction& other)
    : parts_(std::make_unique<Parts>(*other.parts_)) {}
Transaction::Transaction(Transaction&& other) noexcept = default;
Transaction& Transaction::operator=(Transaction other) noexcept {
    parts_.swap(other.parts_);
    return *this;
}
Transaction::~Transaction() = default;

Transaction& Transaction::check(std::string path, std::int64_t version) {
    parts_->all.emplace_back(registry::Check{std::move(path), version});
    return *this;
}
Transaction& Transaction::create(std::string path, std::string data, NodeOptions options) {
    parts_->all.emplace_back(creation(std::move(path), std::move(data), options));
    return *this;
}
Transaction& Transaction::set(std::string path, std::string data, std::int64_t version) {
    parts_->all.emplace_back(registry::Set{std::move(path), Payload(std::move(data)), version});
    return *this;
}
Transaction& Transaction::remove(std::string path, std::int64_t version) {
    parts_->all.emplace_back(registry::Remove{std::move(path), version});
    return *this;
}

namespace {

/// Returns an error if this operation has an invalid path or too much data. The other operations of
/// the transaction are not considered.
std::optional<Error> problem_of(const registry::Part& part) {
    return std::visit(
        [](const auto& one) -> std::optional<Error> {
            std::string_view path = one.path;
            if constexpr (requires { one.numbered; }) {
                if (one.numbered && path.size() > 1 && path.ends_with('/')) path.remove_suffix(1);
            }
            if (auto problem = registry::find_problem_in_path(path)) return problem;
            if constexpr (requires { one.data.size(); }) {
                if (one.data.size() > registry::max_data_bytes) {
                    return Error{ErrorCode::too_large,
                                 one.path + ": data of " + std::to_string(one.data.size()) +
                                     " bytes exceeds the limit of 16 MiB per node"};
                }
            }
            return std::nullopt;
        },
        part);
}

}  // namespace

std::optional<Error> Transaction::problem() const {
    if (auto problem = registry::find_problem_in(parts_->all)) return problem;
    for (const registry::Part& part : parts_->all) {
        if (auto problem = problem_of(part)) return problem;
    }
    return std::nullopt;
}

// ---- Registry ----

namespace {

/// Returns a transaction of one operation, which an initializer list would copy.
template <class Operation>
std::vector<registry::Part> single_part(Operation operation) {
    std::vector<registry::Part> parts;
    parts.emplace_back(std::move(operation));
    return parts;
}

}  // namespace

Request Registry::create(std::string path, std::string data, NodeOptions options, Completion done) {
    return impl_.ask(single_part(creation(std::move(path), std::move(data), options)),
                     std::move(done));
}
Request Registry::set(std::string path, std::string data, std::int64_t version, Completion done) {
    return impl_.ask(single_part(registry::Set{std::move(path), Payload(std::move(data)), version}),
                     std::move(done));
}
Request Registry::remove(std::string path, std::int64_t version, Completion done) {
    return impl_.ask(single_part(registry::Remove{std::move(path), version}), std::move(done));
}
Request Registry::commit(Transaction parts, Completion done) {
    return impl_.ask(std::move(parts.parts_->all), std::move(done));
}
Node Registry::find(std::string_view path) const {
    return impl_.find(path);
}
std::optional<Error> Registry::problem() const {
    return impl_.problem();
}
View Registry::watch(std::string path, std::function<void(const Change&)> changed) {
    return impl_.watch(std::move(path), false, std::move(changed));
}
View Registry::watch_tree(std::string path, std::function<void(const Change&)> changed) {
    return impl_.watch(std::move(path), true, std::move(changed));
}

Node group::RecipeReads::find(std::string_view path) const {
    return RegistryAlone::impl_of(registry).find(path, RegistryAlone::Impl::Reader::recipe);
}
Presence group::RecipeReads::announce(const std::function<std::string()>& locate, std::string data,
                                      NodeOptions options,
                                      std::function<void(const PartDone&)> told) const {
    return RegistryAlone::impl_of(registry).announce({}, std::move(data), std::move(options),
                                                     std::move(told), locate);
}
View group::RecipeReads::watch(std::string path, std::function<void(const Change&)> changed) const {
    return RegistryAlone::impl_of(registry).watch(std::move(path), false, std::move(changed),
                                                  RegistryAlone::Impl::Reader::recipe);
}
View group::RecipeReads::watch_tree(std::string path,
                                    std::function<void(const Change&)> changed) const {
    return RegistryAlone::impl_of(registry).watch(std::move(path), true, std::move(changed),
                                                  RegistryAlone::Impl::Reader::recipe);
}

Request Registry::set_access(std::string path, const std::vector<Access>& access, Completion done) {
    return impl_.ask(single_part(registry::SetAccess{std::move(path), list_of(access)}),
                     std::move(done));
}
void Registry::identify(std::vector<std::string> identities) {
    impl_.identify(std::move(identities));
}
Request Registry::retry(RequestId request, Completion done) {
    return impl_.retry(request, std::move(done));
}
View Registry::watch_session(std::function<void(Session)> handler) {
    return impl_.watch_session(std::move(handler));
}
HostClock Registry::host_clock() const {
    return impl_.backend()->clock;
}
Result<std::string> Registry::host_address(const std::string& part) const {
    return impl_.backend()->complete_address(part);
}
std::int64_t Registry::process_id() const {
    return impl_.backend()->process_id();
}
Session Registry::session() const {
    return impl_.session();
}
void Registry::on_session(std::function<void(Session)> handler) {
    impl_.on_session(std::move(handler));
}

// ---- Registry::Impl ----

/// Closes the backend and clears all handlers. A handler may own the view that holds it, which
/// would otherwise be a reference cycle.
Registry::Impl::~Impl() {
    backend_->open = false;
    for (group::Watchers* views : {&views_, &session_views_}) {
        views->schedule_all();
        while (views->has_due()) {
            const auto view = views->take_due<View::Watching>();
            if (!view) continue;
            view->changed = nullptr;
            view->session = nullptr;
        }
    }
}

/// From the program's first read on, the lease waits until the component has the former leaders'
/// changes. A lease that is already running has not waited, so that read switches to the latest
/// tree.
void Registry::Impl::begin_reading(Reader reader) {
    published_.count_call();
    if (is_read_) return;
    if (reader == Reader::program) {
        is_read_ = true;
        signals_.registry_seen = 0;
    } else if (std::exchange(is_read_by_recipe_, true)) {
        return;
    }
    follow();
}

void Registry::Impl::report_seen(std::uint64_t published) {
    const std::uint64_t seen = is_read_ ? published : io::LeaseSignals::registry_unread;
    if (signals_.registry_seen == seen) return;
    signals_.registry_seen = seen;
    if (signals_.awaits_component) backend_->wake_worker();
}

Node Registry::Impl::find(std::string_view path, Reader reader) {
    begin_reading(reader);
    const registry::Node* node = published_.registry().now().find(path);
    return node ? Node(node, registry::name_in(path)) : Node();
}

std::optional<Error> Registry::Impl::problem() const {
    return backend_->usable() ? backend_->never() : std::nullopt;
}

View Registry::Impl::watch(std::string path, bool whole_tree,
                           std::function<void(const Change&)> changed, Reader reader) {
    begin_reading(reader);
    auto watching = std::make_shared<View::Watching>();
    watching->path = std::move(path);
    watching->changed = std::move(changed);
    watching->whole_tree = whole_tree;
    views_.watch(watching, {&watching->path, 1});
    views_.schedule(watching);
    request_notifications();
    return View(std::move(watching));
}

/// Asks the worker to wake the component on changes, and triggers a dispatch now.
void Registry::Impl::request_notifications() {
    published_.set_watched(true);
    backend_->wake();
}

/// Publishes the watched paths to the worker, so that it wakes the component only for tree changes
/// at or below them. If nothing is watched, turns the wake-ups off.
void Registry::Impl::publish_watched_paths() {
    // The worker compares every watched path after each tree change. Beyond this many paths, it is
    // cheaper to watch "/" and wake the component for every change.
    constexpr std::size_t most = 64;
    watched_.clear();
    if (views_.empty() && session_views_.empty() && backend_->listeners.empty())
        published_.set_watched(false);
    backend_->listeners.list_paths(watched_, most);
    views_.list_paths(watched_, most);
    if (watched_.size() > most) watched_.assign(1, "/");
    if (std::ranges::equal(published_paths_, watched_)) return;
    published_paths_.assign(watched_.begin(), watched_.end());
    published_.watch(published_paths_);
}

/// Returns true if, since the last call, the session's id has changed, locks were revoked, or the
/// session's lease has expired or become valid. The caller must then recheck the locks, because a
/// lock is held only while the session's lease is valid. Budgets also follow the group's size.
bool Registry::Impl::session_has_changed() {
    const std::uint64_t number = backend_->usable() ? published_.session().session() : 0;
    const std::tuple now(number, backend_->elapsed() < published_.session().until(number),
                         published_.session().revoked(), published_.session().group_size());
    return std::exchange(checked_session_, now) != now;
}

void Registry::Impl::follow() {
    switch_tree();
    wake_if_due();
}

/// Compares every two consecutive trees that the component reads. A listener may have read any of
/// them, so it must also run for a node that is created in one and removed in the next.
void Registry::Impl::switch_tree() {
    if (is_notifying_) return;
    const std::uint64_t published = signals_.registry_published;
    published_.registry().follow([this](const registry::Tree& before, const registry::Tree& after) {
        backend_->listeners.schedule_changed(before, after);
        views_.schedule_changed(before, after);
    });
    followed_ = published;
    // A view has the tree only once notify_views() has run its handler.
    if (views_.empty()) report_seen(published);
}

/// The worker may have checked the tree against outdated paths, and so not have woken the
/// component.
void Registry::Impl::wake_if_due() const {
    const bool is_due = (views_.has_due() && !withholds_views()) || backend_->listeners.has_due();
    if (is_due && backend_->usable()) backend_->wake();
}

/// The state that was read before the tree shows that the tree is new enough. The state that is
/// read afterwards shows that the worker had not yet replaced it with one that must not be
/// reported.
bool Registry::Impl::withholds_views() const {
    const bool is_withheld =
        !io::may_be_reported(backend_->state) || !io::may_be_reported(published_.registry_state());
    // A component that never holds a registry reports that to its views at once.
    return is_withheld && !problem();
}

std::size_t Registry::Impl::dispatch() {
    published_.take_news();
    struct WakeOnExit {  // schedules another dispatch if a handler throws
        const group::RegistryBackend& backend;
        bool wanted = true;
        ~WakeOnExit() {
            if (wanted) backend.wake();
        }
    } wake_on_exit{*backend_};
    // A recipe's view may run a handler that makes the program's first read, which cannot switch
    // trees there. So a new lease waits for the end of this dispatch.
    if (!is_read_ && !views_.empty()) signals_.registry_seen = followed_;
    const io::RegistryState state = published_.registry_state();
    if (std::exchange(backend_->state, state) != state) backend_->listeners.schedule_all();
    switch_tree();
    std::size_t handled = notify_session();
    handled += dispatch_due();
    erase_finished();
    const std::uint64_t notified = followed_;
    // Withheld views stay due. A round that an exception has interrupted keeps its tree.
    const bool withholds = !is_notifying_ && !views_.empty() && withholds_views();
    if (!withholds) handled += notify_views();
    const bool views_wait = withholds && is_read_;
    if (signals_.views_wait != views_wait) {
        signals_.views_wait = views_wait;
        if (signals_.awaits_component) backend_->wake_worker();
    }
    report_seen(notified);
    if (published_.is_watched()) publish_watched_paths();
    follow();  // a handler may have awaited a request, whose change must now be visible
    wake_on_exit.wanted = false;
    return handled;
}

/// Erases the nodes that have no owner and no remaining work. Destroys each only once `kept_` is
/// consistent again, because a node's callback may own a Presence, whose destructor reads `kept_`.
void Registry::Impl::erase_finished() {
    while (!backend_->idle_nodes.empty()) {
        const auto node = kept_.find(*backend_->idle_nodes.begin());
        backend_->idle_nodes.erase(backend_->idle_nodes.begin());
        if (node == kept_.end() || !node->second->is_over() || node->second.use_count() > 1)
            continue;
        const std::shared_ptr<group::PersistentNode> finished = std::move(node->second);
        kept_.erase(node);
    }
}

Session Registry::Impl::session() const {
    if (!backend_->usable()) return Session::lost;
    // Read the state first, because the worker publishes the first session before `caught_up`.
    const io::RegistryState state = published_.registry_state();
    const bool is_stored =
        state == io::RegistryState::stored || state == io::RegistryState::resuming;
    if (published_.session().session() == 0) return is_stored ? Session::suspended : Session::lost;
    const bool quorum = published_.summary().quorum;
    if (published_.session().session() == 0) return Session::lost;  // it has just ended
    return quorum ? Session::connected : Session::suspended;
}

View Registry::Impl::watch_session(std::function<void(Session)> handler) {
    auto watching = std::make_shared<View::Watching>();
    watching->session = std::move(handler);
    session_views_.schedule(watching);
    request_notifications();
    return View(std::move(watching));
}

std::size_t Registry::Impl::notify_session() {
    if (session_views_.empty()) return 0;
    const Session now = session();
    const std::uint64_t number = now == Session::lost ? 0 : published_.session().session();
    const std::uint64_t former = std::exchange(seen_session_, number);
    // If the session was replaced between two dispatches, report `lost` first: the old session's
    // ephemeral nodes and locks are gone.
    const bool another = former != 0 && number != 0 && number != former;
    const std::size_t handled = another ? notify_session(Session::lost) : 0;
    return handled + notify_session(now);
}

std::size_t Registry::Impl::notify_session(Session now) {
    if (std::exchange(seen_state_, now) != now) session_views_.schedule_all();
    session_views_.sort_due();
    std::size_t handled = 0;
    // Views that a handler adds are notified in the next dispatch.
    for (std::size_t left = session_views_.begin_round(); left > 0 && !backend_->is_defunct();
         --left) {
        const auto view = session_views_.take_due<View::Watching>();
        if (!view || std::exchange(view->notified_session, now) == now) continue;
        ++handled;
        view->session(now);
    }
    return handled;
}

std::size_t Registry::Impl::dispatch_due() {
    group::Watchers& listeners = backend_->listeners;
    if (session_has_changed()) listeners.schedule_all();
    if (listeners.has_timers()) listeners.schedule_timed(backend_->monotonic());
    std::size_t handled = 0;
    for (std::size_t left = listeners.begin_round(); left > 0 && !backend_->is_defunct(); --left) {
        const auto listener = listeners.take_due<group::TreeListener>();
        if (!listener) continue;
        try {
            handled += listener->recheck();
        } catch (...) {
            backend_->recheck(listener);  // a handler has interrupted its work
            throw;
        }
    }
    if (listeners.has_timers()) published_.look_later();
    return handled;
}

std::shared_ptr<group::PersistentNode> Registry::Impl::keep(
    registry::Create how, group::PersistentNode::StatusCallback callback) {
    auto node = std::make_shared<group::PersistentNode>(backend_, kept_, ++last_kept_,
                                                        std::move(how), std::move(callback));
    kept_.emplace(last_kept_, node);
    backend_->listeners.add(node);
    request_notifications();
    return node;
}

std::size_t Registry::Impl::notify_views() {
    views_.sort_due();
    std::size_t handled = 0;
    while (views_.has_due() && !backend_->is_defunct()) {
        is_notifying_ = true;
        const auto view = views_.take_due<View::Watching>();  // the handler may destroy its view
        if (view && notify_view(*view)) ++handled;
    }
    is_notifying_ = false;
    published_.registry().mark_notified();
    return handled;
}

bool Registry::Impl::notify_view(View::Watching& view) const {
    const group::SingleReaderValue<registry::Tree>& shown = published_.registry();
    const bool known = std::exchange(view.is_known, true);
    const registry::Node* was = known ? shown.last_notified().find(view.path) : nullptr;
    const registry::Node* now = shown.now().find(view.path);
    if (known && was == now) return false;
    const registry::Children& before = registry::children_of(was);
    const registry::Children& after = registry::children_of(now);
    registry::DifferencesBelow below;  // owns the paths that `change` refers to
    Change change{view.path, now ? Node(now, registry::name_in(view.path)) : Node()};
    if (now == nullptr) change.error = problem();
    if (view.whole_tree) {
        below = registry::differences_below(before, after);
        change.joined.assign(below.came.begin(), below.came.end());
        change.left.assign(below.went.begin(), below.went.end());
        change.changed.assign(below.changed.begin(), below.changed.end());
    } else {
        registry::Differences differences = registry::differences(before, after);
        change.joined = std::move(differences.came);
        change.left = std::move(differences.went);
        change.changed = std::move(differences.changed);
    }
    const bool same = was && now && was->created_at == now->created_at &&
                      was->changed_at == now->changed_at && change.joined.empty() &&
                      change.left.empty() && change.changed.empty();
    if (known && same) return false;
    view.changed(change);
    return true;
}

}  // namespace quorate
