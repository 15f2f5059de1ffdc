// Invariant: any two members that perform an action do so within twice its tolerance of each other.
#pragma once

#include <map>

#include "io/alarm.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class ActionsTogether {
public:
    /// `hidden_error` is the part of the member's clock error that no measurement could reveal.
    void performed(const io::AlarmSetting& action, Nanos now, Nanos hidden_error) {
        const Nanos radius = action.tolerance + hidden_error;
        Nanos& latest = latest_.try_emplace(action.poll, base::never).first->second;
        latest = std::min(latest, now + radius);
        // io::ActionWoke::judge() exempts a wake-up latency of 1 ms.
        if (now - radius <= latest + std::chrono::milliseconds(1)) return;
        broken("members act together", brief(action.poll) + " runs " +
                                           seconds(now - radius - latest) +
                                           " s beyond twice its tolerance");
    }

private:
    /// The latest instant that is within the tolerance of all members that have acted.
    std::map<PollId, Nanos> latest_;
};

}  // namespace quorate::sim
