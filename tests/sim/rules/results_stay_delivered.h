// Invariant: a durable member receives a vote's result again after a restart only if it crashed
// within a second of that result, or before its disk had caught up.
#pragma once

#include <map>
#include <set>

#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class ResultsStayDelivered {
public:
    /// Here and below, `now` is the member's monotonic clock.
    void received(MemberId member, PollId poll, Nanos now) {
        Results& results = members_[member];
        if (results.stored.contains(poll)) {
            broken("only a result from just before a crash repeats",
                   brief(member) + " receives that of " + brief(poll) + " again");
        }
        results.recent.emplace(poll, now);
    }
    /// Call after a loop iteration that leaves the member's disk without pending writes.
    void disk_is_idle(MemberId member, Nanos now) {
        Results& results = members_[member];
        std::erase_if(results.recent, [&](const auto& each) {
            return each.second + std::chrono::seconds(1) <= now &&
                   results.stored.insert(each.first).second;
        });
    }
    void starts_again(MemberId member, bool lost_writes) {
        members_[member].recent.clear();
        if (lost_writes) members_.erase(member);
    }

private:
    struct Results {
        std::map<PollId, Nanos> recent;
        std::set<PollId> stored;
    };
    std::map<MemberId, Results> members_;
};

}  // namespace quorate::sim
