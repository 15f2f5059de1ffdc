// Tests that co_await in the coroutines example returns a request's outcome, a vote's result, or an
// immediate refusal.
#include <gtest/gtest.h>

#include "members.h"

namespace quorate::blackbox {
namespace {

TEST(CoroutinesExample, resumes_each_coroutine_with_the_result_of_its_own_request) {
    Members members("coroutines");
    ExampleMember& anna = members.start("anna", {"anna", "open breaker 7"});
    anna.await("announcement: failed: .+");  // anna alone cannot elect a leader
    ExampleMember& bert = members.start("bert", {"bert", "close breaker 7"});
    // carl's text fits in a message, but exceeds the 64 KiB limit of a vote's topic, so
    // request_vote() rejects it immediately.
    ExampleMember& carl = members.start("carl", {"carl", std::string(70'000, 'x')});

    anna.await("announcement: committed at index [1-9][0-9]*");
    anna.await("vote: yes");
    anna.await("action: yes");
    bert.await("vote: no");
    carl.await("vote: failed: .*topic.*");
    carl.await("announcement: committed at .*");  // the coroutine continues after the refusal
    for (auto& [name, member] : members.all()) member->await("acting: open breaker 7");

    members.end_all();
    EXPECT_TRUE(anna.all("vote: (no)").empty());
    EXPECT_TRUE(bert.all("(vote: yes|action: .*)").empty());
}

}  // namespace
}  // namespace quorate::blackbox
