// The part of Reads that adds, checks, removes and restores watches.
#include "zookeeper/server/reads.h"

namespace quorate::zookeeper {

namespace {

/// Converts the protocol's WatcherType to a mask of Watches::Kind. Returns 0 for an unknown type.
std::uint8_t kinds_of_watch(std::int32_t type) {
    switch (type) {
        case 1:
            return Watches::children;
        case 2:
            return Watches::data;
        case 3:
            return Watches::all_kinds;
        case 4:
            return Watches::persistent;
        case 5:
            return Watches::recursive;
        default:
            return 0;
    }
}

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
    const std::uint8_t kinds = kinds_of_watch(reader.number());
    if (reader.broken() || kinds == 0) return Code::unreadable;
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
