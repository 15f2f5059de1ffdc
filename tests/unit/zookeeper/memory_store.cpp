#include "tests/unit/zookeeper/memory_store.h"

#include <algorithm>

#include "registry/path.h"

namespace quorate::zookeeper {

namespace {

constexpr base::Nanos looks_every = std::chrono::milliseconds(100);
/// The interval between checks for empty container nodes, as in Apache ZooKeeper.
constexpr base::Nanos containers_every = std::chrono::minutes(1);

}  // namespace

MemoryStore::MemoryStore(std::uint64_t changed_at, std::uint64_t seed)
    : changed_at_(changed_at), last_session_(seed << 20), random_(seed) {
    registry_.record_into(&records_);
}

void MemoryStore::pass(base::Nanos time) {
    now_ += time;
    if (confirms) {
        for (auto& [id, kept] : sessions_) kept.confirmed_at = now_;
    }
    if (holds || now_ - looked_at_ < looks_every) return;
    looked_at_ = now_;
    std::vector<SessionId> silent;
    for (const auto& [id, kept] : sessions_) {
        if (now_ - kept.heard_at > kept.session.timeout) silent.push_back(id);
    }
    for (const SessionId id : silent) end_session(id);
    remove_what_is_over();
}

/// Removes emptied containers and expired TTL nodes, as a leader does.
void MemoryStore::remove_what_is_over() {
    const auto now_ms =
        began_ms + std::chrono::duration_cast<std::chrono::milliseconds>(now_).count();
    const bool has_time_for_containers = now_ - containers_at_ >= containers_every;
    if (has_time_for_containers) containers_at_ = now_;
    const auto expirable = registry_.expirable();
    for (const std::string& path : expirable) {
        const registry::Node& node = *registry_.tree().find(path);
        if (!node.children.empty()) continue;
        const bool is_over =
            node.lifetime == registry::Lifetime::container
                ? has_time_for_containers && node.children_ever > 0
                : now_ms - node.changed_ms > static_cast<std::int64_t>(node.expires_after_ms);
        if (is_over) registry_.expire(path, node.changed_at, node.children_at, ++changed_at_);
    }
}

void MemoryStore::end_session(SessionId session) {
    if (sessions_.erase(session) == 0) return;
    registry_.end_session(session, ++changed_at_);
    gone_.push_back(session);
}

bool MemoryStore::follow(std::vector<registry::Recorded>& changes) {
    if (!holds) {
        // Requests that these callbacks submit are processed by the next follow() call.
        for (auto& asked : std::exchange(asked_, {})) asked();
    }
    changes.insert(changes.end(), records_.begin(), records_.end());
    records_.clear();
    return has_lists;
}

Changed MemoryStore::apply(const Asker& asker, const std::vector<registry::Part>& parts) {
    Changed changed;
    if (!sessions_.contains(asker.session)) {
        changed.status = Changed::Status::session_over;
        changed.at = changed_at_;
        return changed;
    }
    const std::vector<std::string_view> identities(asker.identities.begin(),
                                                   asker.identities.end());
    const auto now_ms =
        began_ms + std::chrono::duration_cast<std::chrono::milliseconds>(now_).count();
    changed.outcome = registry_.apply({.session = asker.session,
                                       .identities = identities,
                                       .at = changed_at_ + 1,
                                       .now_ms = now_ms},
                                      parts);
    // A rejected change also consumes an index, as in a real log.
    changed.at = ++changed_at_;
    if (loses) changed = {.status = Changed::Status::unknown, .outcome = {}, .at = changed_at_};
    return changed;
}

void MemoryStore::change(Asker asker, std::vector<registry::Part> parts,
                         std::function<void(Changed)> done) {
    asked_.push_back([this, asker = std::move(asker), parts = std::move(parts),
                      done = std::move(done)] { done(apply(asker, parts)); });
}

void MemoryStore::sync(std::function<void(bool)> done) {
    asked_.push_back([this, done = std::move(done)] { done(!loses); });
}

void MemoryStore::open(const Session& wanted, std::function<void(std::optional<Session>)> done) {
    asked_.push_back([this, wanted, done = std::move(done)] {
        if (loses) return done(std::nullopt);
        Kept kept{wanted, now_, now_};
        if (wanted.id == 0) {
            kept.session.id = ++last_session_;
            for (char& each : kept.session.password) each = static_cast<char>(random_.next());
            ++changed_at_;
        } else {
            const auto known = sessions_.find(wanted.id);
            const bool is_it =
                known != sessions_.end() && known->second.session.password == wanted.password;
            if (!is_it) return done(Session{});
        }
        sessions_[kept.session.id] = kept;
        done(kept.session);
    });
}

void MemoryStore::close(SessionId session, std::function<void(Changed)> done) {
    asked_.push_back([this, session, done = std::move(done)] {
        Changed changed;
        if (sessions_.erase(session) > 0) {
            registry_.end_session(session, ++changed_at_);
        } else {
            changed.status = Changed::Status::session_over;
        }
        changed.at = changed_at_;
        done(changed);
    });
}

void MemoryStore::heard(std::span<const SessionId> sessions) {
    for (const SessionId id : sessions) {
        const auto kept = sessions_.find(id);
        if (kept != sessions_.end()) kept->second.heard_at = now_;
    }
}

base::Nanos MemoryStore::confirmed_at(SessionId session) const {
    const auto kept = sessions_.find(session);
    return kept == sessions_.end() ? base::long_ago : kept->second.confirmed_at;
}

std::vector<SessionId> MemoryStore::gone() {
    return std::exchange(gone_, {});
}

}  // namespace quorate::zookeeper
