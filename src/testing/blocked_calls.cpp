#include "testing/blocked_calls.h"

#include <chrono>
#include <utility>

#include "testing/host.h"

namespace quorate::kit {

std::optional<std::string> BlockedCalls::check(base::Nanos now, Timeline& timeline) {
    constexpr auto noticeable_delay = std::chrono::milliseconds(100);
    // Far above the default timeouts of blocking calls, several of which may expire in a row.
    constexpr auto deadlock_delay = std::chrono::minutes(5);
    for (std::size_t i = 0; i + 1 < stack_.size(); ++i) {
        Call& call = stack_[i];
        if (call.process.has_ended()) continue;  // nothing in the cluster waits for its return
        if (now < call.due && call.is_ready()) call.due = now;
        const base::Nanos delay = now - call.due;
        if (delay < noticeable_delay) continue;
        const std::string& host = call.process.host().name();
        const std::string& innermost = stack_.back().process.host().name();
        if (!std::exchange(call.is_in_timeline, true)) {
            timeline.add(host, "is delayed by a later blocking call of host " + innermost);
        }
        if (delay < deadlock_delay) continue;
        return "host " + host + " has been unable to continue for " + format_time(deadlock_delay) +
               ", because host " + innermost +
               " is still in a later blocking call, which in a Cluster must return first: if the "
               "hosts wait for each other, use callbacks, such as Lock's on_granted()";
    }
    return std::nullopt;
}

}  // namespace quorate::kit
