#include "quorate/result.h"

#include "base/misuse.h"

namespace quorate {

std::string_view to_string(ErrorCode code) {
    switch (code) {
        case ErrorCode::no_leader:
            return "no_leader";
        case ErrorCode::no_quorum:
            return "no_quorum";
        case ErrorCode::unknown_outcome:
            return "unknown_outcome";
        case ErrorCode::not_coordinated:
            return "not_coordinated";
        case ErrorCode::not_leader:
            return "not_leader";
        case ErrorCode::unknown_member:
            return "unknown_member";
        case ErrorCode::unknown_poll:
            return "unknown_poll";
        case ErrorCode::already_voted:
            return "already_voted";
        case ErrorCode::too_late:
            return "too_late";
        case ErrorCode::too_large:
            return "too_large";
        case ErrorCode::would_block:
            return "would_block";
        case ErrorCode::clock_unsynchronised:
            return "clock_unsynchronised";
        case ErrorCode::bad_argument:
            return "bad_argument";
        case ErrorCode::refused:
            return "refused";
        case ErrorCode::cannot_bind:
            return "cannot_bind";
        case ErrorCode::left:
            return "left";
        case ErrorCode::lost:
            return "lost";
        case ErrorCode::internal:
            return "internal";
        case ErrorCode::no_answer:
            return "no_answer";
        case ErrorCode::not_permitted:
            return "not_permitted";
        case ErrorCode::timeout:
            return "timeout";
        case ErrorCode::no_node:
            return "no_node";
        case ErrorCode::node_exists:
            return "node_exists";
        case ErrorCode::not_empty:
            return "not_empty";
        case ErrorCode::bad_version:
            return "bad_version";
        case ErrorCode::no_access:
            return "no_access";
        case ErrorCode::session_lost:
            return "session_lost";
        case ErrorCode::ephemeral_parent:
            return "ephemeral_parent";
        case ErrorCode::rolled_back:
            return "rolled_back";
        case ErrorCode::unusable_data:
            return "unusable_data";
        case ErrorCode::machine_failed:
            return "machine_failed";
        case ErrorCode::diverged:
            return "diverged";
        case ErrorCode::reply_lost:
            return "reply_lost";
    }
    return "internal";
}

namespace detail {

void bad_result_access(const Error* error) {
    const std::string where = "quorate::Result";
    if (error == nullptr) {
        base::misused(where, "error() was called on a successful Result");
    }
    base::misused(where, "the program accessed the value of a failed Result: " +
                             std::string(to_string(error->code)) + ": " + error->message);
}

}  // namespace detail

}  // namespace quorate
