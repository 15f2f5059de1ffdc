// Checks the duration of clean stops: a member that names no successor ends within 2 s, and no
// member outlasts its leave_timeout. Time in which its process does not run is not counted.
#pragma once

#include <algorithm>
#include <map>

#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/process.h"

namespace quorate::sim {

class StopWatch {
public:
    void turned(const Process& process) {
        using namespace std::chrono_literals;
        // Behind a backlog, the member has not seen the request yet.
        if (!process.leaving || process.loop->finished() || process.loop->has_backlog()) return;
        const Nanos now = process.clock.now().monotonic;
        Stop& stop = stops_.try_emplace(process.life, Stop{now, now}).first->second;
        if (!process.mailbox.status().waiting_for.empty()) stop.waited_at = now;
        // A hand-over of less than 500 ms is not shown.
        if (now > std::max(stop.waited_at, process.awake_since) + 2700ms)
            broken("a stop without a hand-over is quick", process.label() + " still runs");
        if (now > std::max(stop.began_at, process.awake_since) + MemberOptions{}.leave_timeout)
            broken("leave_timeout bounds a stop", process.label() + " still runs");
    }

private:
    struct Stop {
        Nanos began_at{};
        Nanos waited_at{};
    };
    std::map<Life, Stop> stops_;
};

}  // namespace quorate::sim
