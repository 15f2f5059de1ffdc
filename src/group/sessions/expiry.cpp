#include "group/sessions/expiry.h"

#include <chrono>
#include <utility>

#include "base/drift.h"
#include "registry/differences.h"

namespace quorate::group {

namespace {
/// A node with a longer timeout never expires, so that its deadline cannot overflow.
constexpr std::chrono::milliseconds longest_node_timeout = std::chrono::hours(100 * 365 * 24);
}  // namespace

void Expiry::on_turn() {
    if (!group_.leads()) {
        if (!seen_) return;
        seen_.reset();
        running_.clear();
        proposed_.clear();
        timers_.clear();
        return;
    }
    const registry::Tree& tree = group_.machine->registry().tree();
    const Nanos now = context_.now();
    if (!seen_) {
        leads_since_ = now;
        next_inherited_.emplace();
    } else if (has_unread_changes()) {
        registry::for_each_difference(*seen_, tree,
                                      [this](std::string_view path, const registry::Node* node) {
                                          update_timer(path, node, context_.now());
                                      });
    }
    seen_ = tree;
    if (next_inherited_) read_inherited_nodes();
    while (!proposed_.empty() && proposed_.begin()->first <= now) propose_first_of(proposed_);
    while (proposed_.size() < batch_size && !running_.empty() && running_.begin()->first <= now)
        propose_first_of(running_);
    if (next_inherited_) context_.timers.arm(Timer::node_expiry, now);
    if (!proposed_.empty()) context_.timers.arm(Timer::node_expiry, proposed_.begin()->first);
    if (proposed_.size() < batch_size && !running_.empty())
        context_.timers.arm(Timer::node_expiry, running_.begin()->first);
}

bool Expiry::has_unread_changes() const {
    const registry::Registry& nodes = group_.machine->registry();
    return (!timers_.empty() || !nodes.expirable().empty()) && *seen_ != nodes.tree();
}

/// A node that has changed since `leads_since_` already has the timer of its current version.
void Expiry::read_inherited_nodes() {
    const registry::Lifetimes::Paths& paths = group_.machine->registry().expirable();
    auto path = paths.lower_bound(*next_inherited_);
    for (std::size_t i = 0; i < batch_size && path != paths.end(); ++i, ++path)
        update_timer(*path, seen_->find(*path), leads_since_);
    next_inherited_ = path != paths.end() ? std::optional(*path) : std::nullopt;
}

void Expiry::update_timer(std::string_view path, const registry::Node* node, Nanos since) {
    const Nanos timeout = node != nullptr ? timeout_of(*node) : base::never;
    if (const auto known = timers_.find(path); known != timers_.end()) {
        const NodeTimer& timer = known->second;
        if (timeout != base::never && timer.changed_at == node->changed_at &&
            timer.children_at == node->children_at)
            return;
        timer.list->erase(timer.deadline);
        timers_.erase(known);
    }
    if (timeout == base::never) return;
    auto& [key, timer] =
        *timers_.emplace(path, NodeTimer{node->changed_at, node->children_at, &running_}).first;
    timer.deadline = running_.emplace(since + timeout, key);
}

Nanos Expiry::timeout_of(const registry::Node& node) const {
    if (!node.children.empty()) return base::never;
    const MemberOptions& options = context_.options.member;
    if (node.lifetime == registry::Lifetime::container)
        return node.children_ever > 0 ? options.container_grace : base::never;
    if (node.lifetime != registry::Lifetime::expiring ||
        std::cmp_greater(node.expires_after_ms, longest_node_timeout.count()))
        return base::never;
    // A time to live must also have passed on its writer's clock, which may run slower.
    return base::longer_than(std::chrono::milliseconds(node.expires_after_ms), options.clock_drift);
}

void Expiry::propose_first_of(Deadlines& list) {
    const std::string_view path = list.begin()->second;
    list.erase(list.begin());
    NodeTimer& timer = timers_.find(path)->second;
    timer.list = &proposed_;
    timer.deadline = proposed_.emplace(context_.now() + context_.timing().heartbeat, path);
    propose_(consensus::Expire{std::string(path), timer.changed_at, timer.children_at});
}

}  // namespace quorate::group
