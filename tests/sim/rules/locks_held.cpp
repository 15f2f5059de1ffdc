#include "tests/sim/rules/locks_held.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

const registry::Node* LocksHeld::find_own(const registry::Tree& shown, std::uint64_t session) {
    const registry::Node* all = shown.find(queue);
    if (all == nullptr || session == 0) return nullptr;
    for (const registry::ChildEntry& entry : all->children) {
        if (entry.node->session == session) return entry.node.get();
    }
    return nullptr;
}

const registry::Node* LocksHeld::find_first(const registry::Tree& shown) {
    const registry::Node* all = shown.find(queue);
    const registry::Node* first = nullptr;
    if (all == nullptr) return nullptr;
    for (const registry::ChildEntry& entry : all->children) {
        if (!first || entry.node->created_at < first->created_at) first = entry.node.get();
    }
    return first;
}

void LocksHeld::died(Life life) {
    held_.erase(life);
    released_.erase(life);
}

void LocksHeld::looked(Life life, IncarnationId incarnation, const registry::Tree& shown,
                       std::uint64_t session, Nanos end, Nanos now) {
    const registry::Node* own = find_own(shown, session);
    // Once the released node is deleted, the process can hold the lock again.
    if (own == nullptr) released_.erase(life);
    const bool first = own != nullptr && own->created_at == find_first(shown)->created_at;
    if (!first || end <= now || released_.contains(life)) {
        held_.erase(life);
        return;
    }
    const Held held{incarnation, own->created_at, end};
    expect_alone(life, held, now);
    held_[life] = held;
    std::uint64_t& greatest = tokens_[incarnation];
    if (held.token < greatest) {
        broken("the token of a lock only grows",
               "life " + std::to_string(life) + " holds it with a lower one than a former holder");
    }
    greatest = held.token;
}

void LocksHeld::expect_alone(Life life, const Held& held, Nanos now) const {
    for (const auto& [other, theirs] : held_) {
        if (other == life || theirs.end <= now) continue;
        if (!across_ && theirs.incarnation != held.incarnation) continue;
        broken("a lock is never held by two",
               "life " + std::to_string(life) + " in " + brief(held.incarnation) + " until " +
                   seconds(held.end) + ", life " + std::to_string(other) + " in " +
                   brief(theirs.incarnation) + " until " + seconds(theirs.end));
    }
}

}  // namespace quorate::sim
