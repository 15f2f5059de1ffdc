#include "zookeeper/server/reads.h"

#include <algorithm>

#include "zookeeper/server/changes.h"

namespace quorate::zookeeper {

Code Reads::answer(Operation operation, RecordReader& reader, RecordWriter& writer) const {
    switch (operation) {
        case Operation::exists:
            return exists(reader, writer);
        case Operation::get_data:
            return get_data(reader, writer);
        case Operation::get_access:
            return get_access(reader, writer);
        case Operation::get_children:
        case Operation::get_children_and_stat:
            return get_children(operation == Operation::get_children_and_stat, reader, writer);
        case Operation::count_all_below:
            return count_all_below(reader, writer);
        case Operation::several_reads:
            return read_several(reader, writer);
        case Operation::who_am_i:
            return who_am_i(writer);
        case Operation::add_watch:
            return add_watch(reader, writer);
        case Operation::check_watches:
        case Operation::remove_watches:
            return check_or_remove_watch(operation == Operation::remove_watches, reader);
        default:
            return Code::unknown_operation;
    }
}

Reads::Found Reads::find(RecordReader& reader, std::uint8_t needed) const {
    Found found;
    found.path = reader.string();
    if (reader.broken()) {
        found.code = Code::unreadable;
        return found;
    }
    found.node = seen.find(tree, found.path);
    if (found.node == nullptr) {
        found.code = Code::no_node;
    } else if (!rights.may(needed, found.node->access)) {
        found.code = Code::no_access;
    }
    return found;
}

void Reads::write_stat_of(const Found& found, RecordWriter& writer) const {
    write_stat(registry::stat_of(*found.node), seen.builtin_children(*found.node, found.path),
               writer);
}

/// Handles `exists`. If the client requests a watch, sets it even on a missing znode, so that the
/// client is notified when the znode is created.
Code Reads::exists(RecordReader& reader, RecordWriter& writer) const {
    const Found found = find(reader, registry::may_read);
    const bool watch = reader.flag();
    if (reader.broken()) return Code::unreadable;
    if (found.path.find('\0') != std::string_view::npos) return Code::bad_arguments;
    if (found.code == Code::no_access) return found.code;
    if (watch) watches.add(found.path, connection, Watches::data);
    if (found.code == Code::ok) write_stat_of(found, writer);
    return found.code;
}

Code Reads::get_data(RecordReader& reader, RecordWriter& writer) const {
    const Found found = find(reader, registry::may_read);
    const bool watch = reader.flag();
    if (reader.broken()) return Code::unreadable;
    if (found.code != Code::ok) return found.code;
    if (watch) watches.add(found.path, connection, Watches::data);
    found.node->lacks_data ? writer.no_bytes() : writer.bytes(view(found.node->data));
    write_stat_of(found, writer);
    return Code::ok;
}

/// Handles getACL. Password digests are masked unless the client has the ADMIN permission.
Code Reads::get_access(RecordReader& reader, RecordWriter& writer) const {
    const Found found = find(reader, registry::may_read | registry::may_administer);
    if (found.code != Code::ok) return found.code;
    const bool shows_digests = rights.may(registry::may_administer, found.node->access);
    const std::vector<registry::Access> anyone = {{"world:anyone", registry::may_do_all}};
    const auto& list = found.node->access ? found.node->access->entries : anyone;
    const auto is_shown = [&](const registry::Access& access) {
        return !rights.is_redundant_alias(access, list);
    };
    writer.number(static_cast<std::int32_t>(std::ranges::count_if(list, is_shown)));
    for (const registry::Access& access : list) {
        if (!is_shown(access)) continue;
        const std::string_view identity = access.identity;
        const std::string_view scheme = identity.substr(0, identity.find(':'));
        const std::string_view id = identity.substr(scheme.size() + 1);
        writer.number(access.rights);
        writer.bytes(scheme);
        if (scheme == "digest" && !shows_digests) {
            writer.bytes(std::string(id.substr(0, id.find(':'))) + ":x");
        } else {
            writer.bytes(id);
        }
    }
    write_stat_of(found, writer);
    return Code::ok;
}

Code Reads::get_children(bool with_stat, RecordReader& reader, RecordWriter& writer) const {
    const Found found = find(reader, registry::may_read);
    const bool watch = reader.flag();
    if (reader.broken()) return Code::unreadable;
    if (found.code != Code::ok) return found.code;
    if (watch) watches.add(found.path, connection, Watches::children);
    const std::size_t count =
        found.node->children.size() + seen.builtin_children(*found.node, found.path);
    writer.number(static_cast<std::int32_t>(count));
    seen.each_child(*found.node, found.path, [&](std::string_view name) { writer.bytes(name); });
    if (with_stat) write_stat_of(found, writer);
    return Code::ok;
}

Code Reads::count_all_below(RecordReader& reader, RecordWriter& writer) const {
    const Found found = find(reader, registry::may_read);
    if (found.code != Code::ok) return found.code;
    writer.number(static_cast<std::int32_t>(seen.count_below(*found.node, found.path)));
    return Code::ok;
}

Code Reads::who_am_i(RecordWriter& writer) const {
    writer.number(static_cast<std::int32_t>(rights.identities().size()));
    for (const std::string_view identity : rights.identities()) {
        const std::string_view scheme = identity.substr(0, identity.find(':'));
        std::string_view id = identity.substr(scheme.size() + 1);
        if (scheme == "digest") id = id.substr(0, id.find(':'));
        writer.bytes(scheme);
        writer.bytes(id);
    }
    return Code::ok;
}

Code Reads::read_several(RecordReader& reader, RecordWriter& writer) const {
    // Without a limit, a small request that repeats one large znode could exhaust the memory.
    constexpr std::size_t max_result_bytes = std::size_t{64} << 20;
    std::size_t result_bytes = 0;
    while (true) {
        const auto operation = static_cast<Operation>(reader.number());
        const bool is_last = reader.flag();
        reader.number();
        if (is_last && !reader.broken()) break;
        if (operation != Operation::get_data && operation != Operation::get_children) {
            return Code::unreadable;
        }
        std::string answer;
        RecordWriter part(answer);
        const Code code = this->answer(operation, reader, part);
        if (code == Code::unreadable) return code;
        result_bytes += answer.size();
        if (result_bytes > max_result_bytes) return Code::bad_arguments;
        write_head(code == Code::ok ? operation : Operation::failed, false, code, writer);
        if (code == Code::ok) {
            writer.append(answer);
        } else {
            writer.number(static_cast<std::int32_t>(code));
        }
    }
    write_head(Operation::failed, true, static_cast<Code>(-1), writer);
    return Code::ok;
}

}  // namespace quorate::zookeeper
