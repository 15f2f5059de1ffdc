// KnownNodes finds the node changes that `quorate watch` reports between two polls.
#include "apps/query/known_nodes.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "members.h"
#include "tests/unused_port.h"

namespace quorate::apps {
namespace {

TEST(KnownNodes, ReportAChangeAfterAFailedPoll) {
    quorate::testing::Member member("here", quorate::testing::spec_of(1));
    ASSERT_TRUE(quorate::testing::await(
        {&member}, [&] { return !member.endpoint.empty() && member.group.am_leader(); }));
    const auto asks = Inspector::open({.endpoint = member.endpoint});
    const std::string nowhere = "tcp://127.0.0.1:" + std::to_string(unused_port(SOCK_STREAM));
    const auto asks_in_vain = Inspector::open({.endpoint = nowhere});
    ASSERT_TRUE(asks && asks_in_vain);
    KnownNodes nodes;
    EXPECT_TRUE(nodes.poll(**asks, 1).empty());
    ASSERT_TRUE(member.group.await(member.group.registry().create("/a")));
    EXPECT_TRUE(nodes.poll(**asks, 1).empty()) << "nothing was decided";
    EXPECT_TRUE(nodes.poll(**asks_in_vain, 2).empty());
    const std::vector<Json> changes = nodes.poll(**asks, 2);
    ASSERT_EQ(changes.size(), 1u);
    EXPECT_EQ(changes[0]["path"], "/a");
    EXPECT_TRUE(nodes.poll(**asks, 3).empty());
}

}  // namespace
}  // namespace quorate::apps
