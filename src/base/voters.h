// Defines the voter limits that keep a group compatible with members below protocol level 6
// (docs/decisions/039-every-member-votes.md).
#pragma once

#include "quorate/spec.h"

namespace quorate::base {

/// The largest value allowed for GroupSpec::max_voters, apart from the default (no limit). Members
/// below protocol level 6 cannot decode a configuration with more voters than this.
inline constexpr std::uint32_t max_explicit_voters = 15;

/// Returns the value of max_voters to send to peers and to store on disk. The default (no limit) is
/// written as 7, because 7 is the default of older members (below protocol level 6). Old and new
/// members that both use the default therefore have equal GroupSpecs.
constexpr std::uint32_t exchanged_max_voters(const GroupSpec& spec) {
    return spec.max_voters == GroupSpec::max_size ? 7 : spec.max_voters;
}

}  // namespace quorate::base
