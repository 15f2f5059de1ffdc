#include "zookeeper/server/watches.h"

#include <algorithm>

#include "registry/path.h"

namespace quorate::zookeeper {

namespace {

constexpr std::uint8_t one_shot = Watches::data | Watches::children;

}  // namespace

void Watches::add(std::string_view path, ConnectionId connection, Kind kind) {
    auto entry = at_.find(path);
    if (entry == at_.end()) entry = at_.emplace(std::string(path), std::vector<Watcher>()).first;
    if (of_[connection].insert(&*entry).second) {
        entry->second.push_back({connection, 0});
        ++size_;
    }
    // This connection's Watcher is usually the last one in the path's list.
    Watcher* watcher = &entry->second.back();
    if (watcher->connection != connection) watcher = find(path, connection);
    if ((kind & recursive) && !(watcher->kinds & recursive)) ++recursive_;
    watcher->kinds |= kind;
}

Watches::Watcher* Watches::find(std::string_view path, ConnectionId connection) {
    const auto entry = at_.find(path);
    if (entry == at_.end()) return nullptr;
    const auto found =
        std::find_if(entry->second.begin(), entry->second.end(),
                     [&](const Watcher& each) { return each.connection == connection; });
    return found == entry->second.end() ? nullptr : &*found;
}

bool Watches::has(std::string_view path, ConnectionId connection, std::uint8_t kinds) const {
    const Watcher* watcher = const_cast<Watches*>(this)->find(path, connection);
    return watcher != nullptr && (watcher->kinds & kinds) != 0;
}

bool Watches::remove(std::string_view path, ConnectionId connection, std::uint8_t kinds) {
    Watcher* watcher = find(path, connection);
    if (watcher == nullptr || !(watcher->kinds & kinds)) return false;
    const bool was_recursive = (watcher->kinds & recursive) != 0;
    watcher->kinds &= static_cast<std::uint8_t>(~kinds);
    if (was_recursive && !(watcher->kinds & recursive)) --recursive_;
    if (watcher->kinds == 0) {
        const auto entry = at_.find(path);
        let_go(&*entry, connection);
        drop(entry, static_cast<std::size_t>(watcher - entry->second.data()));
    }
    return true;
}

void Watches::let_go(const Entry* entry, ConnectionId connection) {
    const auto of = of_.find(connection);
    of->second.erase(entry);
    if (of->second.empty()) of_.erase(of);
}

/// Removes the watcher at `index` from `entry`. The caller must already have updated `of_`.
void Watches::drop(ByPath::iterator entry, std::size_t index) {
    std::vector<Watcher>& watchers = entry->second;
    watchers[index] = watchers.back();
    watchers.pop_back();
    --size_;
    if (watchers.empty()) at_.erase(entry);
}

void Watches::forget(ConnectionId connection) {
    const auto mine = of_.extract(connection);
    if (mine.empty()) return;
    for (const Entry* at : mine.mapped()) {
        const auto entry = at_.find(at->first);
        for (std::size_t i = 0; i < entry->second.size(); ++i) {
            if (entry->second[i].connection != connection) continue;
            if (entry->second[i].kinds & recursive) --recursive_;
            drop(entry, i);
            break;
        }
    }
}

void Watches::trigger(const registry::Recorded& change, const Notify& notify) {
    using What = registry::Recorded::What;
    const std::string_view path = change.path;
    const Event event = change.what == What::created        ? Event::created
                        : change.what == What::data_changed ? Event::data_changed
                                                            : Event::removed;
    notified_.clear();
    const auto kinds = static_cast<std::uint8_t>(
        change.what == What::removed ? all_kinds : data | persistent | recursive);
    fire(path, kinds, event, path, notify);
    if (recursive_ > 0) fire_on_ancestors(path, event, notify);
    if (change.what == What::data_changed) return;
    notified_.clear();
    const std::string_view above = registry::parent_of(path);
    fire(above, children | persistent, Event::children_changed, above, notify);
}

void Watches::fire_on_ancestors(std::string_view path, Event event, const Notify& notify) {
    for (std::string_view above = path; above != "/";) {
        above = registry::parent_of(above);
        fire(above, recursive, event, path, notify);
    }
}

void Watches::fire(std::string_view path, std::uint8_t kinds, Event event, std::string_view about,
                   const Notify& notify) {
    const auto entry = at_.find(path);
    if (entry == at_.end()) return;
    std::vector<Watcher>& watchers = entry->second;
    // Iterate backwards, because a removed watcher is replaced by the last element.
    for (std::size_t i = watchers.size(); i > 0; --i) {
        Watcher& watcher = watchers[i - 1];
        if (!(watcher.kinds & kinds)) continue;
        const ConnectionId connection = watcher.connection;
        watcher.kinds &= static_cast<std::uint8_t>(~(kinds & one_shot));
        const bool over = watcher.kinds == 0;
        // With recursive watches, several watches of a connection can match. Notify it only once.
        if (recursive_ == 0 || notified_.insert(connection).second)
            notify(connection, event, about);
        if (!over) continue;
        let_go(&*entry, connection);
        drop(entry, i - 1);  // erases `entry` only with the last watcher, which ends the loop
    }
}

std::vector<ConnectionId> Watches::watching() const {
    std::vector<ConnectionId> all;
    for (const auto& [connection, paths] : of_) all.push_back(connection);
    return all;
}

std::vector<std::string_view> Watches::paths_of(ConnectionId connection) const {
    std::vector<std::string_view> paths;
    const auto of = of_.find(connection);
    if (of == of_.end()) return paths;
    for (const Entry* entry : of->second) paths.push_back(entry->first);
    return paths;
}

void Watches::each(
    const std::function<void(std::string_view, const std::vector<ConnectionId>&)>& of) const {
    for (const auto& [path, watchers] : at_) {
        std::vector<ConnectionId> connections;
        for (const Watcher& watcher : watchers) connections.push_back(watcher.connection);
        of(path, connections);
    }
}

}  // namespace quorate::zookeeper
