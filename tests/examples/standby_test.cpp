// Tests the standby example: if the active controller hangs or dies, the other one takes over at
// the last set point.
#include <gtest/gtest.h>

#include "members.h"

namespace quorate::blackbox {
namespace {

TEST(StandbyExample, takes_over_from_a_hung_and_from_a_killed_controller) {
    const auto set_point_of = [](ExampleMember& member) {
        return std::stoi("0" + member.await("driving at ([0-9]+), .*"));
    };
    Members members("standby");
    members.start("third", {"third"});
    ExampleMember& anna = members.start("anna", {"anna"});
    anna.await("driving at 1, .*");
    ExampleMember& bert = members.start("bert", {"bert"});
    anna.process.send_signal(SIGUSR1);
    EXPECT_GE(set_point_of(bert), 1);
    anna.process.send_signal(SIGUSR1);
    anna.await("standing by");
    members.kill("bert");
    EXPECT_GE(set_point_of(anna), 1);
    members.end_all();
    EXPECT_TRUE(members["third"].all("(driving) .*").empty());
}

}  // namespace
}  // namespace quorate::blackbox
