#include "registry/registry.h"

#include "registry/transaction.h"

namespace quorate::registry {

namespace {

/// Returns true if the transaction can fail after it has changed the tree.
bool can_fail_halfway(std::span<const Part> parts) {
    if (parts.size() != 1) return true;
    const auto* create = std::get_if<Create>(&parts.front());
    return create != nullptr && create->make_parents;
}

}  // namespace

Registry::Registry(ImageReader image)
    : changed_at_(image.changed_at()),
      restored_at_(changed_at_),
      lifetimes_(image.take_lifetimes()) {
    tree_ = Tree(image.take());
}

Outcome Registry::apply(const RequestContext& request, std::span<const Part> parts) {
    Outcome outcome;
    outcome.count = parts.size();
    // A copy for the rollback shares every node, which prevents changes in place.
    std::optional<Tree> former;
    if (can_fail_halfway(parts)) former = tree_;
    outcome.parts.reserve(parts.size());
    Transaction transaction(request, tree_, max_bytes_);
    transaction.record_into(records_);
    const std::size_t recorded = records_ ? records_->size() : 0;
    for (const Part& part : parts) {
        PartDone& done = outcome.parts.emplace_back();
        outcome.error =
            std::visit([&](const auto& one) { return transaction.take(one, done); }, part);
        if (outcome.error) {
            outcome.failed = outcome.parts.size() - 1;
            outcome.parts.clear();
            if (former) tree_ = std::move(*former);
            if (records_) records_->resize(recorded);
            return outcome;
        }
    }
    changed_at_ = request.at;
    for (const LifetimeChange& change : transaction.lifetime_changes()) {
        lifetimes_.note(change);
        if (change.lifetime == Lifetime::lock && !change.made)
            lock_removals_[change.session] = request.at;
    }
    return outcome;
}

std::uint64_t Registry::lock_removed_at(std::uint64_t session) const {
    const auto found = lock_removals_.find(session);
    return found != lock_removals_.end() ? found->second : restored_at_;
}

void Registry::expire(const std::string& path, std::uint64_t changed_at, std::uint64_t children_at,
                      std::uint64_t at) {
    const Node* node = expirable().contains(path) ? tree_.find(path) : nullptr;
    if (node == nullptr || !node->children.empty()) return;
    if (node->changed_at != changed_at || node->children_at != children_at) return;
    lifetimes_.expired(path);
    changed_at_ = at;
    remove(path, at);
}

void Registry::remove(std::string_view path, std::uint64_t at) {
    if (records_) {
        const Shared<AccessList>& access = tree_.find(path)->access;
        records_->push_back(record_of(Recorded::What::removed, path, at, access));
    }
    remove_node(tree_, path, at);
}

void Registry::end_session(std::uint64_t session, std::uint64_t at) {
    end(session, Lifetime::ephemeral, at);
}

void Registry::end_locks(std::uint64_t session, std::uint64_t at) {
    end(session, Lifetime::lock, at);
}

void Registry::end(std::uint64_t session, Lifetime lifetime, std::uint64_t at) {
    lock_removals_.erase(session);
    const Lifetimes::Paths ended = lifetimes_.end(session, lifetime);
    if (!ended.empty()) changed_at_ = at;
    for (const std::string& path : ended) remove(path, at);
}

}  // namespace quorate::registry
