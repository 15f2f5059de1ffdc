// The outcome of a component's request to transfer leadership.
#include "group/membership/quorum_watch.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct HandingOver : OneMember {
    HandingOver() : OneMember(3) {}
    LeadershipTransfer leadership_transfer{context};
};

TEST(LeadershipTransfer, CompletesWhenTheTargetLeads) {
    HandingOver here;
    here.leadership_transfer.begin(7, member(2));
    here.leadership_transfer.follows(member(3));
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.leadership_transfer.follows(member(2));
    here.leadership_transfer.follows(member(2));
    const auto done = here.told<RequestDone>();
    ASSERT_EQ(done.size(), 1u);
    EXPECT_TRUE(done[0].ok());
}

TEST(LeadershipTransfer, ReportsAnUnknownOutcomeAfterATimeout) {
    HandingOver here;
    here.leadership_transfer.begin(7, member(2));
    here.leadership_transfer.on_heartbeat();
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.pass(5s);
    here.leadership_transfer.on_heartbeat();
    const auto done = here.told<RequestDone>();
    ASSERT_EQ(done.size(), 1u);
    EXPECT_EQ(done[0].error->code, ErrorCode::unknown_outcome);
}

TEST(LeadershipTransfer, NewRequestEndsThePendingOne) {
    HandingOver here;
    here.leadership_transfer.begin(7, member(2));
    here.leadership_transfer.begin(8, member(3));
    const auto done = here.told<RequestDone>();
    ASSERT_EQ(done.size(), 1u);
    EXPECT_EQ(done[0].request, 7u);
}

}  // namespace
}  // namespace quorate::group
