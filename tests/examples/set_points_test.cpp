// Tests the set_points example. replicated_processes_test.cpp covers further faults.
#include <gtest/gtest.h>

#include "members.h"
#include "tests/integration/group/temporary_folder.h"

namespace quorate::blackbox {
namespace {

/// Returns the reply to `command`. Repeats the command while the group rejects it during an
/// election.
std::string set_points_reply(ExampleMember& member, const std::string& command) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    std::string line;
    do {
        member.process.write_line(command);
        line = member.await("(?:reply|error): (.*)");
    } while ((line.starts_with("no_leader") || line.starts_with("no_quorum")) &&
             std::chrono::steady_clock::now() < deadline);
    return line;
}

TEST(SetPointsExample, RepliesToCommandsAndSendsTableToLateJoiner) {
    Members members("set_points");
    ExampleMember& anna = members.start("anna", {"anna"});
    ExampleMember& bert = members.start("bert", {"bert"});
    anna.await("current");
    bert.await("current");
    EXPECT_EQ(set_points_reply(anna, "set boiler 70"), "boiler is 70");
    EXPECT_EQ(set_points_reply(bert, "add boiler 5"), "boiler is 75");
    for (const char* invalid : {"", "add boiler", "add boiler 1.5", "remove boiler 1"}) {
        EXPECT_TRUE(set_points_reply(bert, invalid).starts_with("invalid command")) << invalid;
    }
    EXPECT_EQ(set_points_reply(anna, "add fan -3"), "fan is -3");
    members.start("carl", {"carl"}).await("table: boiler 75 fan -3");
    members.end_all();
}

TEST(SetPointsExample, KeepsTableInDataDirectoriesWhenAllMembersAreKilled) {
    const testing::TemporaryFolder folder;
    Members members("set_points");
    const Arguments names{"anna", "bert", "carl"};
    const auto start_all = [&] {
        for (const auto& name : names) members.start(name, {"--data", folder.path() / name, name});
    };
    start_all();
    for (const auto& name : names) members[name].await("current");
    EXPECT_EQ(set_points_reply(members["anna"], "add boiler 70"), "boiler is 70");
    for (const auto& name : names) members.kill(name);
    start_all();
    for (const auto& name : names) members[name].await("table: boiler 70");
}

}  // namespace
}  // namespace quorate::blackbox
