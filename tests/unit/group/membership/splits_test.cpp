// Tests when a follower reports a split brain: two incarnations of its group active at once.
#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

TEST(Splits, AreNotInferredFromOneDelayedHeartbeat) {
    AmongOthers here(3);
    here.enter(3);
    here.watch.entered();
    wire::Standing rival;
    rival.incarnation = {0, 1};
    rival.leader = consensus::member(7);
    rival.quorum = rival.lease = true;
    const auto hear_both_leaders = [&] {
        raft::Append append;
        append.term = 2;
        append.commit = 1;
        raft::Entry entry;
        entry.term = 2;
        entry.index = 1;
        append.entries.push_back(entry);
        here.known.raft->receive(here.context.time, consensus::member(2), append);
        here.pump();
        (void)here.watch.met_other_incarnation(rival.leader, here.meet(7, rival));
        return here.told<Split>().size();
    };
    EXPECT_EQ(hear_both_leaders(), 0U);
    here.pass(2 * here.context.timing().election_max);
    EXPECT_EQ(hear_both_leaders(), 1U);
}

}  // namespace
}  // namespace quorate::group
