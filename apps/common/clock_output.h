// Describes a member's clock offset for `quorate status` and `quorate page`.
#pragma once

#include <iomanip>
#include <sstream>
#include <string>

#include "quorate/group.h"

namespace quorate::apps {

/// Returns a text such as "+0.25 ± 0.10 ms". `status.clock_offset` must be set.
inline std::string readable_clock_offset(const GroupStatus& status) {
    using Milliseconds = std::chrono::duration<double, std::milli>;
    std::ostringstream text;
    text << std::fixed << std::setprecision(2) << std::showpos
         << Milliseconds(*status.clock_offset).count() << std::noshowpos << " ± "
         << Milliseconds(status.clock_offset_error).count() << " ms";
    return text.str();
}

}  // namespace quorate::apps
