// Tests that a member whose output is only a log does not print the programs' traffic.
#include <gtest/gtest.h>

#include <set>

#include "watch.h"

namespace quorate::blackbox {
namespace {

using Events = std::set<std::string>;
const Events program_traffic{"set-point", "member_changed", "vote_result"};

/// Starts a second member with `options` from a shell, which first runs `prelude`. Returns the
/// texts of `program_traffic` that it prints for the first member's message, property and vote.
Events printed_traffic(const std::string& prelude, const Arguments& options) {
    Member sender("sender", calm_timing({"--size", "2"}));
    Arguments arguments =
        member_arguments("third", calm_timing({"--size", "2", "--seed", sender.endpoint}));
    std::erase(arguments, "--json");
    arguments.insert(arguments.end(), options.begin(), options.end());
    arguments.insert(arguments.begin(),
                     {"-c", prelude + "; exec \"$@\"", "sh", QUORATE_EXECUTABLE});
    Process third(Process::Program{"/bin/sh", arguments});
    Events printed;
    const auto prints = [&](const char* text) {
        return third
            .await_line([&](const std::string& line) {
                for (const std::string& event : program_traffic) {
                    if (line.find(event) != std::string::npos) printed.insert(event);
                }
                return line.find(text) != std::string::npos;
            })
            .has_value();
    };
    EXPECT_TRUE(prints("joined"));
    Watch watch({&sender});
    EXPECT_TRUE(
        watch.until([&] { return watch.ask(sender, "send-ordered set-point")["ok"] == true; }));
    EXPECT_EQ(watch.ask(sender, "set-property phase running")["ok"], true);
    EXPECT_EQ(watch.ask(sender, "request-vote consensus 100 open")["ok"], true);
    EXPECT_TRUE(watch.until([&] { return watch.count(sender, "vote_result") > 0; }));
    // The reply follows the events of all earlier entries.
    third.write_line("sync");
    EXPECT_TRUE(prints("reply"));
    return printed;
}

TEST(LogOutput, ATieBreakerPrintsTheProgramsTrafficOnlyAsJson) {
    EXPECT_EQ(printed_traffic(":", {"--tie-breaker"}), Events{});
    EXPECT_EQ(printed_traffic(":", {"--tie-breaker", "--json"}), program_traffic);
}

TEST(LogOutput, AMemberPrintsNoTrafficToTheJournal) {
    EXPECT_EQ(printed_traffic("exec 9>&1; export JOURNAL_STREAM=$(stat -Lc %d:%i /dev/fd/9)", {}),
              Events{});
    EXPECT_EQ(printed_traffic("export JOURNAL_STREAM=1:1", {}), program_traffic);
}

}  // namespace
}  // namespace quorate::blackbox
