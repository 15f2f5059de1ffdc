// The human-readable format of events and replies.
#include "apps/common/event_output.h"

#include <gtest/gtest.h>

#include "apps/common/encoding.h"

namespace quorate::apps {
namespace {

/// Returns the formatted line without its timestamp.
std::string read(const Json& described) {
    const std::string line = format_line(Style::readable, "test.A", described);
    return line.substr(line.find(' ') + 1);
}

TEST(ReadableLine, ListsTheOutcomeOfEachPartOfATransaction) {
    const Json results = Json::parse(
        R"([{"ok": true, "path": "/b", "version": 0}, {"ok": true, "version": 3},
            {"ok": false, "error": "bad_version"}])");
    EXPECT_EQ(read({{"event", "reply"}, {"results", results}}),
              "reply  results ok /b, ok, bad_version\n");
}

TEST(DescribedEvent, UsesCommandLineOptionNamesInReasons) {
    ActionMissed missed;
    missed.reason = "state MemberOptions::clock_error";
    EXPECT_EQ(describe_event(missed)->at("reason"), "state --clock-error-us");
    const DiskChanged disk{DiskState::failed, "choose another GroupSpec::durable"};
    EXPECT_EQ(describe_event(disk)->at("sentence"), "choose another --data-dir");
}

TEST(ErrorWord, DistinguishesARefusalFromAnUnknownOutcome) {
    EXPECT_EQ(error_word(ErrorCode::refused), "refused");
    EXPECT_EQ(error_word(ErrorCode::lost), "unknown_outcome");
}

TEST(ReadableLine, EscapesTerminalControlCharacters) {
    EXPECT_EQ(read({{"event", "message"}, {"data", "a\nb \x1b[2J \x7f \xc2\x9b \xc3\xa9"}}),
              "message  data a b \\x1b[2J \\u007f \\u009b \xc3\xa9\n");
}

}  // namespace
}  // namespace quorate::apps
