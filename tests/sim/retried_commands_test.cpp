// Tests that retries do not lengthen the leader's log while commits are slow.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class SlowCommits : public testing::Test, protected SmallWorld {
protected:
    SlowCommits() : SmallWorld(group_of(3, true)) {}
};

TEST_F(SlowCommits, TheLeaderAppendsEachVoteAndExpiryOnce) {
    for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
    run_for(5s);
    // A commit now takes longer than the retry intervals of votes and of ExpirePoll.
    for (Node node = 0; node < world_.machines(); ++node) world_.set_sync_time(node, 500ms);
    Process& leader = *world_.process(world_.leader().value());
    std::optional<VoteResult> result;
    world_.on_event = [&](Process& process, const Event& event) {
        const auto* request = std::get_if<VoteRequest>(&event);
        // The leader abstains, so the poll must expire.
        if (request != nullptr && &process != &leader)
            world_.submit(process, io::SendVote{0, request->poll, true});
        if (const auto* ended = std::get_if<VoteResult>(&event)) result = *ended;
    };
    const raft::Index before = leader.loop->raft()->log().last_index();
    world_.submit(leader, io::StartPoll{0, "topic", Voting::consensus, 3s, false});
    ASSERT_TRUE(world_.run_until(10s, [&] { return result.has_value(); }));
    EXPECT_EQ(result->yes_votes, 2U);
    EXPECT_EQ(leader.loop->raft()->log().last_index() - before, 4U)
        << "OpenPoll, two votes and ExpirePoll";
}

}  // namespace
}  // namespace quorate::sim
