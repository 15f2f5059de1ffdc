// Parsing the commands of `quorate member`.
#include "apps/member/member_commands.h"

#include <gtest/gtest.h>

namespace quorate::apps {
namespace {

/// Returns the parse error for `line`, or "" if it is valid.
std::string problem_in(const std::string& line) {
    const MemberCommand parsed = parse_command(line);
    const auto* bad = std::get_if<command::Bad>(&parsed);
    return bad == nullptr ? "" : bad->sentence;
}

TEST(RegistryCommands, RejectAnUnknownOptionByName) {
    EXPECT_EQ(problem_in("create --sequental /q"),
              "create has no option --sequental; did you mean --sequential?");
    EXPECT_EQ(problem_in("set --versoin 3 /q x"),
              "set has no option --versoin; did you mean --version?");
    EXPECT_EQ(problem_in("remove --force /q"), "remove has no option --force");
    EXPECT_EQ(problem_in("create --parents --sequential /q --data"), "");
}

TEST(RegistryCommands, RemoveTakesEitherVersionOrRecursive) {
    EXPECT_TRUE(std::holds_alternative<command::Remove>(parse_command("remove --version 3 /q")));
    EXPECT_TRUE(std::holds_alternative<command::RemoveAll>(parse_command("remove --recursive /q")));
    EXPECT_NE(problem_in("remove --recursive q"), "");
    EXPECT_NE(problem_in("remove --version 3 --recursive /q"), "");
}

TEST(ReadyCommand, TakesAReasonOnlyAfterOff) {
    const auto off = std::get<command::SetReady>(parse_command("ready off no device"));
    EXPECT_FALSE(off.ready);
    EXPECT_EQ(off.reason, "no device");
    EXPECT_EQ(std::get<command::SetReady>(parse_command("ready off ")).reason, "");
    EXPECT_TRUE(std::get<command::SetReady>(parse_command("ready on")).ready);
    for (const char* line : {"ready", "ready yes", "ready on again"})
        EXPECT_EQ(problem_in(line), "ready expects on, or off and an optional REASON");
}

}  // namespace
}  // namespace quorate::apps
