// count_seats() computes the number of voters that may fail.
#include "group/status/seat_watch.h"

#include <gtest/gtest.h>

#include <bit>
#include <set>

#include "base/random.h"
#include "raft/quorum.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::group {
namespace {

using consensus::member;
using raft::Configuration;

std::vector<MemberId> members(const std::vector<std::uint64_t>& numbers) {
    std::vector<MemberId> ids;
    for (const std::uint64_t number : numbers) ids.push_back(member(number));
    return ids;
}

Configuration of(const std::vector<std::uint64_t>& voters, std::uint32_t seats) {
    return {.voters = members(voters), .outgoing = {}, .learners = {}, .seats = seats};
}

Configuration joint(const std::vector<std::uint64_t>& voters, std::uint32_t seats,
                    const Configuration& before) {
    Configuration both = of(voters, seats);
    both.outgoing = before.voters;
    both.outgoing_seats = before.seats;
    return both;
}

Seats count(const Configuration& committed, const Configuration& latest,
            const std::set<std::uint64_t>& dead = {}) {
    return count_seats(committed, latest, [&](MemberId id) { return !dead.contains(id.low); });
}

Seats count(const Configuration& agreed, const std::set<std::uint64_t>& dead = {}) {
    return count(agreed, agreed, dead);
}

TEST(CountSeats, ToleratedFailuresEqualLiveVotersMinusTheQuorumSize) {
    EXPECT_EQ(count(of({1, 2, 3}, 3)), (Seats{3, 3, 1}));
    EXPECT_EQ(count(of({1, 2, 3}, 3), {3}), (Seats{3, 2, 0}));
    EXPECT_EQ(count(of({1, 2, 3}, 3), {2, 3}), (Seats{3, 1, 0})) << "never less than none";
    EXPECT_EQ(count(of({1, 2, 3, 4, 5}, 5)), (Seats{5, 5, 2}));
    EXPECT_EQ(count(of({1, 2}, 2)), (Seats{2, 2, 0}));
    EXPECT_EQ(count(of({1}, 1)), (Seats{1, 1, 0}));
}

TEST(CountSeats, VacantSeatsCountTowardsTheQuorumSize) {
    EXPECT_EQ(count(of({1, 2, 3}, 5)), (Seats{5, 3, 0})) << "the seat floor is 3";
    EXPECT_EQ(count(of({1, 2, 3, 4}, 5)), (Seats{5, 4, 1}));
}

/// Member 4 replaces the dead member 1 as a voter.
TEST(CountSeats, NewVoterCountsOnceTheFinalConfigurationCommits) {
    const Configuration before = of({1, 2, 3}, 3);
    const Configuration both = joint({4, 2, 3}, 3, before);
    const Configuration after = of({4, 2, 3}, 3);
    EXPECT_EQ(count(before, both, {1}), (Seats{3, 2, 0}));
    EXPECT_EQ(count(both, both, {1}), (Seats{3, 2, 0}));
    EXPECT_EQ(count(both, after, {1}), (Seats{3, 2, 0})) << "others may hold the joint one alone";
    EXPECT_EQ(count(after, after, {1}), (Seats{3, 3, 1}));
}

/// Returns the largest N for which any N failures leave a quorum, by trying all subsets.
std::uint32_t try_all(const Configuration& configuration, const std::set<std::uint64_t>& dead) {
    std::vector<MemberId> living;
    for (const MemberId& id : configuration.distinct_voters()) {
        if (!dead.contains(id.low)) living.push_back(id);
    }
    std::uint32_t most = static_cast<std::uint32_t>(living.size());
    for (std::uint32_t chosen = 0; chosen < 1U << living.size(); ++chosen) {
        const auto backs = [&](MemberId id) {
            const auto at = std::find(living.begin(), living.end(), id);
            return at != living.end() && (chosen >> (at - living.begin()) & 1) == 0;
        };
        const auto size = static_cast<std::uint32_t>(std::popcount(chosen));
        if (!raft::is_quorum(configuration, backs)) most = std::min(most, size > 0 ? size - 1 : 0);
    }
    return most;
}

TEST(CountSeats, MatchesAnExhaustiveSearch) {
    base::Random random(1);
    const auto draw = [&] {
        std::vector<std::uint64_t> voters;
        for (std::uint64_t id = 1; id <= 7; ++id) {
            if (random.below(3) > 0) voters.push_back(id);
        }
        if (voters.empty()) voters.push_back(1);
        const auto count = static_cast<std::uint32_t>(voters.size());
        return of(voters, count + static_cast<std::uint32_t>(random.below(3)));
    };
    std::uint32_t with_some = 0;
    for (int i = 0; i < 500; ++i) {
        const Configuration before = draw();
        const Configuration next = draw();
        const Configuration both = joint({}, next.seats, before);
        Configuration latest = both;
        latest.voters = next.voters;
        std::set<std::uint64_t> dead;
        for (std::uint64_t id = 1; id <= 7; ++id) {
            if (random.below(6) == 0) dead.insert(id);
        }
        EXPECT_EQ(count(before, dead).may_fail, try_all(before, dead));
        EXPECT_EQ(count(latest, dead).may_fail, try_all(latest, dead));
        EXPECT_EQ(count(before, latest, dead).may_fail,
                  std::min(try_all(before, dead), try_all(latest, dead)));
        with_some += count(latest, dead).may_fail > 0 ? 1 : 0;
    }
    EXPECT_GT(with_some, 25U);
}

}  // namespace
}  // namespace quorate::group
