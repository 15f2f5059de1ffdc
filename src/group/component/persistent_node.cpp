#include "group/component/persistent_node.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "group/component/registry_impl.h"
#include "io/mailbox.h"
#include "registry/path.h"
#include "support/transient_errors.h"

namespace quorate::group {

namespace {

/// The delay before a request is retried after a transient error.
constexpr base::Nanos retry_pause = std::chrono::milliseconds(50);

/// Returns true if a later request may succeed without the user's intervention, for example in this
/// member's next session.
bool is_recoverable(ErrorCode code) {
    return support::is_transient(code) || code == ErrorCode::too_late || code == ErrorCode::left ||
           code == ErrorCode::lost || code == ErrorCode::session_lost ||
           code == ErrorCode::node_exists || code == ErrorCode::rolled_back;
}

}  // namespace

void PersistentNode::want() {
    wanted_ = true;
    restart();
}

void PersistentNode::drop() {
    wanted_ = false;
    follow();
}

void PersistentNode::set(std::string data) {
    how_.data = Payload(std::move(data));
    to_write_ = stage_ != Stage::absent || may_be_there_;
    restart();
}

/// Clears any permanent error, so that creation is tried again and a new failure is reported. Then
/// schedules follow() for the next dispatch. A direct call is not allowed, because follow() may
/// call user handlers, which must run only in a dispatch.
void PersistentNode::restart() {
    if (std::exchange(failed_permanently_, false)) reason_.reset();
    if (backend_->usable()) backend_->recheck(shared_from_this());
}

std::size_t PersistentNode::recheck() {
    follow();
    const std::shared_ptr<TreeListener> dependent = dependent_.lock();
    return dependent && backend_->usable() ? dependent->recheck() : 0;
}

void PersistentNode::follow() {
    if (!backend_->usable()) return;
    if (locate_ && wanted_ && backend_->state == io::RegistryState::caught_up &&
        backend_->session().session() != 0)
        how_.path = std::exchange(locate_, {})();
    // The path is watched even while another component's node occupies it. A sequential node has
    // no path until its first creation.
    const std::string& watched = how_.numbered ? path_ : how_.path;
    if (!watched.empty()) backend_->listeners.watch(shared_from_this(), {&watched, 1});
    advance();
    if (is_over()) backend_->idle_nodes.insert(number_);
}

void PersistentNode::advance() {
    if (wanted_ && !failed_permanently_) {
        if (const auto why = backend_->never()) return refuse(*why);
    }
    if (stage_ == Stage::there) {
        const registry::Node* node = backend_->tree().find(path_);
        if (node == nullptr || node->created_at != created_at_) stage_ = Stage::absent;
    }
    if (locate_ || in_flight_ || backend_->session().session() == 0) return;
    if (backend_->monotonic() < again_at_) {
        return backend_->look_later(shared_from_this(), again_at_);
    }
    open_ != 0 ? retry_request() : reconcile();
}

void PersistentNode::reconcile() {
    if (stage_ == Stage::there) {
        const registry::Node* node = backend_->tree().find(path_);
        const bool own = node->session == backend_->session().session();
        // A lock's node outlives its session for a while, and its former owner may remove it early.
        // Any other node of an old session must not be removed, because this member's tree may be
        // stale. The group may have deleted the node already, and another component may have
        // created a new one at the same path.
        const bool may_remove = own || how_.lifetime == registry::Lifetime::lock;
        if (may_remove && (!wanted_ || removal_requested_ || !own)) return remove();
        if (own && to_write_) write();
        if (!own && !wanted_) stage_ = Stage::absent;
        return;
    }
    if (may_be_there_) return adopt();
    if (wanted_ && !failed_permanently_ && can_be_made()) make();
}

const registry::Node* PersistentNode::find() const {
    if (!backend_->usable() || stage_ != Stage::there || removal_requested_) return nullptr;
    const registry::Node* node = backend_->tree().find(path_);
    const bool own = node != nullptr && node->created_at == created_at_ &&
                     node->session == backend_->session().session();
    return own ? node : nullptr;
}

bool PersistentNode::can_be_made() {
    // Do not create a lock node while all locks are revoked, because LockRevoker would remove it at
    // once. Locks are revoked when the application has not called dispatch() for component_timeout.
    // Such an application can still reach this code through next_event().
    if (how_.lifetime == registry::Lifetime::lock && backend_->session().revoked() == io::all_locks)
        return false;
    // If another component holds the path, wait until its node is removed.
    const bool taken = !how_.numbered && backend_->tree().find(how_.path) != nullptr;
    if (taken) {
        refuse({ErrorCode::node_exists,
                how_.path + ": the node already exists; waiting for it to be removed"});
    }
    return !taken;
}

const registry::Node* PersistentNode::find_parent() const {
    return backend_->tree().find(registry::parent_of(how_.path));
}

/// Returns a node that the unconfirmed request may have created and that no PersistentNode owns, or
/// null if there is none.
const registry::ChildEntry* PersistentNode::find_unconfirmed() const {
    const registry::Node* parent = find_parent();
    if (parent == nullptr) return nullptr;
    for (const registry::ChildEntry& entry : parent->children) {
        const registry::Node& node = *entry.node;
        if (node.session != backend_->session().session() || node.created_at <= created_after_)
            continue;
        std::string_view name = registry::view(entry.name);
        if (how_.numbered) {
            if (!registry::is_numbered(name)) continue;
            name.remove_suffix(registry::sequence_number_width);
        }
        const auto owns = [&](const auto& other) {
            return other.second->created_at_ == node.created_at;
        };
        if (name == registry::name_in(how_.path) && std::none_of(all_.begin(), all_.end(), owns))
            return &entry;
    }
    return nullptr;
}

/// Takes ownership of the node that an unconfirmed request created, if there is one, and sends the
/// next request. Defers both while the node may belong to an object that still awaits its response.
void PersistentNode::adopt() {
    const registry::ChildEntry* entry = find_unconfirmed();
    const auto may_own = [&](const auto& each) {
        const PersistentNode& other = *each.second;
        return other.stage_ == Stage::being_made && other.how_.path == how_.path &&
               other.created_after_ < entry->node->created_at;
    };
    if (entry != nullptr && std::any_of(all_.begin(), all_.end(), may_own)) return try_later();
    may_be_there_ = false;
    if (entry != nullptr) {
        // Two unconfirmed objects with the same sequential prefix may adopt each other's nodes.
        if (how_.numbered && registry::view(entry->node->data) != how_.data.view())
            to_write_ = true;
        PartDone found;
        found.path = how_.path;
        found.path += registry::view(entry->name).substr(registry::name_in(how_.path).size());
        found.created_at = entry->node->created_at;
        mark_created(std::move(found));
    }
    // Send any pending creation, write or removal now, because the tree may not change again.
    follow();
}

void PersistentNode::make() {
    stage_ = Stage::being_made;
    to_write_ = false;
    const registry::Node* parent = find_parent();
    created_after_ = parent != nullptr ? parent->children_at : 0;
    std::vector<registry::Part> parts{how_};
    // The parents are persistent and shared with other components, so they must not get this node's
    // access list. Create them with a separate operation in the same transaction.
    if (how_.make_parents && !how_.access.empty() && parent == nullptr) {
        parts.insert(parts.begin(),
                     registry::Create{.path = std::string(registry::parent_of(how_.path)),
                                      .make_parents = true});
    }
    const Request asked =
        backend_->ask(std::move(parts),
                      [self = shared_from_this()](const RequestDone& done) { self->made(done); });
    in_flight_ = asked.ok();
    if (asked) return;
    stage_ = Stage::absent;
    refuse(asked.error());
    try_later();
}

void PersistentNode::made(const RequestDone& done) {
    const bool was_retry = open_ != 0;
    if (is_open(done)) return;
    if (!done.error && !done.parts.empty()) {
        // If the connection to an ensemble breaks, success can be reported before the tree shows
        // the node. A retry waits for the tree to catch up.
        if (!was_retry && backend_->usable() &&
            backend_->tree().find(done.parts.back().path) == nullptr) {
            open_ = done.request;
            return try_later();
        }
        mark_created(done.parts.back());
        return follow();
    }
    if (done.parts.size() > 1 && done.parts.front().error &&
        done.parts.front().error->code == ErrorCode::node_exists) {
        stage_ = Stage::absent;  // another component created the parent concurrently
        return try_later();
    }
    // If the request was already applied, its retry may succeed with an empty `done.parts`, or fail
    // with too_late. The node may then exist at an unknown path.
    may_be_there_ = !done.error || done.error->code == ErrorCode::too_late;
    stage_ = Stage::absent;
    if (done.error) refuse(*done.error);
    try_later();
}

void PersistentNode::mark_created(PartDone node) {
    reason_.reset();
    stage_ = Stage::there;
    removal_requested_ = false;
    path_ = node.path;
    created_at_ = node.created_at;
    backend_->recheck(shared_from_this());
    if (callback_ && wanted_) callback_(node);
}

void PersistentNode::remove() {
    stage_ = Stage::being_removed;
    removal_requested_ = true;
    const Request asked = backend_->ask(
        {registry::Remove{path_}},
        [self = shared_from_this()](const RequestDone& done) { self->removed(done); });
    in_flight_ = asked.ok();
    if (asked) return;
    stage_ = Stage::there;
    try_later();
}

void PersistentNode::removed(const RequestDone& done) {
    if (is_open(done)) return;
    const bool gone = !done.error || done.error->code == ErrorCode::no_node;
    stage_ = gone ? Stage::absent : Stage::there;
    gone ? follow() : try_later();
}

void PersistentNode::write() {
    to_write_ = false;
    const Request asked = backend_->ask(
        {registry::Set{path_, how_.data}}, [self = shared_from_this()](const RequestDone& done) {
            self->in_flight_ = false;
            done.error ? self->write_failed(*done.error) : self->follow();
        });
    in_flight_ = asked.ok();
    if (!asked) write_failed(asked.error());
}

void PersistentNode::write_failed(const Error& why) {
    if (is_recoverable(why.code)) {
        to_write_ = true;
        return try_later();
    }
    backend_->recheck(shared_from_this());  // drop() may have been called during the write
    // no_node is not reported, because a missing node is recreated with the new data.
    if (wanted_ && why.code != ErrorCode::no_node) report_error(why);
}

bool PersistentNode::is_open(const RequestDone& done) {
    in_flight_ = false;
    // Treat no_leader as an unknown outcome too. The request may have been sent twice, and the
    // member that rejected the first copy may be the leader when the second arrives.
    const bool unknown = done.error && (done.error->code == ErrorCode::unknown_outcome ||
                                        done.error->code == ErrorCode::no_leader);
    if (unknown && open_ == 0) open_ = done.request;
    if (open_ != 0 && done.error && support::is_transient(done.error->code)) {
        try_later();
        return true;
    }
    open_ = 0;
    return false;
}

void PersistentNode::retry_request() {
    const Request asked =
        backend_->retry(open_, [self = shared_from_this()](const RequestDone& done) {
            self->stage_ == Stage::being_made ? self->made(done) : self->removed(done);
        });
    in_flight_ = asked.ok();
    if (!asked) try_later();
}

void PersistentNode::try_later() {
    again_at_ = backend_->monotonic() + retry_pause;
    backend_->look_later(shared_from_this(), again_at_);
}

/// Records a failure to create the node. If the node is still wanted, passes a permanent error or
/// node_exists to the callback, unless the previous failure had the same code.
void PersistentNode::refuse(const Error& why) {
    failed_permanently_ = !is_recoverable(why.code);
    if (!wanted_ || reason_ == why.code) return;
    reason_ = why.code;
    if (failed_permanently_ || why.code == ErrorCode::node_exists) report_error(why);
}

void PersistentNode::report_error(const Error& why) const {
    if (!callback_) return;
    PartDone refused;
    refused.error = why;
    callback_(refused);
}

}  // namespace quorate::group

