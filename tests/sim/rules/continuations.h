// Invariant: continue_alone() is refused at once unless the member is known to hold every
// acknowledged write, and it succeeds only on the leader.
#pragma once

#include <set>
#include <string>

#include "quorate/events.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

/// The rule for one process.
class Continuations {
public:
    void requested(RequestId request) {
        pending_.insert(request);
        unchecked_.insert(request);
    }
    /// Returns true if `done` reports the success of continue_alone().
    bool answered(const std::string& who, const RequestDone& done, bool leads) {
        if (pending_.erase(done.request) == 0) return false;
        if (done.ok() && !leads)
            broken("a member that has continued alone leads", who + " does not");
        if (!done.ok()) unchecked_.erase(done.request);
        return done.ok();
    }
    /// Call it once the member has handled all its requests. `may_continue` is true for the sole
    /// voter of a pair, and for a voter whose Join this process has applied.
    void check_accepted(const std::string& who, bool may_continue) {
        if (!unchecked_.empty() && !may_continue) {
            broken("a member that may lack writes cannot continue alone",
                   who + " has accepted request " + std::to_string(*unchecked_.begin()));
        }
        unchecked_.clear();
    }

private:
    std::set<RequestId> pending_;
    std::set<RequestId> unchecked_;  ///< the requests since check_accepted() that have not failed
};

}  // namespace quorate::sim
