// Defines the voter limits that keep a group compatible with members below protocol level 6
// (docs/decisions/039-every-member-votes.md).
#pragma once

#include "quorate/spec.h"

namespace quorate::base {

/// The largest value allowed for GroupSpec::max_voters, apart from the default (no limit). Members
/// below protocol level 6 cannot decode a configuration with more voters than this.
inline constexpr std::uint32_t max_explicit_voters = 15;

/// Returns the max_voters that members exchange and store. The default (no limit) is encoded as 7,
/// which was the default below level 6. A default GroupSpec thus still matches the one that older
/// members send or have stored on disk.
constexpr std::uint32_t exchanged_max_voters(const GroupSpec& spec) {
    return spec.max_voters == GroupSpec::max_size ? 7 : spec.max_voters;
}

}  // namespace quorate::base
