// Opcodes, error codes and other constants of the ZooKeeper client protocol.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "quorate/result.h"
#include "registry/node.h"

namespace quorate::zookeeper {

/// Identifies a client connection within one server.
using ConnectionId = std::uint64_t;

enum class Operation : std::int32_t {
    close_session = -11,
    failed = -1,  ///< In the response to a multi, marks an error result or the end of the results.
    create = 1,
    remove = 2,
    exists = 3,
    get_data = 4,
    set_data = 5,
    get_access = 6,
    set_access = 7,
    get_children = 8,
    sync = 9,
    ping = 11,
    get_children_and_stat = 12,
    check = 13,
    several = 14,  ///< A multi: several writes that are applied atomically.
    create_and_stat = 15,
    reconfigure = 16,
    check_watches = 17,
    remove_watches = 18,
    create_container = 19,
    create_expiring = 21,
    several_reads = 22,
    authenticate = 100,
    set_watches = 101,
    sasl_step = 102,
    get_ephemerals = 103,
    count_all_below = 104,
    set_watches_of_all_kinds = 105,
    add_watch = 106,
    who_am_i = 107,
    set_stat = 1001,  ///< A Quorate extension; see registry::SetStat.
};

/// The error code in a reply header.
enum class Code : std::int32_t {
    ok = 0,
    /// In a multi, this operation was not attempted because an earlier operation failed.
    inconsistent = -2,
    unreadable = -5,
    unknown_operation = -6,
    bad_arguments = -8,
    new_config_no_quorum = -13,
    reconfig_under_way = -14,
    no_node = -101,
    no_access = -102,
    bad_version = -103,
    ephemeral_parent = -108,
    node_exists = -110,
    not_empty = -111,
    session_over = -112,
    unusable_access_list = -114,
    not_authenticated = -115,
    session_moved = -118,
    only_read = -119,  ///< A client in read-only mode sent a write or a sync.
    no_watch = -121,
    login_needed = -124,
    throttled = -127,
};

/// Reserved xids, which take the place of a request's sequence number.
inline constexpr std::int32_t event_xid = -1;
inline constexpr std::int32_t ping_xid = -2;
inline constexpr std::int32_t authentication_xid = -4;

enum class Event : std::int32_t {
    created = 1,
    removed = 2,
    data_changed = 3,
    children_changed = 4
};
inline constexpr std::int32_t connected_state = 3;
/// In a watch event, takes the place of the change's zxid if that is unknown. It is -1 on the wire.
inline constexpr std::uint64_t unknown_zxid = ~std::uint64_t{0};

inline constexpr std::size_t longest_frame = 0xfffff;
inline constexpr std::int32_t password_bytes = 16;

struct CreateMode {
    registry::Lifetime lifetime;
    bool numbered;
    bool operator==(const CreateMode&) const = default;
};
/// Indexed by the mode's wire value.
inline constexpr std::array<CreateMode, 7> create_modes = {{
    {registry::Lifetime::persistent, false},
    {registry::Lifetime::ephemeral, false},
    {registry::Lifetime::persistent, true},
    {registry::Lifetime::ephemeral, true},
    {registry::Lifetime::container, false},
    {registry::Lifetime::expiring, false},
    {registry::Lifetime::expiring, true},
}};

/// The errors that mean the same in the registry and in ZooKeeper.
inline constexpr std::pair<ErrorCode, Code> same_errors[] = {
    {ErrorCode::no_node, Code::no_node},     {ErrorCode::node_exists, Code::node_exists},
    {ErrorCode::not_empty, Code::not_empty}, {ErrorCode::bad_version, Code::bad_version},
    {ErrorCode::no_access, Code::no_access}, {ErrorCode::ephemeral_parent, Code::ephemeral_parent}};

/// Returns the ZooKeeper error code for a registry error, or bad_arguments if none corresponds.
inline Code code_of(ErrorCode error) {
    for (const auto& [same, code] : same_errors) {
        if (same == error) return code;
    }
    if (error == ErrorCode::session_lost) return Code::session_over;
    // `refused` means that the group's protocol level lacks the operation.
    return error == ErrorCode::refused ? Code::unknown_operation : Code::bad_arguments;
}

}  // namespace quorate::zookeeper
