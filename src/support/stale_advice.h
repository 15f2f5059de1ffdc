// The advice that ends the error message of a failed linearizable read. A command that has no
// --stale removes it.
#pragma once

#include <string_view>

namespace quorate::support {

inline constexpr std::string_view stale_advice =
    ". To accept a copy that may be outdated, use InspectorOptions::stale";

}  // namespace quorate::support
