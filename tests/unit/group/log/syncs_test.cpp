// A sync queries the leader's commit index, and completes once the member has applied it.
#include "group/log/syncs.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// Member 1, which follows member 2.
struct Syncing : AmongOthers {
    Syncing() : AmongOthers(3) {
        enter(3);
        raft::Append append;
        append.term = known.term() + 1;
        known.raft->receive(context.time, consensus::member(2), append);
        pump();
    }

    Syncs syncs{services};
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
    EXPECT_EQ(here.sent<wire::Sync>().size(), 1u);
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
        Syncs syncs(here.services);
        syncs.ask(1);
        syncs.on_turn();
        return syncs;
    };
    const std::uint64_t former_round = start_and_ask(1).round();
    Syncs restarted = start_and_ask(2);
    restarted.answered(former_round, 16);
    restarted.applied(16);
    EXPECT_TRUE(here.told<RequestDone>().empty());
    restarted.answered(restarted.round(), 19);
    restarted.applied(19);
    EXPECT_EQ(here.told<RequestDone>().size(), 1u);
}

TEST(Syncs, RepeatAnUnansweredQuery) {
    Syncing here;
    here.syncs.ask(1);
    here.syncs.on_turn();
    here.pass(here.run(here.syncs, Timer::syncs) - here.context.now());
    here.syncs.on_turn();
    const auto asked = here.sent<wire::Sync>();
    ASSERT_EQ(asked.size(), 2u);
    here.syncs.answered(asked[1].body.round, 7);
    here.syncs.answered(asked[0].body.round, 9);  // a late reply to the first query is ignored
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
