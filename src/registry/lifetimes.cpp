#include "registry/lifetimes.h"

#include <utility>

namespace quorate::registry {

void Lifetimes::note(const LifetimeChange& change) {
    if (change.session == 0) {
        change.made ? void(expirable_.insert(change.path)) : void(expirable_.erase(change.path));
        return;
    }
    Owned& all = owned(change.lifetime);
    Paths& nodes = all[change.session];
    change.made ? void(nodes.insert(change.path)) : void(nodes.erase(change.path));
    if (nodes.empty()) all.erase(change.session);
}

Lifetimes::Paths Lifetimes::end(std::uint64_t session, Lifetime lifetime) {
    auto ended = owned(lifetime).extract(session);
    return ended.empty() ? Paths() : std::move(ended.mapped());
}

}  // namespace quorate::registry
