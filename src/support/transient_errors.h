// Defines which errors the library's own retry loops wait out.
#pragma once

#include "quorate/result.h"

namespace quorate::support {

/// Returns true if a request that failed with `code` may succeed when it is repeated unchanged.
constexpr bool is_transient(ErrorCode code) {
    return code == ErrorCode::no_leader || code == ErrorCode::no_quorum ||
           code == ErrorCode::would_block || code == ErrorCode::unknown_outcome;
}

}  // namespace quorate::support
