// The command line keeps the library's defaults, and can state the alternatives.
#include <gtest/gtest.h>

#include "apps/member/member_options.h"

namespace quorate::apps {
namespace {

MemberOptions member_with(Arguments arguments) {
    arguments.insert(arguments.end(), {"--group", "plant.A"});
    return std::get<MemberCommandOptions>(parse_member_options(arguments)).groups.at(0).member;
}

TEST(MemberDefaults, AreThoseOfTheLibrary) {
    const MemberOptions member = member_with({});
    EXPECT_TRUE(member.drop_stale_leader_messages);
    EXPECT_TRUE(member.keep_state_on_reset);
    EXPECT_EQ(member.mailbox_bytes, MemberOptions{}.mailbox_bytes);
    EXPECT_EQ(member.log.levels, LogOptions{}.levels);
    EXPECT_FALSE(member.component_timeout);
    EXPECT_FALSE(member.security.trust_network);
}

TEST(MemberDefaults, CanBeStatedAsSwitches) {
    const MemberOptions member =
        member_with({"--drop-stale-leader-messages", "--keep-state-on-reset"});
    EXPECT_TRUE(member.drop_stale_leader_messages);
    EXPECT_TRUE(member.keep_state_on_reset);
}

TEST(MemberDefaults, CanBeOverridden) {
    const MemberOptions member =
        member_with({"--drop-stale-leader-messages=false", "--keep-state-on-reset", "false",
                     "--mailbox-bytes=0", "--log=off", "--component-timeout=0", "--trust-network",
                     "--application=grid"});
    EXPECT_FALSE(member.drop_stale_leader_messages);
    EXPECT_FALSE(member.keep_state_on_reset);
    EXPECT_EQ(member.mailbox_bytes, 0U);
    EXPECT_EQ(member.log.levels, LogLevels{});
    EXPECT_EQ(member.component_timeout, Duration::zero());
    EXPECT_TRUE(member.security.trust_network);
    EXPECT_EQ(member.application, "grid");
}

}  // namespace
}  // namespace quorate::apps
