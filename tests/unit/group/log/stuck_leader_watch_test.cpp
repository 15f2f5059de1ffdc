// Tests when a follower ignores a leader that cannot commit.
#include "group/log/stuck_leader_watch.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

TEST(StuckLeader, IsFollowedAgainOnceItCommits) {
    AmongOthers follower(3);
    follower.enter(3);
    StuckLeaderWatch watch;
    raft::Entry entry;
    entry.term = entry.index = 1;
    raft::Append append;
    append.term = 1;
    append.entries.push_back(entry);
    const auto is_ignored = [&] { return watch.ignores(append, follower.context.now()); };
    const auto heartbeat = [&] {
        follower.pass(follower.context.timing().heartbeat);
        follower.known.raft->receive(follower.context.time, consensus::member(2), append);
        follower.pump();
        watch.on_heartbeat(follower.context, *follower.known.raft);
        watch.on_leaderless_voter(follower.context, *follower.known.raft);
    };
    for (int i = 0; i < 1000 && !is_ignored(); ++i) heartbeat();
    ASSERT_TRUE(is_ignored());

    append.commit = 1;
    ASSERT_FALSE(is_ignored());
    heartbeat();
    ASSERT_EQ(follower.known.raft->commit_index(), 1U);
    EXPECT_FALSE(is_ignored());
}

TEST(StuckLeader, StallEndsWithItsTerm) {
    AmongOthers follower(3);
    follower.enter(3);
    raft::Raft& raft = *follower.known.raft;
    raft::Entry entry;
    raft::Append append;
    append.term = entry.term = entry.index = 1;
    append.entries.push_back(entry);
    raft.receive(follower.context.time, consensus::member(2), append);
    StuckLeaderWatch watch;
    watch.on_heartbeat(follower.context, raft);
    follower.pass(2 * request_timeout);
    ASSERT_TRUE(watch.is_stuck(follower.context, raft));

    append.term = 2;
    raft.receive(follower.context.time, consensus::member(3), append);
    EXPECT_FALSE(watch.is_stuck(follower.context, raft));
}

}  // namespace
}  // namespace quorate::group
