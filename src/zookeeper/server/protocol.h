// Opcodes, error codes and other constants of the ZooKeeper client protocol.
#pragma once

#include <cstddef>
#include <cstdint>

#include "quorate/result.h"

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

/// Returns the ZooKeeper error code for a registry error, or bad_arguments if none corresponds.
inline Code code_of(ErrorCode code) {
    switch (code) {
        case ErrorCode::no_node:
            return Code::no_node;
        case ErrorCode::node_exists:
            return Code::node_exists;
        case ErrorCode::not_empty:
            return Code::not_empty;
        case ErrorCode::bad_version:
            return Code::bad_version;
        case ErrorCode::no_access:
            return Code::no_access;
        case ErrorCode::ephemeral_parent:
            return Code::ephemeral_parent;
        case ErrorCode::session_lost:
            return Code::session_over;
        case ErrorCode::refused:  // the group's protocol level lacks the operation
            return Code::unknown_operation;
        default:
            return Code::bad_arguments;
    }
}

}  // namespace quorate::zookeeper
