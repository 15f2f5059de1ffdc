// Decides which members to query (docs/decisions/monitoring.md). This code does no I/O.
//
// A status lists all members, so querying all of them at a fixed rate would cost the square of the
// group's size. Instead, each step selects:
// - the leader, which notices a follower's failure, and the members that supply the page's data;
// - the other member with the oldest response. Any follower reports a new leader, so these turns
//   reveal an election as quickly as querying all members would;
// - the *suspect* with the oldest response. A suspect does not respond, follows another leader, or
//   is at one end of a faulty path;
// - all members, once, whenever the group's situation has changed.
#pragma once

#include <cstdint>
#include <tuple>
#include <vector>

#include "apps/page/sample.h"

namespace quorate::apps::page {

class Schedule {
public:
    /// Returns for each element of `samples` whether to query that endpoint. `source` is null, or
    /// the element that supplies the votes and the registry. `actions_version` is that of History.
    std::vector<bool> step(const std::vector<StatusSample>& samples, const StatusSample* source,
                           std::uint64_t actions_version);

private:
    /// The part of the most authoritative status whose change makes all other responses outdated.
    struct Situation {
        MemberId reporter;
        MemberId leader;
        std::uint64_t term = 0;
        bool quorum = false;
        std::uint32_t may_fail = 0;
        /// Each member's id, whether it is alive, and whether its disk is stalled
        std::vector<std::tuple<MemberId, bool, bool>> members = {};
        std::uint64_t actions_version = 0;
        bool operator==(const Situation&) const = default;
    };
    Situation situation_;
};

}  // namespace quorate::apps::page
