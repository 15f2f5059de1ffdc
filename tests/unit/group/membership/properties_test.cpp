// Member properties in a coordinated group. leaderless_group_test.cpp covers the other kinds.
#include "group/membership/properties.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;

/// Member 1, which leads.
struct Showing : AmongOthers {
    Showing() : AmongOthers(3) { enter(); }

    std::vector<consensus::Command> proposed;
    LeaderlessGroup company{services, detection};
    Properties properties{services, company, [this](const consensus::Command& command) {
                              proposed.push_back(command);
                          }};
};

TEST(Properties, AreProposedUntilTheGroupHasAgreedOnThem) {
    Showing here;
    here.properties.set({7, {"zone", "north"}});
    EXPECT_EQ(here.told<RequestDone>().size(), 1u);
    ASSERT_EQ(here.proposed.size(), 1u);
    here.properties.on_heartbeat();
    EXPECT_EQ(here.proposed.size(), 1u) << "it is on its way";
    here.pass(2 * here.context.timing().heartbeat);
    here.properties.on_heartbeat();
    ASSERT_EQ(here.proposed.size(), 2u) << "it may be lost";
    here.known.machine->apply(here.known.machine->applied() + 1,
                              consensus::encode(here.proposed.back()));
    EXPECT_EQ(here.known.find(member(1))->properties.size(), 1u);
    here.pass(2 * here.context.timing().heartbeat);
    here.properties.on_heartbeat();
    EXPECT_EQ(here.proposed.size(), 2u);
}

}  // namespace
}  // namespace quorate::group
