// Checks what a member on a network must state: its trust and its group's size. Neither has a safe
// default beyond the loopback (docs/decisions/security.md). Any thread may call
// these functions. They read the environment, and may block to resolve `listen` or to read the data
// directory.
#pragma once

#include <cstdint>

#include "group/thread/platform.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::group {

/// Returns whether `security` or the environment trusts the network, or bad_argument if the
/// environment variable has an invalid value.
Result<bool> trusts_network(const Security& security);

/// Returns whether QUORATE_TRUST_SERVICES is 1, or bad_argument if it has an invalid value.
Result<bool> trusts_services();

/// Returns bad_argument if `member` would listen beyond the loopback without keys and without
/// trusting the network.
Result<> check_trust(const MemberOptions& member, const Platform& platform);

struct SettledSize {
    std::uint32_t size = 0;
    /// True if the size is not stated for this group. Unless the group is leaderless, the member
    /// must then found nothing, and adopt its group's size.
    bool is_guess = false;
};
/// Returns the size to start with, as GroupSpec::size describes, or bad_argument if there is none.
Result<SettledSize> settle_size(const GroupSpec& spec, const MemberOptions& member,
                                const Platform& platform);

}  // namespace quorate::group
