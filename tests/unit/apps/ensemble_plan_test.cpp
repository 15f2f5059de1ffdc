// The resizes and role changes that move a group towards a target ensemble configuration.
#include "apps/serve/ensemble_plan.h"

#include <gtest/gtest.h>

namespace quorate::apps {
namespace {

EnsembleConfig participants(std::initializer_list<std::uint64_t> ids) {
    EnsembleConfig wanted;
    for (const std::uint64_t id : ids) wanted.servers[id] = {};
    return wanted;
}

GroupStatus group_with(std::uint32_t size, std::initializer_list<int> ids,
                       std::uint32_t may_fail = 1) {
    GroupStatus group;
    group.size = size;
    group.may_fail = may_fail;
    for (const int id : ids) group.members.push_back({{}, "server-" + std::to_string(id)});
    return group;
}

TEST(EnsemblePlan, GrowsByOneSeatOnlyWhenAllSeatsAreTaken) {
    const EnsembleConfig wanted = participants({1, 2, 3, 4, 5});
    EXPECT_EQ(next_size(wanted, group_with(3, {1, 2, 3})), 4U);
    EXPECT_EQ(next_size(wanted, group_with(4, {1, 2, 3})), 4U);
    EXPECT_EQ(next_size(wanted, group_with(4, {1, 2, 3, 5})), 5U);
    EXPECT_EQ(next_size(wanted, group_with(5, {1, 2, 3})), 5U) << "who is down keeps its place";
}

TEST(EnsemblePlan, RemovesOneParticipantAtATime) {
    const EnsembleConfig wanted = participants({1, 2});
    EXPECT_TRUE(changes_role(wanted, group_with(4, {1, 2, 3, 4}), 4, Role::member));
    EXPECT_FALSE(changes_role(wanted, group_with(4, {1, 2, 3, 4}), 3, Role::member));
    EXPECT_FALSE(changes_role(wanted, group_with(4, {1, 2, 3}), 3, Role::member));
    EXPECT_EQ(next_size(wanted, group_with(4, {1, 2, 3})), 3U);
    EXPECT_TRUE(changes_role(wanted, group_with(3, {1, 2, 3}), 3, Role::member));
    EXPECT_FALSE(changes_role(wanted, group_with(3, {1, 2, 3}, 0), 3, Role::member));
}

TEST(EnsemblePlan, KeepsAServerUntilItsReplacementIsAVoter) {
    // If server 3 left while the group grew, only two voters would remain for four seats.
    const EnsembleConfig wanted = participants({1, 2, 4});
    EXPECT_EQ(next_size(wanted, group_with(3, {1, 2, 3})), 4U);
    EXPECT_FALSE(changes_role(wanted, group_with(3, {1, 2, 3}), 3, Role::member));
    EXPECT_FALSE(changes_role(wanted, group_with(4, {1, 2, 3}, 0), 3, Role::member));
    EXPECT_TRUE(changes_role(wanted, group_with(4, {1, 2, 3, 4}), 3, Role::member));
}

TEST(EnsemblePlan, AppliesOnlyTheDifferenceBetweenOldAndNewConfigFiles) {
    const EnsembleConfig after = with_changes_of_file(
        participants({1, 2, 4, 5}), participants({1, 2, 3}), participants({1, 3, 6}));
    EXPECT_EQ(after.servers, participants({1, 4, 5, 6}).servers);
}

TEST(EnsemblePlan, GrowsToThreeSeatsToReplaceOneOfTwoServers) {
    const EnsembleConfig wanted = participants({1, 3});
    GroupStatus group = group_with(2, {1}, 0);
    group.members.push_back(
        {.id = {}, .name = "server", .properties = {{server_id_property, "2"}}});
    EXPECT_EQ(server_id_of(group.members.back()), 2U);
    EXPECT_EQ(next_size(wanted, group), 3U);
    EXPECT_TRUE(changes_role(wanted, group, 3, Role::observer));
}

}  // namespace
}  // namespace quorate::apps
