// The table of watches. Each watch belongs to a connection and is indexed by its path.
//
//   watches.add("/config", connection, Watches::data);
//   watches.trigger(change, callback);  // callback(connection, Event::data_changed, "/config")
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "registry/recorded.h"
#include "zookeeper/server/protocol.h"

namespace quorate::zookeeper {

class Watches {
public:
    /// Watch types, as bit flags. `data` and `children` are one-shot watches. A connection can have
    /// all four on one path, and each is added, fired and removed independently.
    enum Kind : std::uint8_t {
        data = 1,        ///< Fires when the znode is created or deleted, or its data is set.
        children = 2,    ///< Fires when the znode is deleted, or a child is created or deleted.
        persistent = 4,  ///< Fires on the same changes as `data` and `children`.
        recursive = 8,   ///< Fires on the same changes as `data`, to the znode or any descendant.
    };
    static constexpr std::uint8_t all_kinds = data | children | persistent | recursive;
    using Notify = std::function<void(ConnectionId connection, Event event, std::string_view path)>;

    void add(std::string_view path, ConnectionId connection, Kind kind);
    /// has() and remove() return true if the connection had a watch of one of `kinds` on `path`.
    bool has(std::string_view path, ConnectionId connection, std::uint8_t kinds) const;
    bool remove(std::string_view path, ConnectionId connection, std::uint8_t kinds);
    /// Removes all watches of a closed connection.
    void forget(ConnectionId connection);

    /// Fires the watches that match `change`. Calls `notify` at most once per connection and path.
    void trigger(const registry::Recorded& change, const Notify& notify);

    std::size_t paths() const { return at_.size(); }
    std::size_t connections() const { return of_.size(); }
    std::size_t size() const { return size_; }
    std::vector<ConnectionId> watching() const;
    std::vector<std::string_view> paths_of(ConnectionId connection) const;
    /// Calls `of` with each watched path and the connections that watch it.
    void each(
        const std::function<void(std::string_view, const std::vector<ConnectionId>&)>& of) const;

private:
    struct Watcher {
        ConnectionId connection;
        std::uint8_t kinds;
    };
    struct Hash {
        using is_transparent = void;
        std::size_t operator()(std::string_view text) const {
            return std::hash<std::string_view>()(text);
        }
    };
    using ByPath = std::unordered_map<std::string, std::vector<Watcher>, Hash, std::equal_to<>>;
    using Entry = ByPath::value_type;

    /// Fires the watches of `kinds` on `path` with an event for the path `about`, and removes the
    /// one-shot watches among them.
    void fire(std::string_view path, std::uint8_t kinds, Event event, std::string_view about,
              const Notify& notify);
    void fire_on_ancestors(std::string_view path, Event event, const Notify& notify);
    Watcher* find(std::string_view path, ConnectionId connection);
    void drop(ByPath::iterator entry, std::size_t index);
    void let_go(const Entry* entry, ConnectionId connection);

    ByPath at_;
    std::unordered_map<ConnectionId, std::unordered_set<const Entry*>> of_;
    std::size_t size_ = 0;       ///< The number of (path, connection) pairs.
    std::size_t recursive_ = 0;  ///< The number of pairs with a recursive watch.
    /// The connections already notified of the current event. Used only while recursive watches
    /// exist.
    std::unordered_set<ConnectionId> notified_;
};

}  // namespace quorate::zookeeper