namespace quorate {

// ---- Presence ----

Presence::Presence(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
Presence::Presence(Presence&&) noexcept = default;
Presence& Presence::operator=(Presence&& other) noexcept {
    if (impl_) impl_->node->drop();
    impl_ = std::move(other.impl_);
    return *this;
}
Presence::~Presence() {
    if (impl_) impl_->node->drop();
}

bool Presence::exists() const {
    return impl_ && impl_->node->find() != nullptr;
}
const std::string& Presence::path() const {
    static const std::string none;
    return impl_ ? impl_->node->path() : none;
}
void Presence::set(std::string data) {
    if (impl_) impl_->node->set(std::move(data));
}

Presence Registry::announce(std::string path, std::string data, NodeOptions options,
                            std::function<void(const PartDone&)> told) {
    return impl_.announce(std::move(path), std::move(data), std::move(options), std::move(told));
}

Presence Registry::Impl::announce(std::string path, std::string data, NodeOptions options,
                                  std::function<void(const PartDone&)> told,
                                  std::function<std::string()> locate) {
    options.ephemeral = true;
    options.make_parents = true;
    auto node = keep(creation(std::move(path), std::move(data), options), std::move(told));
    node->locate_by(std::move(locate));
    node->want();
    return Presence(std::make_shared<Presence::Impl>(Presence::Impl{std::move(node)}));
}

}  // namespace quorate
