// The leader detects a restarted member that has lost entries which it had acknowledged.
#include "group/log/rollback_detector.h"

#include <gtest/gtest.h>

#include <utility>

#include "tests/unit/raft/solo.h"

namespace quorate::group {
namespace {

struct WithFollower {
    WithFollower() {
        leader.establish();
        from.sender = raft::test::member(2);
        from.run = 4;
        reply.term = leader.raft.term();
        reply.promised_for = std::chrono::milliseconds(150);  // as in Raft::reply_to_leader()
    }
    /// Makes member 2 acknowledge the whole log.
    void acknowledge() {
        reply.accepted = true;
        reply.match = leader.raft.log().last_index();
        EXPECT_FALSE(lost.are_shown_by(from, reply, leader.raft));
        leader.hear(2, reply);
        reply.accepted = false;
        reply.match = 0;
    }
    bool shown() { return lost.are_shown_by(from, reply, leader.raft); }

    raft::test::Solo leader;
    wire::Header from;
    raft::AppendReply reply;
    RollbackDetector lost;
};

TEST(RollbackDetector, AreDetectedIfARestartedMemberLacksAcknowledgedEntries) {
    WithFollower here;
    here.acknowledge();
    EXPECT_FALSE(here.shown()) << "an answer from before the acknowledgement came late";
    here.from.run = 5;
    EXPECT_TRUE(here.shown());
    here.reply.hint_index = here.leader.raft.match_index(raft::test::member(2));
    EXPECT_FALSE(here.shown()) << "it has what it had";
}

TEST(RollbackDetector, AreNotReportedIfAnAppendIsRejectedForAReasonOtherThanDataLoss) {
    WithFollower here;
    here.from.run = 5;
    EXPECT_FALSE(here.shown()) << "no earlier start has acknowledged anything";
    here.from.run = 4;
    here.acknowledge();
    here.from.run = 5;
    here.reply.needs_snapshot = true;
    EXPECT_FALSE(here.shown()) << "a witness that has become more";
    here.reply.needs_snapshot = false;
    const auto promised_for = std::exchange(here.reply.promised_for, {});
    EXPECT_FALSE(here.shown()) << "the reply to an Append of an earlier term has no hint";
    here.reply.promised_for = promised_for;
    --here.reply.term;
    EXPECT_FALSE(here.shown()) << "to a former leader";
    here.from.run = 0;
    EXPECT_FALSE(here.shown()) << "a volatile member has nothing to lose";
}

}  // namespace
}  // namespace quorate::group
