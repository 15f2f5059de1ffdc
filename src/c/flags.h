// Decodes the flags that replicas and mirrors share.
#pragma once

#include "c/boundary.h"

namespace quorate::c {

inline constexpr uint32_t lease_flags = QUORATE_REQUIRED_FOR_LEASE | QUORATE_NOT_REQUIRED_FOR_LEASE;

/// Returns the option required_for_lease. Throws if `flags` contradict each other, or include one
/// that is not in `allowed`.
inline bool is_required_for_lease(uint32_t flags, uint32_t allowed) {
    if ((flags & ~allowed) != 0) {
        reject("invalid flags " + std::to_string(flags) + ": the allowed bits are " +
               std::to_string(allowed));
    }
    if ((flags & lease_flags) == lease_flags) {
        reject("invalid flags " + std::to_string(flags) +
               ": set either QUORATE_REQUIRED_FOR_LEASE or QUORATE_NOT_REQUIRED_FOR_LEASE");
    }
    return (flags & QUORATE_NOT_REQUIRED_FOR_LEASE) == 0;
}

}  // namespace quorate::c
