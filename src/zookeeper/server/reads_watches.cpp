// The part of Reads that adds, checks, removes and restores watches.
#include "zookeeper/server/reads.h"

namespace quorate::zookeeper {

namespace {

/// The mask of Watches::Kind for each value of the protocol's WatcherType, which starts at 1.
constexpr std::array<std::uint8_t, 5> kinds_of_watch = {
    Watches::children, Watches::data, Watches::all_kinds, Watches::persistent, Watches::recursive};

}  // namespace

Code Reads::add_watch(RecordReader& reader, RecordWriter& writer) const {
    const std::string_view path = reader.string();
    const std::int32_t mode = reader.number();
    if (reader.broken() || (mode != 0 && mode != 1)) return Code::unreadable;
    watches.add(path, connection, mode == 1 ? Watches::recursive : Watches::persistent);
    writer.number(static_cast<std::int32_t>(Code::ok));
    return Code::ok;
}

Code Reads::check_or_remove_watch(bool remove, RecordReader& reader) const {
    const std::string_view path = reader.string();
    const std::int32_t type = reader.number();
    if (reader.broken() || type < 1 || type > std::ssize(kinds_of_watch)) return Code::unreadable;
    const std::uint8_t kinds = kinds_of_watch[static_cast<std::size_t>(type) - 1];
    const bool was_there =
        remove ? watches.remove(path, connection, kinds) : watches.has(path, connection, kinds);
    return was_there ? Code::ok : Code::no_watch;
}

/// Restores a client's watches after it reconnects. A one-shot watch fires immediately if its znode
/// has changed since the last zxid that the client saw. As with any event, the client is notified
/// only if it may read the znode.
Code Reads::set_watches(Operation operation, RecordReader& reader) const {
    const auto since = static_cast<std::uint64_t>(reader.long_number());
    const auto fire = [&](Event event, std::string_view path, const registry::Node& node) {
        if (rights.may(registry::may_read, node.access)) notify(connection, event, path);
    };
    const auto each = [&](auto&& set) {
        for (std::size_t left = reader.count(4); left > 0 && !reader.broken(); --left) {
            const std::string_view path = reader.string();
            if (!reader.broken()) set(path, seen.find(tree, path));
        }
    };
    each([&](std::string_view path, const registry::Node* node) {
        if (node == nullptr) return notify(connection, Event::removed, path);
        if (node->changed_at > since) return fire(Event::data_changed, path, *node);
        watches.add(path, connection, Watches::data);
    });
    each([&](std::string_view path, const registry::Node* node) {
        if (node != nullptr) return fire(Event::created, path, *node);
        watches.add(path, connection, Watches::data);
    });
    each([&](std::string_view path, const registry::Node* node) {
        if (node == nullptr) return notify(connection, Event::removed, path);
        if (node->children_at > since) return fire(Event::children_changed, path, *node);
        watches.add(path, connection, Watches::children);
    });
    if (operation == Operation::set_watches_of_all_kinds) {
        each([&](std::string_view path, const registry::Node*) {
            watches.add(path, connection, Watches::persistent);
        });
        each([&](std::string_view path, const registry::Node*) {
            watches.add(path, connection, Watches::recursive);
        });
    }
    return reader.broken() ? Code::unreadable : Code::ok;
}

}  // namespace quorate::zookeeper
