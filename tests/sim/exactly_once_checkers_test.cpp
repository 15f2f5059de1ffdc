// Shows that the checkers of propose() and submit_once() detect violations.
#include <gtest/gtest.h>

#include "tests/sim/rules/exactly_once.h"
#include "tests/sim/violated_rule.h"

namespace quorate::sim {
namespace {

TEST(ExactlyOnceCheckers, DetectASecondPollAndACommandWithoutItsYes) {
    const IncarnationId in{1, 1};
    const MemberId proposer{2, 1};
    ReplicasAgree history(false);
    ProposalsDecided rule;
    rule.asked({.poll = {3, 1}, .topic = "P", .requester = proposer});
    EXPECT_EQ(violated_rule([&] {
                  rule.asked({.poll = {3, 2}, .topic = "P", .requester = proposer});
              }),
              "a proposal opens one poll");
    rule.decided(in, 0, {.poll = {3, 1}, .outcome = Outcome::no, .index = 9}, history);
    EXPECT_EQ(violated_rule([&] {
                  rule.completed("P", {1, {}, 9, {3, 1}});
              }),
              "a proposer learns its poll's outcome");
    EXPECT_EQ(violated_rule([&] {
                  rule.applied(in, "P", {9, proposer});
              }),
              "a proposal is applied where it passes");
}

TEST(ExactlyOnceCheckers, DetectAGapAndAWrongReport) {
    ReplicasAgree history(false);
    const auto state = history.apply("a", {1, 1}, 0, "Smeter:5", {9, {2, 1}});
    EXPECT_EQ(violated_rule([&] { numbered::check_next("a", history, state, "Smeter:6"); }),
              "none");
    EXPECT_EQ(violated_rule([&] { numbered::check_next("a", history, state, "Smeter:7"); }),
              "a source's commands are consecutive");
    EXPECT_EQ(violated_rule([&] { numbered::check_last("a", history, state, "meter", 4); }),
              "last_sequence() matches the state");
    for (const char* command : {"Smeter:4", "Smeter:5", "Smeter:6"}) {
        EXPECT_EQ(violated_rule([&] { numbered::check_outcome("a", history, state, command, {}); }),
                  "submit_once() reports what became of a command");
    }
}

}  // namespace
}  // namespace quorate::sim
