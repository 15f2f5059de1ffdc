// The leader's forecast of the state at the end of its log.
#include "group/log/log_forecast.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

/// Member 1, which leads and commits nothing.
struct LogForecasts : AmongOthers, ::testing::Test {
    LogForecasts() : AmongOthers(3) {
        enter(3);
        known.raft->lead_as_founder(context.time);
    }
    static consensus::Command message_with(const consensus::AddressedCommand& addressed,
                                           bool for_machine = true) {
        std::string bytes(addressed.size(), '\0');
        addressed.write(bytes.data());
        consensus::OrderedMessage message;
        message.from = consensus::member(1);
        message.request = 1;
        message.data = Payload(std::move(bytes));
        message.for_machine = for_machine;
        return message;
    }
    static consensus::Command removal_of(std::string_view machine) {
        return message_with({"", machine});
    }
    /// Appends `command` without reporting it to the forecast, and returns its index.
    raft::Index inherit_entry(const consensus::Command& command,
                              raft::EntryKind kind = raft::EntryKind::application) {
        return *known.raft->propose(context.time, consensus::encode(command), kind);
    }
    raft::Index append(const consensus::Command& command) {
        const raft::Index index = inherit_entry(command);
        forecast.appended(index, command);
        return index;
    }

    LogForecast forecast{known};
};

TEST_F(LogForecasts, FindTheLastUnappliedRemovalOfEachMachine) {
    append(message_with({"a", "a"}));
    append(message_with({"", "a"}, false));
    EXPECT_EQ(forecast.last_removal_of("a"), 0U);
    const raft::Index first = append(removal_of("a"));
    const raft::Index other = append(removal_of("b"));
    EXPECT_EQ(forecast.last_removal_of("a"), first);
    const raft::Index second = append(removal_of("a"));
    EXPECT_EQ(forecast.last_removal_of("a"), second);
    EXPECT_EQ(forecast.last_removal_of("b"), other);
    (void)known.machine->apply(other, known.raft->log().at(other).data);
    EXPECT_EQ(forecast.last_removal_of("b"), 0U);
    EXPECT_EQ(forecast.last_removal_of("a"), second);
}

TEST_F(LogForecasts, FollowALogThatChangedBetweenTwoTerms) {
    EXPECT_EQ(forecast.level(), known.machine->level());
    // Another leader has replaced this removal with entries of its own.
    forecast.appended(known.raft->log().last_index() + 1, removal_of("a"));
    const raft::Index index = inherit_entry(removal_of("b"));
    inherit_entry(consensus::RaiseLevel{consensus::newest_level}, raft::EntryKind::command);
    raft::Append append_of_next_term;
    append_of_next_term.term = known.term() + 1;
    known.raft->receive(context.time, consensus::member(2), append_of_next_term);
    EXPECT_EQ(forecast.last_removal_of("a"), 0U);
    EXPECT_EQ(forecast.last_removal_of("b"), index);
    EXPECT_EQ(forecast.level(), consensus::newest_level);
}

// A scan of the whole log for each query would decode five billion entries.
TEST_F(LogForecasts, AnswerAQueryAfterEachCommandOfALongBurst) {
    const raft::Index removal = append(removal_of("b"));
    for (int i = 0; i < 100'000; ++i) {
        append(message_with({"a", "1"}));
        ASSERT_EQ(forecast.last_removal_of("a"), 0U);
    }
    EXPECT_EQ(forecast.last_removal_of("b"), removal);
}

}  // namespace
}  // namespace quorate::group
