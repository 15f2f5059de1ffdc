// Defines the limit and the encoding of GroupSpec::max_voters
// (docs/decisions/membership.md).
#pragma once

#include "quorate/spec.h"

namespace quorate::base {

/// The largest value allowed for GroupSpec::max_voters, apart from the default (no limit).
inline constexpr std::uint32_t max_explicit_voters = 15;

/// Returns the value of max_voters to send to peers and to store on disk. The default (no limit) is
/// written as 7, which stored specs hold and other members expect.
constexpr std::uint32_t exchanged_max_voters(const GroupSpec& spec) {
    return spec.max_voters == GroupSpec::max_size ? 7 : spec.max_voters;
}

}  // namespace quorate::base
