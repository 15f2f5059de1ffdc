// Determines from the members' published states whether a maintenance order outlasts a restart.
#pragma once

#include <cstdint>
#include <string>

#include "quorate/events.h"

namespace quorate::apps {

struct MaintenanceOrder {
    std::string name;
    bool on = false;
    std::int64_t stamp = 0;  ///< see standby::Control::stamps
};

/// Returns true while a live member has yet to store `order` or to report a failure.
bool is_being_stored(const MaintenanceOrder& order, const GroupStatus& status);
/// Returns what can undo `order`, and why. Returns an empty string if only another order can.
std::string what_undoes(const MaintenanceOrder& order, const GroupStatus& status);

}  // namespace quorate::apps
