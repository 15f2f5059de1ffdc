// The names of the member properties that Quorate itself sets.
#pragma once

namespace quorate::support {

/// Present on a member with MemberOptions::tie_breaker.
inline constexpr const char* tie_breaker_property = "quorate.tie_breaker";
/// The state of the member's program (standby/program_status.h).
inline constexpr const char* program_property = "quorate.program";
/// The state of the member's fence (standby/fence_status.h).
inline constexpr const char* fence_property = "quorate.fence";
/// The quoted paths of the member's budgets, while its component is silent or has timed out.
inline constexpr const char* silent_property = "quorate.silent";

}  // namespace quorate::support
