// Tests that a member whose output is only a log does not print the programs' messages.
#include <gtest/gtest.h>

#include "watch.h"

namespace quorate::blackbox {
namespace {

/// Starts a second member with `options` from a shell, which first runs `prelude`. Returns whether
/// that member prints a message of the first one.
bool prints_a_message(const std::string& prelude, const Arguments& options) {
    Member sender("sender", calm_timing({"--size", "2"}));
    Arguments arguments =
        member_arguments("third", calm_timing({"--size", "2", "--seed", sender.endpoint}));
    std::erase(arguments, "--json");
    arguments.insert(arguments.end(), options.begin(), options.end());
    arguments.insert(arguments.begin(),
                     {"-c", prelude + "; exec \"$@\"", "sh", QUORATE_EXECUTABLE});
    Process third(Process::Program{"/bin/sh", arguments});
    bool has_message = false;
    const auto prints = [&](const char* text) {
        return third
            .await_line([&](const std::string& line) {
                has_message |= line.find("set-point") != std::string::npos;
                return line.find(text) != std::string::npos;
            })
            .has_value();
    };
    EXPECT_TRUE(prints("joined"));
    // The property follows the message in the log.
    Watch watch({&sender});
    EXPECT_TRUE(
        watch.until([&] { return watch.ask(sender, "send-ordered set-point")["ok"] == true; }));
    EXPECT_EQ(watch.ask(sender, "set-property phase finished")["ok"], true);
    EXPECT_TRUE(prints("finished"));
    return has_message;
}

TEST(LogOutput, ATieBreakerPrintsMessagesOnlyAsJson) {
    EXPECT_FALSE(prints_a_message(":", {"--tie-breaker"}));
    EXPECT_TRUE(prints_a_message(":", {"--tie-breaker", "--json"}));
}

TEST(LogOutput, AMemberPrintsNoMessagesToTheJournal) {
    EXPECT_FALSE(
        prints_a_message("exec 9>&1; export JOURNAL_STREAM=$(stat -Lc %d:%i /dev/fd/9)", {}));
    EXPECT_TRUE(prints_a_message("export JOURNAL_STREAM=1:1", {}));
}

}  // namespace
}  // namespace quorate::blackbox
