// Tests the invariant checkers for request outcomes and membership events.
#include <gtest/gtest.h>

#include "tests/sim/rules/answers_match.h"
#include "tests/sim/rules/company_told.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/rules/syncs_true.h"

namespace quorate::sim::told_checkers {
namespace {

const IncarnationId incarnation{1, 1};
const MemberId ann{1, 1};
const MemberId bob{2, 2};
const MemberId cem{3, 3};
constexpr Life life = 1;

RequestDone done(RequestId request) {
    RequestDone answer;
    answer.request = request;
    return answer;
}

RequestDone failed(RequestId request) {
    RequestDone answer = done(request);
    answer.error = Error{ErrorCode::no_quorum, "nobody could say"};
    return answer;
}

TEST(SyncsTrue, detects_a_sync_that_completes_before_its_entries_are_applied) {
    SyncsTrue rule;
    rule.committed(incarnation, 7);
    for (RequestId request = 1; request <= 4; ++request) rule.asked(life, request, incarnation);
    rule.committed(incarnation, 9);  // committed after the syncs began, so they may miss it
    EXPECT_NO_THROW(rule.answered(life, done(1), incarnation, 7));
    EXPECT_THROW(rule.answered(life, done(2), incarnation, 6), RuleBroken);
    RequestDone boasts = done(3);
    boasts.index = 9;
    EXPECT_THROW(rule.answered(life, boasts, incarnation, 6), RuleBroken);
    EXPECT_NO_THROW(rule.answered(life, failed(4), incarnation, 0));
    EXPECT_NO_THROW(rule.answered(life, done(5), incarnation, 0));  // request 5 is not a sync
}

TEST(SyncsTrue, ignores_a_sync_from_an_earlier_incarnation) {
    SyncsTrue rule;
    const IncarnationId next{8, 8};
    rule.committed(incarnation, 7);
    rule.asked(life, 1, incarnation);
    EXPECT_NO_THROW(rule.answered(life, done(1), next, 2));
}

TEST(AnswersMatch, detects_an_answer_to_the_wrong_question) {
    AnswersMatch rule;
    const auto ask = [&](RequestId request, const char* question) {
        io::Ask asked;
        asked.request = request;
        asked.to = bob;
        asked.data = Payload(question);
        rule.asked(life, asked);
    };
    const auto answer = [](RequestId request, const char* question) {
        RequestDone answered = done(request);
        answered.data = AnswersMatch::answer_to(Payload(question));
        return answered;
    };
    ask(1, "how warm");
    ask(2, "how fast");
    ask(3, "how much");
    EXPECT_EQ(rule.answered(life, answer(1, "how warm")), bob);
    EXPECT_THROW(rule.answered(life, answer(2, "how much")), RuleBroken);
    EXPECT_EQ(rule.answered(life, failed(3)), std::nullopt);
    // Request 4 was never made, so the checker ignores its answer.
    EXPECT_EQ(rule.answered(life, answer(4, "anything")), std::nullopt);
}

TEST(CompanyTold, detects_duplicate_or_spurious_join_and_leave_events) {
    CompanyTold rule;
    rule.begins(life);
    rule.joined(life, bob, true);
    EXPECT_THROW(rule.joined(life, bob, true), RuleBroken);
    EXPECT_THROW(rule.joined(life, cem, false), RuleBroken);  // cem never existed
    rule.left(life, bob);
    EXPECT_THROW(rule.left(life, bob), RuleBroken);
    EXPECT_NO_THROW(rule.joined(life, bob, true));
    rule.ends(life);
    EXPECT_NO_THROW(rule.left(life, cem));  // not checked after ends()
}

TEST(CompanyTold, detects_a_message_from_a_peer_whose_join_was_not_reported) {
    CompanyTold rule;
    rule.begins(life);
    rule.joined(life, bob, true);
    EXPECT_NO_THROW(rule.heard(life, ann, ann));
    EXPECT_NO_THROW(rule.heard(life, ann, bob));
    EXPECT_THROW(rule.heard(life, ann, cem), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim::told_checkers
