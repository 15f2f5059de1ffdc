// Who wants to be told of what: bound to connections, and found by paths.
//
//   watches.add("/config", connection, Watches::data);
//   watches.trigger(change, tell);      // tell(connection, Event::data_changed, "/config")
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
    /// Bits. The first two are over once they have told something; of the others clients ask for
    /// both halves together, and may give up one.
    enum Kind : std::uint8_t {
        data = 1,      ///< the node comes, goes, or has other data
        children = 2,  ///< it goes, or its children do or come
        persistent_data = 4,
        persistent_children = 8,
        recursive_data = 16,      ///< as `data`, also of all nodes below it
        recursive_children = 32,  ///< the node or one below it goes
        persistent = persistent_data | persistent_children,
        recursive = recursive_data | recursive_children,
        all_of_data = data | persistent_data | recursive_data,
        all_of_children = children | persistent_children | recursive_children,
    };
    using Tell = std::function<void(ConnectionId who, Event event, std::string_view path)>;

    void add(std::string_view path, ConnectionId who, Kind kind);
    /// Whether there was one of those kinds.
    bool has(std::string_view path, ConnectionId who, std::uint8_t kinds) const;
    bool remove(std::string_view path, ConnectionId who, std::uint8_t kinds);
    /// The connection is gone.
    void forget(ConnectionId who);

    /// Calls `tell` for each who wants to know of that, once a path.
    void trigger(const registry::Recorded& change, const Tell& tell);

    std::size_t paths() const { return at_.size(); }
    std::size_t connections() const { return of_.size(); }
    std::size_t size() const { return size_; }
    std::vector<ConnectionId> watching() const;
    std::vector<std::string_view> paths_of(ConnectionId who) const;
    /// By path, who watches it.
    void each(
        const std::function<void(std::string_view, const std::vector<ConnectionId>&)>& of) const;

private:
    struct Watcher {
        ConnectionId who;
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

    /// Tells those who watch `path` with one of `kinds`. What tells once is taken away.
    void tell_of(std::string_view path, std::uint8_t kinds, Event event, std::string_view about,
                 const Tell& tell);
    void tell_those_above(std::string_view path, std::uint8_t kinds, Event event, const Tell& tell);
    Watcher* find(std::string_view path, ConnectionId who);
    void drop(ByPath::iterator entry, std::size_t index);
    void let_go(const Entry* entry, ConnectionId who);

    ByPath at_;
    std::unordered_map<ConnectionId, std::unordered_set<const Entry*>> of_;
    std::size_t size_ = 0;                   ///< pairs of a path and a connection
    std::size_t recursive_ = 0;              ///< of these, the recursive ones
    std::unordered_set<ConnectionId> told_;  ///< of the change at hand, where some are recursive
};

}  // namespace quorate::zookeeper
