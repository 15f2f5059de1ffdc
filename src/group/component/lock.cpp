// Implements Lock. Each contender creates a sequential node, and the oldest nodes hold the lock.
#include "quorate/lock.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hidden.h"
#include "group/component/persistent_node.h"
#include "group/component/registry_impl.h"
#include "quorate/recipes/contenders.h"
#include "registry/path.h"

namespace quorate {

namespace {

// Substrings of a contender's node name that mark it as exclusive or shared. The first two match
// kazoo's lock recipes, which ignore nodes with other names.
constexpr std::string_view exclusive_mark = "__lock__";
constexpr std::string_view shared_mark = "__rlock__";
constexpr std::string_view shared_mark_of_curator = "__READ__";

/// The polling interval of a contender that is first in the lock's queue but is still waiting for
/// the leader to confirm its session.
constexpr base::Nanos until_confirmed = std::chrono::milliseconds(10);

enum class Queues { not_at_all, alone, shared };

/// Classifies a child of the lock's node. Client libraries use different names, but all contenders
/// are ephemeral sequential nodes. A contender without a known shared marker is exclusive.
Queues how_it_queues(std::string_view name, bool ephemeral) {
    if (!ephemeral || !registry::is_numbered(name)) return Queues::not_at_all;
    const bool shares =
        name.find(shared_mark) != name.npos || name.find(shared_mark_of_curator) != name.npos;
    return shares ? Queues::shared : Queues::alone;
}

/// Returns a node name that is unique within this session, so that PersistentNode can recognize its
/// own node. The name starts with 32 hex digits, as in kazoo. The first 16 are the same for all
/// contenders of a member.
std::string name_of_contender(MemberId member, std::uint64_t number, bool shared) {
    const MemberId unique{member.high, number};
    return unique.hex() + std::string(shared ? shared_mark : exclusive_mark);
}

/// Returns true if `other` is ahead of `own` in the queue and conflicts with it.
bool is_blocking(const registry::ChildEntry& other, const registry::Node& own, bool shared) {
    if (other.node->created_at >= own.created_at) return false;
    const Queues how = how_it_queues(registry::view(other.name), other.node->session != 0);
    return how == Queues::alone || (how == Queues::shared && !shared);
}

}  // namespace

class QUORATE_HIDDEN Lock::Impl final : public group::TreeListener,
                                        public std::enable_shared_from_this<Lock::Impl> {
public:
    Impl(Registry::Impl& registry, std::string path, const LockOptions& options)
        : options_(options),
          queue_(std::move(path)),
          backend_(registry.backend()),
          node_(registry.keep(
              {.path = queue_ + "/" +
                       name_of_contender(own_id(), ++backend_->contenders, options.shared),
               .data = Payload(options.name),
               .lifetime = registry::Lifetime::lock,
               .numbered = true,
               .make_parents = true},
              [this](const PartDone& handled) { report_refusal(handled); })) {}

    void begin() { node_->set_dependent(weak_from_this()); }
    void acquire() {
        wanted_ = true;
        node_->want();
        if (backend_->usable()) backend_->recheck(weak_from_this());
    }
    void release() {
        wanted_ = is_blocked_ = false;
        session_.store(0);
        reported_token_ = 0;
        node_->drop();
    }
    std::size_t recheck() override;
    /// Returns the path that this contender waits on, or an empty string if it is not blocked. Its
    /// own node is watched by `node_`.
    std::string_view watched() const override { return waits_for_; }

    bool held() const {
        const std::uint64_t session = session_.load();
        if (!backend_->usable()) return false;
        backend_->published.count_call();
        return session != 0 && !is_revoked() && is_confirmed(session);
    }
    std::uint64_t token() const { return held() ? token_.load() : 0; }
    bool is_blocked() const { return is_blocked_; }
    /// Returns the path for a transaction to check: the holder's node, or a nonexistent path if the
    /// lock is not held.
    std::string guard() const { return held() ? node_->path() : queue_ + "/nobody"; }

    std::function<void(std::uint64_t)> granted;
    std::function<void()> lost;
    std::function<void(const Error&)> refused;

private:
    /// Returns this member's id, or an empty id in a forked child, which is not a member.
    MemberId own_id() const {
        return backend_->usable() ? backend_->published.summary().id : MemberId{};
    }
    bool is_revoked() const { return token_.load() <= backend_->session().revoked(); }
    bool is_confirmed(std::uint64_t session) const {
        const group::PublishedSession& shown = backend_->session();
        const base::Nanos until = shown.until(session);
        // Read the lease's expiry first and the clock second, so that a preemption in between
        // cannot make an expired lease look valid. If the lease looks expired, read its expiry
        // again. The worker may just have renewed the lease, and does not wake the component for a
        // timely renewal (InprocMailbox::publish_session()).
        const base::Nanos now = backend_->elapsed();
        return now < until || now < shown.until(session);
    }
    /// Returns true if a single conflicting contender is enough to block this contender, so that it
    /// only needs to watch one node.
    bool has_one_blocker() const { return options_.shared || options_.holders == 1; }
    bool is_first(const registry::Node& own);
    /// Passes an error from `node_` to the `refused` handler. `node_` calls this only while the
    /// lock is wanted, so never after the Lock is destroyed.
    void report_refusal(const PartDone& done) const {
        const auto handler = refused;  // copied, because it may be replaced while it runs
        if (done.error && handler) handler(*done.error);
    }

    const LockOptions options_;
    const std::string queue_;
    const std::shared_ptr<const group::RegistryBackend> backend_;
    const std::shared_ptr<group::PersistentNode> node_;
    bool wanted_ = false;
    bool is_blocked_ = false;
    std::string blocker_;  ///< the name of the nearest conflicting node ahead, as of the last check
    /// The path that watched() returns: the blocker's or the queue's; empty if not blocked
    std::string waits_for_;
    /// While it is this contender's turn to hold the lock, the id of the session that owns the
    /// contender's node. Otherwise 0.
    std::atomic<std::uint64_t> session_{0};
    std::atomic<std::uint64_t> token_{0};
    /// The token last reported to `granted`; 0 after a loss or release.
    std::uint64_t reported_token_ = 0;
};

bool Lock::Impl::is_first(const registry::Node& own) {
    const registry::Node* queue = backend_->tree().find(queue_);
    // Fast path: if one conflicting contender is enough to block this one, and the last known
    // blocker still exists, the queue need not be scanned.
    const registry::ChildEntry* blocker =
        blocker_.empty() ? nullptr : queue->children.entry(blocker_);
    if (blocker != nullptr && has_one_blocker() && is_blocking(*blocker, own, options_.shared)) {
        return false;
    }
    blocker_.clear();
    std::uint32_t before = 0;
    std::uint64_t latest = 0;
    for (const registry::ChildEntry& other : queue->children) {
        if (!is_blocking(other, own, options_.shared)) continue;
        ++before;
        if (other.node->created_at < latest) continue;
        latest = other.node->created_at;
        blocker_ = registry::view(other.name);
    }
    return options_.shared ? before == 0 : before < options_.holders;
}

std::size_t Lock::Impl::recheck() {
    const registry::Node* own = wanted_ ? node_->find() : nullptr;
    const bool first = own != nullptr && is_first(*own);
    is_blocked_ = own != nullptr && !first;
    waits_for_.clear();
    if (is_blocked_) waits_for_ = has_one_blocker() ? queue_ + "/" + blocker_ : queue_;
    token_ = first ? own->created_at : 0;
    session_.store(first ? own->session : 0);
    const std::uint64_t now = token();
    // It is this contender's turn, but the lock is not held until the leader has confirmed the
    // session. Check again shortly.
    if (first && now == 0) {
        backend_->look_later(weak_from_this(), backend_->monotonic() + until_confirmed);
    }
    if (now == reported_token_) return 0;
    std::size_t handled = 0;
    if (std::exchange(reported_token_, 0) != 0 && lost) {
        ++handled;
        const auto handler = lost;  // copied, because it may be replaced while it runs
        handler();
    }
    // The `lost` handler may have released the lock, so check the token again.
    if (now == 0 || token() != now) return handled;
    reported_token_ = now;
    if (granted) {
        ++handled;
        const auto handler = granted;
        handler(now);
    }
    return handled;
}

Lock::Lock(Registry& registry, std::string path, LockOptions options)
    : impl_(std::make_shared<Impl>(registry.impl_, std::move(path), options)) {
    impl_->begin();
    registry.impl_.add_listener(impl_);
}
Lock::Lock(Lock&&) noexcept = default;
Lock& Lock::operator=(Lock&& other) noexcept {
    if (impl_) impl_->release();
    impl_ = std::move(other.impl_);
    return *this;
}
Lock::~Lock() {
    if (impl_) impl_->release();
}

void Lock::acquire() {
    impl_->acquire();
}
void Lock::release() {
    impl_->release();
}
bool Lock::held() const {
    return impl_->held();
}
std::uint64_t Lock::token() const {
    return impl_->token();
}
bool Lock::is_blocked() const {
    return impl_->is_blocked();
}
void Lock::on_granted(std::function<void(std::uint64_t)> handler) {
    impl_->granted = std::move(handler);
}
void Lock::on_lost(std::function<void()> handler) {
    impl_->lost = std::move(handler);
}
void Lock::on_refused(std::function<void(const Error&)> handler) {
    impl_->refused = std::move(handler);
}

Transaction& Transaction::held(const Lock& lock) {
    return check(lock.impl_->guard());
}

std::vector<Contender> contenders(const Registry& registry, const std::string& path,
                                  std::uint32_t holders) {
    std::vector<Contender> all;
    for (const Node& node : registry.find(path).children()) {
        const Queues how = how_it_queues(node.name(), node.ephemeral());
        if (how == Queues::not_at_all) continue;
        all.push_back({std::string(node.data()), node.created_at(), how == Queues::shared});
    }
    std::sort(all.begin(), all.end(),
              [](const Contender& one, const Contender& other) { return one.token < other.token; });
    std::size_t before = 0;
    std::size_t exclusive_before = 0;
    for (Contender& each : all) {
        each.has_turn = each.shared ? exclusive_before == 0 : before < holders;
        ++before;
        exclusive_before += each.shared ? 0 : 1;
    }
    return all;
}

}  // namespace quorate
