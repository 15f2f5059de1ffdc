#include "zookeeper/serving/client_store.h"

#include <algorithm>
#include <utility>

namespace quorate::serving {

// ---- requests ----

void ClientStore::begin() {
    backend_.ask({});
}

void ClientStore::send() {
    if (!syncs_.empty() && under_way_.empty()) {
        under_way_ = std::exchange(syncs_, {});
        backend_.sync([this](bool known) { synced_ = known; });
    }
    if (requests_.commands.empty() && requests_.heard.empty()) return;
    backend_.ask(std::exchange(requests_, {}));
}

std::optional<consensus::Turn> ClientStore::take_turn(zookeeper::SessionId session, Done& done) {
    const auto found = links_.find(session);
    if (found == links_.end()) {
        too_late_.push_back(std::move(done));
        return std::nullopt;
    }
    Link& link = found->second;
    link.waiting.push_back(std::move(done));
    return consensus::Turn{session, link.index, ++link.asked};
}

void ClientStore::change(Asker asker, std::vector<registry::Part> parts, Done done) {
    const auto turn = take_turn(asker.session, done);
    if (!turn) return;
    // An ip:ADDRESS/BITS identity appears once for each affected ACL that lists it. Remove
    // duplicates, because only the first `max_identities` identities are sent.
    std::vector<std::string> identities;
    for (std::string& each : asker.identities) {
        if (identities.size() == consensus::max_identities) break;
        if (std::ranges::find(identities, each) == identities.end()) {
            identities.push_back(std::move(each));
        }
    }
    requests_.commands.emplace_back(consensus::ChangeRegistry{.from = {},
                                                              .parts = std::move(parts),
                                                              .identities = std::move(identities),
                                                              .client = turn});
}

void ClientStore::close(zookeeper::SessionId session, Done done) {
    if (const auto turn = take_turn(session, done)) {
        requests_.commands.emplace_back(consensus::CloseClient{{}, *turn});
    }
}

void ClientStore::open(const zookeeper::Session& wanted,
                       std::function<void(std::optional<zookeeper::Session>)> done) {
    const std::uint64_t request = ++last_opening_;
    openings_[request] = {std::move(done), backend_.now()};
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(wanted.timeout).count();
    requests_.commands.emplace_back(
        consensus::OpenClient{{},
                              request,
                              wanted.id,
                              wanted.id == 0 ? backend_.generate_password() : wanted.password,
                              static_cast<std::uint32_t>(std::max<std::int64_t>(ms, 1))});
}

void ClientStore::sync(std::function<void(bool)> done) {
    syncs_.push_back(std::move(done));
}

void ClientStore::heard(std::span<const zookeeper::SessionId> sessions) {
    const base::Nanos now = backend_.now();
    for (const zookeeper::SessionId session : sessions) {
        const auto link = links_.find(session);
        if (link == links_.end() ||
            now - link->second.reported_at < io::keepalive_interval(link->second.timeout)) {
            continue;
        }
        link->second.reported_at = now;
        requests_.heard.push_back(session);
    }
}

base::Nanos ClientStore::confirmed_at(zookeeper::SessionId session) const {
    const auto link = links_.find(session);
    return link == links_.end() ? base::long_ago : link->second.confirmed_at;
}

// ---- results ----

bool ClientStore::follow(std::vector<registry::Recorded>& changes) {
    // Take the sync result before advancing the tree. The result arrives only after the feed has
    // all changes that the sync covers, so the tree below is certain to include them.
    const std::optional<bool> synced = std::exchange(synced_, std::nullopt);
    bool lists_all = true;
    backend_.feed.follow(backend_.collect, [&](const io::ClientNews& news) {
        changes.insert(changes.end(), news.changes.begin(), news.changes.end());
        lists_all = lists_all && news.lists_all;
        take(news);
    });
    for (const Done& done : std::exchange(too_late_, {})) {
        done({.status = zookeeper::Changed::Status::session_over, .at = changed_at()});
    }
    if (synced) {
        for (const auto& done : std::exchange(under_way_, {})) done(*synced);
    }
    return lists_all;
}

void ClientStore::take(const io::ClientNews& news) {
    if (news.is_reset) detach_all();
    for (const consensus::ClientOpened& opened : news.opened) take(opened);
    for (const consensus::ClientChanged& changed : news.changed) take(changed);
    for (const io::ClientNews::Gone& gone : news.gone) take(gone);
    for (const io::ClientNews::Kept& kept : news.kept) {
        for (const std::uint64_t session : kept.sessions) {
            const auto link = links_.find(session);
            if (link == links_.end()) continue;
            link->second.confirmed_at = std::max(link->second.confirmed_at, kept.asked);
        }
    }
}

void ClientStore::take(const consensus::ClientOpened& opened) {
    const auto opening = openings_.extract(opened.request);
    if (opening.empty()) return;
    const auto& [done, asked_at] = opening.mapped();
    if (opened.is_refused) return done(std::nullopt);
    if (opened.session == 0) return done(zookeeper::Session{});
    const base::Nanos timeout = std::chrono::milliseconds(opened.client.timeout_ms);
    Link link;
    link.index = opened.link;
    link.timeout = timeout;
    link.confirmed_at = link.reported_at = asked_at;
    // Replace any earlier link of this session. The pending requests of the earlier link will not
    // be applied, and the server closes the old connection.
    links_.insert_or_assign(opened.session, std::move(link));
    done(zookeeper::Session{opened.session, opened.client.password, timeout});
}

void ClientStore::take(const consensus::ClientChanged& changed) {
    const auto found = links_.find(changed.turn.session);
    if (found == links_.end() || found->second.index != changed.turn.link) return;
    Link& link = found->second;
    // Results arrive in request order. Ignore a result that is not for the oldest pending request.
    if (link.waiting.empty() || changed.turn.number + link.waiting.size() != link.asked + 1) return;
    const Done done = std::move(link.waiting.front());
    link.waiting.pop_front();
    done({.status = zookeeper::Changed::Status::known,
          .outcome = changed.outcome,
          .at = changed.at});
}

void ClientStore::take(const io::ClientNews::Gone& gone) {
    const auto link = links_.find(gone.session);
    if (link == links_.end() || link->second.index > gone.link) return;
    detach(gone.session, gone.is_over ? zookeeper::Changed::Status::session_over
                                      : zookeeper::Changed::Status::unknown);
}

void ClientStore::detach(zookeeper::SessionId session, zookeeper::Changed::Status status) {
    const auto link = links_.extract(session);
    for (const Done& done : link.mapped().waiting) done({.status = status, .at = changed_at()});
    gone_.push_back(session);
}

void ClientStore::detach_all() {
    for (auto& [request, opening] : std::exchange(openings_, {})) opening.done(std::nullopt);
    while (!links_.empty()) detach(links_.begin()->first, zookeeper::Changed::Status::unknown);
}

}  // namespace quorate::serving
