#include "zookeeper/server/changes.h"

#include <algorithm>
#include <utility>

#include "registry/limits.h"
#include "registry/path.h"

namespace quorate::zookeeper {

namespace {

constexpr std::int64_t longest_life_ms = 0xff'ffff'ffff;

struct PartRead {
    Code refused = Code::ok;
    registry::Part part;
};

bool is_setting(Operation operation) {
    return operation == Operation::set_data || operation == Operation::set_access ||
           operation == Operation::set_stat;
}

/// Reads the expected version of a conditional operation. Versions of 2^31 and above appear to
/// clients as negative numbers, so every value except -1 (any version) is treated as unsigned.
std::int64_t read_version(RecordReader& reader) {
    const std::int32_t version = reader.number();
    return version == -1 ? registry::any_version
                         : std::int64_t{static_cast<std::uint32_t>(version)};
}

/// Reads an ACL. Returns nullopt if it is invalid or exceeds the registry's limits.
std::optional<std::vector<registry::Access>> read_access(RecordReader& reader,
                                                         const ClientRights& rights) {
    // Skip over and reject an ACL with too many entries. Removing its duplicates would take
    // quadratic time and stall the server.
    constexpr std::int32_t most_with_repeats = 1024;
    if (RecordReader(reader).number() > most_with_repeats) {
        for (std::int32_t left = reader.number(); left > 0 && !reader.broken(); --left) {
            reader.number();  // permissions
            reader.buffer();  // scheme
            reader.buffer();  // id
        }
        return std::nullopt;
    }
    auto list = rights.read_list(reader);
    if (!list || list->size() > registry::max_access_entries) return std::nullopt;
    const bool are_short = std::ranges::all_of(*list, [](const registry::Access& entry) {
        return entry.identity.size() <= registry::max_identity_bytes;
    });
    return are_short ? std::move(list) : std::nullopt;
}

PartRead read_create(Operation operation, RecordReader& reader, const ClientRights& rights,
                     const VisibleTree& seen) {
    registry::Create create;
    create.path = reader.string();
    const auto data = reader.buffer_if_any();
    create.data = Payload(std::string(data.value_or("")));
    create.lacks_data = !data;
    auto access = read_access(reader, rights);
    const std::int32_t mode = reader.number();
    const std::int64_t life_ms =
        operation == Operation::create_expiring ? reader.long_number() : std::int64_t{-1};
    if (reader.broken()) return {Code::unreadable, {}};
    if (mode < 0 || mode >= std::ssize(create_modes)) return {Code::bad_arguments, {}};
    create.lifetime = create_modes[static_cast<std::size_t>(mode)].lifetime;
    create.numbered = create_modes[static_cast<std::size_t>(mode)].numbered;
    const bool expires = create.lifetime == registry::Lifetime::expiring;
    const bool life_fits = expires ? life_ms > 0 && life_ms <= longest_life_ms : life_ms < 0;
    if (!life_fits) return {Code::bad_arguments, {}};
    if (expires) create.expires_after_ms = static_cast<std::uint64_t>(life_ms);
    if (registry::find_excess_in_path(create.path)) return {Code::bad_arguments, {}};
    if (!access) return {Code::unusable_access_list, {}};
    if (!create.numbered && seen.is_builtin(create.path)) return {Code::node_exists, {}};
    if (registry::parent_of(create.path) == VisibleTree::config_path) return {Code::no_access, {}};
    create.access = std::move(*access);
    create.make_parents = VisibleTree::is_below_builtin(create.path) &&
                          seen.is_builtin(registry::parent_of(create.path));
    return {Code::ok, std::move(create)};
}

PartRead read_part(Operation operation, RecordReader& reader, const ClientRights& rights,
                   const VisibleTree& seen) {
    PartRead read;
    switch (operation) {
        case Operation::create:
        case Operation::create_and_stat:
        case Operation::create_container:
        case Operation::create_expiring:
            return read_create(operation, reader, rights, seen);
        case Operation::remove: {
            std::string path(reader.string());
            if (seen.is_builtin(path)) read.refused = Code::bad_arguments;
            read.part = registry::Remove{std::move(path), read_version(reader)};
            break;
        }
        case Operation::set_data: {
            std::string path(reader.string());
            const auto data = reader.buffer_if_any();
            read.part = registry::Set{std::move(path), Payload(std::string(data.value_or(""))),
                                      read_version(reader), !data};
            break;
        }
        case Operation::set_access: {
            std::string path(reader.string());
            auto access = read_access(reader, rights);
            if (!access)
                return {reader.broken() ? Code::unreadable : Code::unusable_access_list, {}};
            read.part =
                registry::SetAccess{std::move(path), std::move(*access), read_version(reader)};
            break;
        }
        case Operation::check: {
            std::string path(reader.string());
            std::int64_t version = read_version(reader);
            if (seen.is_fixed(path)) {
                // The registry may not store this built-in znode, so check the version here, taking
                // it to be 0. Then submit a check that always succeeds in its place.
                if (version > 0) read.refused = Code::bad_version;
                path = "/";
                version = registry::any_version;
            }
            read.part = registry::Check{std::move(path), version};
            break;
        }
        case Operation::set_stat:
            read.part = registry::SetStat{std::string(reader.string()),
                                          reader.long_number(),
                                          static_cast<std::uint32_t>(reader.number()),
                                          static_cast<std::uint32_t>(reader.number()),
                                          reader.long_number(),
                                          reader.long_number()};
            break;
        default:
            return {Code::unreadable, {}};
    }
    if (reader.broken()) return {Code::unreadable, {}};
    // No znode can exist at a path that exceeds the size limits.
    if (registry::find_excess_in_path(path_of(read.part))) return {Code::no_node, {}};
    if (is_setting(operation) && seen.is_fixed(path_of(read.part))) read.refused = Code::no_access;
    return read;
}

Changes read_several(RecordReader& reader, const ClientRights& rights, const VisibleTree& seen) {
    Changes changes;
    changes.operation = Operation::several;
    while (changes.refused == Code::ok) {
        const auto operation = static_cast<Operation>(reader.number());
        const bool is_last = reader.flag();
        reader.number();  // the error field, which is unused in requests
        if (is_last && !reader.broken()) break;
        // setACL is not allowed in a multi.
        const bool may_stand_here = operation != Operation::set_access && !reader.broken();
        PartRead read = may_stand_here ? read_part(operation, reader, rights, seen)
                                       : PartRead{Code::unreadable, {}};
        if (read.refused == Code::unreadable) {
            // The request is malformed, so reject it as a whole.
            changes.parts.clear();
            changes.operations.clear();
            changes.refused = read.refused;
            break;
        }
        changes.operations.push_back(operation);
        if (changes.parts.size() == registry::max_parts) {
            changes.parts.clear();
            changes.refused = Code::bad_arguments;
            break;
        }
        changes.refused = read.refused;
        changes.parts.push_back(read.refused == Code::ok ? std::move(read.part)
                                                         : registry::impossible_part());
    }
    // If an operation was rejected, collect the opcodes of those that follow it, because the
    // response needs a result for every operation.
    while (changes.refused != Code::ok && !changes.operations.empty()) {
        const auto operation = static_cast<Operation>(reader.number());
        const bool is_last = reader.flag();
        reader.number();
        if (is_last || reader.broken()) break;
        read_part(operation, reader, rights, seen);
        changes.operations.push_back(operation);
    }
    return changes;
}

bool has_stat(Operation operation) {
    return operation == Operation::create_and_stat || operation == Operation::create_container ||
           operation == Operation::create_expiring;
}

/// Writes the result of a successful operation. `more_children` is the number of built-in children
/// to add to the Stat.
void write_done(Operation operation, const registry::PartDone& done, std::size_t more_children,
                RecordWriter& writer) {
    if (operation == Operation::create || has_stat(operation)) writer.bytes(done.path);
    if (has_stat(operation) || is_setting(operation)) {
        write_stat(done.stat, more_children, writer);
    }
}

/// Returns the opcode that represents `operation` in a multi response. Clients expect create2
/// there for every create variant that returns a Stat.
Operation opcode_in_multi(Operation operation) {
    return has_stat(operation) ? Operation::create_and_stat : operation;
}

}  // namespace

void write_head(Operation operation, bool is_last, Code code, RecordWriter& writer) {
    writer.number(static_cast<std::int32_t>(operation));
    writer.flag(is_last);
    writer.number(static_cast<std::int32_t>(code));
}

bool is_change(Operation operation) {
    switch (operation) {
        case Operation::create:
        case Operation::remove:
        case Operation::set_data:
        case Operation::set_access:
        case Operation::set_stat:
        case Operation::several:
        case Operation::reconfigure:
        case Operation::create_and_stat:
        case Operation::create_container:
        case Operation::create_expiring:
            return true;
        default:
            return false;
    }
}

Changes read_changes(Operation operation, RecordReader& reader, const ClientRights& rights,
                     const VisibleTree& seen) {
    if (operation == Operation::several) return read_several(reader, rights, seen);
    PartRead read = read_part(operation, reader, rights, seen);
    Changes changes{operation, {operation}, {}, read.refused};
    if (read.refused == Code::ok) changes.parts.push_back(std::move(read.part));
    return changes;
}

Code write_outcome(const Changes& changes, const registry::Outcome& outcome,
                   const registry::Tree& tree, const VisibleTree& seen, RecordWriter& writer) {
    const auto more_children = [&](std::size_t part) -> std::size_t {
        const std::string_view path = path_of(changes.parts[part]);
        const registry::Node* node = seen.is_builtin(path) ? tree.find(path) : nullptr;
        return node != nullptr ? seen.builtin_children(*node, path) : 0;
    };
    const bool is_refused = changes.refused != Code::ok;
    if (is_refused && (!changes.is_several() || changes.operations.empty())) return changes.refused;
    // Clients expect an error code for each operation of a multi, even if the multi has too many
    // operations to be attempted.
    const bool are_too_many = is_refused && changes.parts.empty();
    const std::size_t failed_at = are_too_many ? registry::max_parts : outcome.failed;
    Code failed = outcome.error ? code_of(outcome.error->code) : Code::ok;
    if (are_too_many || (is_refused && failed_at + 1 == changes.parts.size())) {
        failed = changes.refused;
    }
    if (!changes.is_several()) {
        if (failed == Code::ok) {
            write_done(changes.operation, outcome.parts.front(), more_children(0), writer);
        }
        return failed;
    }
    for (std::size_t i = 0; i < changes.operations.size(); ++i) {
        if (failed == Code::ok) {
            const Operation operation = opcode_in_multi(changes.operations[i]);
            write_head(operation, false, Code::ok, writer);
            write_done(operation, outcome.parts[i], more_children(i), writer);
            continue;
        }
        const Code code = i < failed_at ? Code::ok : i == failed_at ? failed : Code::inconsistent;
        write_head(Operation::failed, false, code, writer);
        writer.number(static_cast<std::int32_t>(code));
    }
    write_head(Operation::failed, true, static_cast<Code>(-1), writer);
    return Code::ok;
}

}  // namespace quorate::zookeeper
