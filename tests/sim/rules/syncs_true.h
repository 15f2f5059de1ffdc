// Invariant: when a sync succeeds, the member has applied every entry that was committed before the
// request.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "quorate/events.h"
#include "raft/types.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class SyncsTrue {
public:
    void committed(IncarnationId incarnation, raft::Index index) {
        raft::Index& highest = committed_[incarnation];
        highest = std::max(highest, index);
    }
    void asked(Life life, RequestId request, IncarnationId incarnation) {
        asked_[{life, request}] = {incarnation, committed_[incarnation]};
    }
    /// Checks a sync's outcome. `applied` is the member's applied index in its current
    /// `incarnation`. A sync from an earlier incarnation is skipped, because the indexes are not
    /// comparable.
    void answered(Life life, const RequestDone& done, IncarnationId incarnation,
                  raft::Index applied) {
        const auto node = asked_.extract({life, done.request});
        if (node.empty() || !done.ok()) return;
        const Asked& asked = node.mapped();
        if (asked.incarnation != incarnation || applied >= asked.committed) return;
        broken("a sync shows what had been decided",
               "life " + std::to_string(life) + " has applied " + std::to_string(applied) +
                   ", and " + std::to_string(asked.committed) + " was committed when it asked");
    }

private:
    struct Asked {
        IncarnationId incarnation;
        raft::Index committed = 0;
    };
    std::map<IncarnationId, raft::Index> committed_;
    std::map<std::pair<Life, RequestId>, Asked> asked_;
};

}  // namespace quorate::sim
