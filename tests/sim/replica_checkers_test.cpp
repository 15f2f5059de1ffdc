// Tests the ReplicasAgree checker.
#include <gtest/gtest.h>

#include "tests/sim/rules/replicas_agree.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {
namespace {

TEST(ReplicasAgreeChecker, DetectsDivergenceDuplicateCommandsWrongRepliesAndStaleReads) {
    const IncarnationId in{1, 1};
    const IncarnationId next{2, 2};
    const MemberId sender{3, 3};
    ReplicasAgree history(true);
    const auto first = history.apply("r", in, 0, "x", {5, sender, 100});
    const auto second = history.apply("r", in, first, "y", {7, sender, 100});
    history.acknowledge(in, 7, sender, "y");
    history.check_read("r", in, second, 1);
    history.check_reply("r", in, 7, second);

    EXPECT_THROW(history.apply("r", in, 0, "x", {5, sender, 101}), RuleBroken);
    EXPECT_THROW(history.apply("r", in, 0, "y", {7, sender, 100}), RuleBroken);
    EXPECT_THROW(history.apply("r", in, second, "x", {8, sender, 100}), RuleBroken);
    EXPECT_THROW(history.apply("r", in, second, "z", {7, sender, 100}), RuleBroken);
    EXPECT_THROW(history.observe("r", in, 12345), RuleBroken);
    EXPECT_THROW(history.check_reply("r", in, 7, first), RuleBroken);
    EXPECT_THROW(history.check_read("r", in, first, 1), RuleBroken);
    EXPECT_THROW(history.check_read("r", next, first, 1), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim
