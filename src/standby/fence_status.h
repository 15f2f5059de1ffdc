// The state of a member's fence, which `quorate run` publishes as a member property. It never
// includes the command, which may hold a password.
#pragma once

#include <cstdint>
#include <string>

#include "quorate/events.h"

namespace quorate::standby {

struct FenceStatus {
    std::uint64_t attempts = 0;
    std::uint64_t failures = 0;
    /// Why the latest attempt has failed, or why the next one would; or empty. At most 150 bytes.
    std::string problem = {};
    bool operator==(const FenceStatus&) const = default;
};

/// Returns the value for support::fence_property.
std::string encode(const FenceStatus& fence);
/// Returns the status that `member` last published, or the defaults if there is none.
FenceStatus published_fence(const MemberInfo& member);
/// Returns text such as "2 attempts, 1 failure (the --fence command failed with exit status 1)", or
/// an empty string if there is nothing to report.
std::string describe(const FenceStatus& fence);

}  // namespace quorate::standby
