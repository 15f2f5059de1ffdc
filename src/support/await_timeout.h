// Distinguishes a timeout of Group::await() from a request's own unknown_outcome. They share a
// code, but only after a timeout is the request still outstanding.
#pragma once

#include <string_view>

#include "quorate/result.h"

namespace quorate::support {

/// The start of a timeout's message. No request's outcome begins with it.
inline constexpr std::string_view await_timeout_message =
    "timed out waiting for the request: its outcome will be delivered later as an event";

/// Returns true if `error`, a result of Group::await(), is a timeout and not the request's outcome.
inline bool is_await_timeout(const Error& error) {
    return error.code == ErrorCode::unknown_outcome &&
           error.message.starts_with(await_timeout_message);
}

}  // namespace quorate::support
