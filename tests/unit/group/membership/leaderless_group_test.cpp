// In a leaderless group, each member tracks the membership independently.
#include "group/membership/leaderless_group.h"

#include <gtest/gtest.h>

#include "group/membership/properties.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Guest : AmongOthers {
    Guest() : AmongOthers(1) {
        context.options.spec.kind = Kind::membership;
        company.open();
    }
    /// Handles a HelloReply from peer `number`. Returns true if the peer is new.
    bool meets(std::uint64_t number) { return company.met(from(number), meet(number)); }

    LeaderlessGroup company{services, detection};
    Properties properties{services, company, [](const consensus::Command&) {}};
};

TEST(LeaderlessGroup, ReportsANewPeerOnce) {
    Guest here;
    EXPECT_TRUE(here.meets(2));
    EXPECT_FALSE(here.meets(2));
    const auto joined = here.told<MemberJoined>();
    ASSERT_EQ(joined.size(), 1u);
    EXPECT_EQ(joined[0].id, member(2));
    EXPECT_EQ(here.known.roster().size(), 2u);
}

TEST(LeaderlessGroup, RemovesASilentPeerAndReadmitsIt) {
    Guest here;
    here.meets(2);
    here.pass(here.context.timing().peer_timeout * 2);
    here.company.on_heartbeat();
    const auto left = here.told<MemberLeft>();
    ASSERT_EQ(left.size(), 1u);
    EXPECT_EQ(left[0].reason, Departure::lost);
    EXPECT_TRUE(here.meets(2)) << "it was only cut off";
}

TEST(LeaderlessGroup, SendsALeaveMessageToAllPeers) {
    Guest here;
    here.meets(2);
    here.meets(3);
    here.company.send_farewell([](MemberId) { return wire::Farewell{}; });
    EXPECT_EQ(here.sent<wire::Farewell>().size(), 2u);
}

TEST(Properties, AreSentDirectlyInALeaderlessGroup) {
    Guest here;
    here.meets(2);
    here.properties.set({7, {"zone", "north"}});
    EXPECT_EQ(here.told<MemberChanged>().size(), 1u) << "this member is told, too";
    auto sent = here.sent<wire::Properties>();
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].body.all, (std::vector<Property>{{"zone", "north"}}));
    here.meets(3);
    here.properties.send_own_to(member(3));
    EXPECT_EQ(here.sent<wire::Properties>().size(), 1u) << "who comes later hears of them";
    here.company.shows(member(2), {{"unit", "kW"}});
    here.company.shows(member(2), {{"unit", "kW"}});
    const auto told = here.told<MemberChanged>();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].id, member(2));
    here.properties.set({8, {"zone", ""}});
    sent = here.sent<wire::Properties>();
    ASSERT_EQ(sent.size(), 2u) << "that it is gone is news, too";
    EXPECT_TRUE(sent[0].body.all.empty());
}

TEST(Properties, AreReportedForAPeerOnlyAfterItHasJoined) {
    Guest here;
    here.meet(2);  // the peer is known, but not yet in the roster
    here.company.shows(member(2), {{"unit", "kW"}});
    EXPECT_TRUE(here.told<MemberChanged>().empty());
    here.meets(2);
    const auto told = here.told<MemberChanged>();
    ASSERT_EQ(told.size(), 1u);
    EXPECT_EQ(told[0].properties, (std::vector<Property>{{"unit", "kW"}}));
}

}  // namespace
}  // namespace quorate::group
