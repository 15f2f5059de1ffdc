// A sync queries the leader's commit index, and completes once the member has applied it.
#include "group/log/syncs.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

struct Syncing : OneMember {
    Syncing() : OneMember(3) {}

    std::vector<std::uint64_t> asked;  ///< the round number of each query
    Syncs syncs{context, [this](std::uint64_t round) { asked.push_back(round); }};
};

std::vector<RequestId> requests_of(const std::vector<RequestDone>& answers) {
    std::vector<RequestId> requests;
    for (const RequestDone& answer : answers) requests.push_back(answer.request);
    return requests;
}

TEST(Syncs, ShareOneQueryAndCompleteWhenItsIndexIsApplied) {
    Syncing here;
    here.syncs.ask(1);
    here.syncs.ask(2);
    here.syncs.on_turn();
    EXPECT_EQ(here.asked, std::vector<std::uint64_t>{1});
    here.syncs.answered(1, 40);
    here.syncs.applied(39);
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.syncs.applied(41);
    const auto answers = here.told<RequestDone>();
    EXPECT_EQ(requests_of(answers), (std::vector<RequestId>{1, 2}));
    EXPECT_EQ(answers[0].index, 41u);
    EXPECT_EQ(here.run(here.syncs, Timer::syncs), base::never);
}

TEST(Syncs, ReturnABackupsTicketOnlyWhenTheLeadersIndexIsApplied) {
    Syncing here;
    here.syncs.ask_for_backup(7);
    here.syncs.on_turn();
    here.syncs.ask_for_backup(9);
    here.syncs.answered(1, 40);
    here.syncs.applied(39);
    EXPECT_EQ(here.syncs.take_synced_ticket(), 0u);
    here.syncs.applied(40);
    EXPECT_EQ(here.syncs.take_synced_ticket(), 7u);
    EXPECT_EQ(here.syncs.take_synced_ticket(), 0u);
    EXPECT_TRUE(here.told<RequestDone>().empty());
}

TEST(Syncs, ReplyDoesNotCompleteASyncRequestedAfterItsQuery) {
    Syncing here;
    here.syncs.ask(1);
    here.syncs.on_turn();
    here.syncs.ask(2);
    here.syncs.answered(1, 40);
    here.syncs.applied(50);
    EXPECT_EQ(requests_of(here.told<RequestDone>()), std::vector<RequestId>{1});
    here.syncs.on_turn();
    here.syncs.answered(2, 51);
    here.syncs.applied(51);
    EXPECT_EQ(requests_of(here.told<RequestDone>()), std::vector<RequestId>{2});
}

TEST(Syncs, IgnoresAReplyToAQueryFromBeforeARestart) {
    Syncing here;
    const auto start_and_ask = [&](std::uint64_t run) {
        here.context.run = run;
        Syncs syncs(here.context, [&](std::uint64_t round) { here.asked.push_back(round); });
        syncs.ask(1);
        syncs.on_turn();
        return syncs;
    };
    start_and_ask(1);
    Syncs restarted = start_and_ask(2);
    restarted.answered(here.asked[0], 16);
    restarted.applied(16);
    EXPECT_TRUE(here.told<RequestDone>().empty());
    restarted.answered(here.asked[1], 19);
    restarted.applied(19);
    EXPECT_EQ(here.told<RequestDone>().size(), 1u);
}

TEST(Syncs, RepeatAnUnansweredQuery) {
    Syncing here;
    here.syncs.ask(1);
    here.syncs.on_turn();
    here.pass(here.run(here.syncs, Timer::syncs) - here.context.now());
    here.syncs.on_turn();
    ASSERT_EQ(here.asked.size(), 2u);
    here.syncs.answered(here.asked[1], 7);
    here.syncs.answered(here.asked[0], 9);  // a late reply to the first query is ignored
    here.syncs.applied(7);
    EXPECT_EQ(here.told<RequestDone>().size(), 1u);
}

TEST(Syncs, FailWithNoQuorumAfterATimeout) {
    Syncing here;
    here.syncs.ask(1);
    here.pass(5s);
    here.syncs.on_turn();
    const auto answers = here.told<RequestDone>();
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_EQ(answers[0].error->code, ErrorCode::no_quorum);
}

}  // namespace
}  // namespace quorate::group
