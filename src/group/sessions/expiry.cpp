#include "group/sessions/expiry.h"

#include <chrono>

#include "base/drift.h"

namespace quorate::group {

namespace {
constexpr int checks_per_heartbeat = 200;
}

void Expiry::on_heartbeat() {
    if (!group_.leads()) {
        seen_.clear();
        return;
    }
    const auto& expirable = group_.machine->registry().expirable();
    if (expirable.empty()) return;
    for (int i = 0; i < checks_per_heartbeat; ++i) {
        const auto at = expirable.lower_bound(next_);
        if (at == expirable.end()) {
            // The pass is complete: start over, and drop the timers of removed nodes
            next_.clear();
            std::erase_if(seen_, [&](const auto& each) { return !expirable.contains(each.first); });
            return;
        }
        check_node(*at);
        next_ = *at + '\0';
    }
}

void Expiry::check_node(const std::string& path) {
    const registry::Node* node = group_.machine->registry().tree().find(path);
    if (node == nullptr || !node->children.empty()) return;
    const bool container = node->lifetime == registry::Lifetime::container;
    if (container && node->children_ever == 0) return;
    Seen& seen = seen_[path];
    if (seen.changed_at != node->changed_at || seen.children_at != node->children_at) {
        seen = {node->changed_at, node->children_at, context_.now()};
    }
    const Nanos timeout = container ? Nanos(context_.options.member.container_grace)
                                    : std::chrono::milliseconds(node->expires_after_ms);
    // A time to live must also have passed on its writer's clock, which may run slower.
    const double drift = container ? 0 : context_.options.member.clock_drift;
    if (base::shorter_than(context_.now() - seen.since, drift) < timeout) return;
    // The proposal may be lost, so every scan repeats it until the node has been removed.
    propose_(consensus::Expire{path, node->changed_at, node->children_at});
}

}  // namespace quorate::group
