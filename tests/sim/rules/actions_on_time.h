// Invariant: an action scheduled on the group clock runs after the real delay that its requester
// intended, or not at all. Unlike ActionsAgreed, this checker measures simulated time, so it
// detects a group clock that all members agree on but that has jumped.
#pragma once

#include <map>
#include <utility>

#include "io/mailbox.h"
#include "testing/sim/names.h"
#include "testing/sim/sim_clock.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class ActionsOnTime {
public:
    void requested(Life life, const io::RequestAction& request, const SimClock& clock) {
        if (!request.based_on) return;
        const Nanos read_at = clock.when_elapsed(request.based_on->taken_at);
        requests_[{life, request.request}] = {read_at, request.at - request.based_on->time,
                                              request.tolerance};
    }
    void answered(Life life, const RequestDone& done) {
        const auto request = requests_.extract({life, done.request});
        if (request && done.ok()) polls_[done.poll] = request.mapped();
    }
    /// Checks that the action of `poll`, performed at `now`, is on time. `rate_error` is the
    /// largest rate error of any machine's clock.
    void performed(PollId poll, Nanos now, double rate_error) const {
        const auto found = polls_.find(poll);
        if (found == polls_.end()) return;
        const auto [read_at, delay, tolerance] = found->second;
        // The clocks of the requester and of the performing member may each be off by `tolerance`.
        const Nanos drift = std::chrono::duration_cast<Nanos>((now - read_at) * 4 * rate_error);
        const Nanos allowed = 2 * tolerance + std::chrono::milliseconds(1) + drift;
        if (std::chrono::abs(now - read_at - delay) <= allowed) return;
        broken("an action runs when its requester meant it to",
               brief(poll) + " ran after " + seconds(now - read_at) + " s instead of " +
                   seconds(delay) + " s");
    }

private:
    struct Meant {
        Nanos read_at{};
        Nanos delay{};
        Nanos tolerance{};
    };
    std::map<std::pair<Life, RequestId>, Meant> requests_;
    std::map<PollId, Meant> polls_;
};

}  // namespace quorate::sim
