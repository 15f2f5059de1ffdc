// Implements Lock. Each contender creates a sequential node, and the oldest nodes hold the lock.
#include "quorate/lock.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/hidden.h"
#include "base/recycling.h"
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

/// The most contenders that a waiter watches one by one. A waiter at a larger semaphore watches the
/// whole queue instead.
constexpr std::size_t max_watched_blockers = 32;

enum class Queues { not_at_all, alone, shared };

/// Classifies a child of the lock's node. Client libraries use different names, but all contenders
/// are ephemeral sequential nodes. A contender without a known shared marker is exclusive.
Queues how_it_queues(std::string_view name, bool ephemeral) {
    if (!ephemeral || !registry::is_numbered(name)) return Queues::not_at_all;
    const bool shares =
        name.find(shared_mark) != name.npos || name.find(shared_mark_of_curator) != name.npos;
    return shares ? Queues::shared : Queues::alone;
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
          node_(registry.keep({.path = queue_ + "/" + backend_->unique_name() +
                                       std::string(options.shared ? shared_mark : exclusive_mark),
                               .data = Payload(options.name),
                               .lifetime = registry::Lifetime::lock,
                               .numbered = true,
                               .make_parents = true},
                              [this](const PartDone& handled) { report_refusal(handled); })) {}

    void begin() { node_->set_dependent(weak_from_this()); }
    void acquire() {
        wanted_ = true;
        node_->want();
        if (backend_->usable()) backend_->recheck(shared_from_this());
    }
    void release() {
        wanted_ = is_blocked_ = false;
        session_.store(0);
        reported_token_ = 0;
        node_->drop();
    }
    std::size_t recheck() override;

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
    /// Returns whether it is the turn of `own`. Otherwise fills `waits_for_`.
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
    /// The watched paths, if this contender is blocked. Its own node is watched by `node_`.
    std::vector<std::string> waits_for_;
    /// While it is this contender's turn to hold the lock, the id of the session that owns the
    /// contender's node. Otherwise 0.
    std::atomic<std::uint64_t> session_{0};
    std::atomic<std::uint64_t> token_{0};
    /// The token last reported to `granted`; 0 after a loss or release.
    std::uint64_t reported_token_ = 0;
};

/// A contender is blocked for as long as its nearest `enough` blockers exist. It watches only
/// those, so a release concerns at most `enough` exclusive waiters.
bool Lock::Impl::is_first(const registry::Node& own) {
    const registry::Children& queue = backend_->tree().find(queue_)->children;
    const auto still_blocks = [&](const std::string& path) {
        const registry::ChildEntry* other =
            path != queue_ ? queue.entry(registry::name_in(path)) : nullptr;
        return other != nullptr && is_blocking(*other, own, options_.shared);
    };
    if (!waits_for_.empty() && std::ranges::all_of(waits_for_, still_blocks)) return false;
    const std::size_t enough = options_.shared ? 1 : options_.holders;
    const bool watches_queue = enough > max_watched_blockers;
    base::RecyclingVector<const registry::ChildEntry*> blockers;
    for (const registry::ChildEntry& other : queue) {
        if (watches_queue && blockers.size() == enough) break;
        if (is_blocking(other, own, options_.shared)) blockers.push_back(&other);
    }
    if (blockers.size() < enough) return true;
    if (watches_queue) {
        waits_for_.assign(1, queue_);
        return false;
    }
    const auto last = blockers.begin() + static_cast<std::ptrdiff_t>(enough);
    std::ranges::partial_sort(blockers, last, std::greater(),
                              [](const auto* other) { return other->node->created_at; });
    waits_for_.clear();
    for (auto other = blockers.begin(); other != last; ++other)
        waits_for_.push_back(queue_ + "/" + std::string(registry::view((*other)->name)));
    return false;
}

std::size_t Lock::Impl::recheck() {
    const registry::Node* own = wanted_ ? node_->find() : nullptr;
    const bool first = own != nullptr && is_first(*own);
    is_blocked_ = own != nullptr && !first;
    if (!is_blocked_) waits_for_.clear();
    backend_->listeners.watch(shared_from_this(), waits_for_);
    token_ = first ? own->created_at : 0;
    session_.store(first ? own->session : 0);
    const std::uint64_t now = token();
    // It is this contender's turn, but the lock is not held until the leader has confirmed the
    // session. Check again shortly.
    if (first && now == 0) {
        backend_->look_later(shared_from_this(), backend_->monotonic() + until_confirmed);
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
