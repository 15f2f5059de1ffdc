// The phases of a member that has a program, from joining the group to the end of an activation.
#pragma once

#include <cstdint>
#include <string_view>

#include "quorate/events.h"

namespace quorate::standby {

enum class Phase : std::uint8_t {
    no_quorum,
    awaiting_orders,  ///< see SharedState::awaits_orders()
    joining,          ///< the member cannot be elected yet
    idle,
    activating,  ///< the --on-active command runs
    active,
    stopping,     ///< a planned stop has begun, but the program may still act
    cleaning_up,  ///< the guard is starting, or the --on-standby command runs
};

/// Returns the phase of a member whose program is not active, and which has run for `uptime`. The
/// result is `idle` only if the leader can transfer leadership to this member.
Phase standby_phase(const GroupStatus& status, const GroupSpec& spec, Duration uptime,
                    bool awaits_orders);
/// Returns why a member in a phase before `idle` cannot take over. Returns an empty string for the
/// other phases.
std::string_view reason_to_wait(Phase phase);

}  // namespace quorate::standby
