// Tests when derived ids prove that an incarnation has committed no data.
#include <gtest/gtest.h>

#include "group/membership/rivals.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

struct DerivedIds : ::testing::Test, AmongOthers {
    DerivedIds() : AmongOthers(4) { enter(3, 1); }
    void abandon(std::uint64_t number) {
        const MemberId id = derive_id({77, 0}, consensus::member(number));
        peers.introduce(id, introduction_of(number), context.now());
        peers.answered(id, {}, true, true, context.now());
    }
    bool may_have_data() { return may_have_committed_data(context, known, peers, {}); }
};

TEST_F(DerivedIds, MustCoverEveryQuorumAndBeCurrent) {
    abandon(2);
    meet(3);  // The voter's own id proves nothing.
    EXPECT_TRUE(may_have_data());
    abandon(3);
    EXPECT_FALSE(may_have_data());
    pass(std::chrono::minutes(1));
    EXPECT_TRUE(may_have_data());
}

TEST_F(DerivedIds, MustAlsoCoverAConfigurationThatIsBeingReplaced) {
    raft::Configuration joint = known.raft->configuration();
    joint.outgoing = joint.voters;
    joint.outgoing_seats = joint.seats;
    joint.voters.back() = consensus::member(4);
    joint.learners.clear();
    raft::Entry entry;
    entry.index = 1;
    entry.term = 5;
    entry.kind = raft::EntryKind::configuration;
    entry.configuration = std::make_shared<raft::Configuration>(joint);
    raft::Append append;
    append.term = 5;
    append.entries.push_back(entry);
    known.raft->receive(context.time, consensus::member(3), append);
    ASSERT_TRUE(known.raft->configuration().joint());
    abandon(2);
    abandon(4);
    EXPECT_TRUE(may_have_data());
}

}  // namespace
}  // namespace quorate::group
