// The leader replies to a sync once a quorum has confirmed its leadership.
#include "group/log/syncs.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;

/// Member 1, which leads.
struct Leading : AmongOthers {
    Leading() : AmongOthers(3) {
        enter();
        meet(2);
    }
    void confirm() {
        for (raft::Output output; !(output = known.raft->take_output(context.time, {})).idle();) {
            syncs.answer(output);
        }
    }
    Syncs syncs{services};
};

TEST(SyncHandler, RepliesWithTheRequestersRoundAndTheCommitIndex) {
    Leading here;
    here.syncs.asked(member(2), 17);
    EXPECT_TRUE(here.sent<wire::SyncReply>().empty());
    here.confirm();
    const auto answers = here.sent<wire::SyncReply>();
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_EQ(answers[0].header.receiver, member(2));
    EXPECT_EQ(answers[0].body.round, 17u);
    EXPECT_EQ(answers[0].body.index, here.known.raft->commit_index());
}

TEST(SyncHandler, CompletesTheLeadersOwnSyncWithoutSendingAReply) {
    Leading here;
    here.syncs.ask(5);
    here.syncs.on_turn();
    here.confirm();
    here.syncs.applied(here.known.raft->commit_index());
    EXPECT_EQ(here.told<RequestDone>().size(), 1u);
    EXPECT_TRUE(here.sent<wire::SyncReply>().empty());
}

}  // namespace
}  // namespace quorate::group
