// Corrects the history of switch-overs after this member has stalled. The other members cannot
// distinguish a stalled process from a partition, so they record a partition. Only the stalled
// member can measure the real cause, when it resumes.
#pragma once

#include <optional>
#include <string>

#include "standby/switchovers.h"

namespace quorate::standby {

class StallWatch {
public:
    /// Takes a long gap between two calls for a stall. Call it at least once per heartbeat, before
    /// reading the registry's `history` again. `now` must include suspensions of the machine.
    void update(Duration now, const GroupStatus& status, const Switchovers& history);
    /// Call it whenever this member learns that an activation or a leadership has ended.
    void on_ending() { has_new_ending_ = true; }
    /// Returns `history` with the stall of the member `name` in place of the partition that it
    /// seemed to be. Returns nullopt if no entry needs that correction.
    std::optional<Switchovers> correct(const Switchovers& history, const std::string& name);

private:
    struct Stall {
        // These two identify the history's last entry when the stall began.
        FencingToken token;
        std::int64_t time_ms = 0;
        Duration length{};
        /// The stall was harmless if no ending is known by this time. Duration::max() once one is.
        Duration harmless_at{};
    };

    /// The time of the last update(), or nullopt if the member had no leader then. A stall cannot
    /// be the cause of an outage that had already begun.
    std::optional<Duration> led_at_;
    std::optional<Stall> stall_;
    bool has_new_ending_ = false;
};

}  // namespace quorate::standby
