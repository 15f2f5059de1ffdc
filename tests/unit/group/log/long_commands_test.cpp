// Tests that forwarding retries, proposing client requests and waiting for the disk each do a
// bounded amount of work per loop iteration.
#include <gtest/gtest.h>

#include "consensus/ordered_bytes.h"
#include "group/log/proposer.h"
#include "group/sessions/client_proxy.h"
#include "tests/integration/steady/allocations.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

/// Member 1, which follows member 2.
struct LongCommands : AmongOthers, ::testing::Test {
    LongCommands() : AmongOthers(3) {
        enter(3);
        watch.entered();
        raft::Append append;
        append.term = known.term() + 1;
        known.raft->receive(context.time, consensus::member(2), append);
        pump();
        polls.emplace(context, clocks, *known.machine, [](const consensus::Command&) {});
        context.options.level = known.machine->level();  // Keeps RaiseLevel out of the log.
        appender.emplace(services, clocks, *polls);
        proposer.entered(*appender, forwarder);
    }

    std::optional<PollManager> polls;
    std::optional<Appender> appender;
    Forwarder forwarder{services, [](RequestId) {}};
    Proposer proposer{services, watch};
};

TEST_F(LongCommands, RetryForwardsThePreparedCopyWithoutEncodingItAgain) {
    const Payload data(std::string(100'001, 'x'));
    io::SendOrdered message{7, data};
    proposer.send_ordered(message);
    forwarder.flush();
    ASSERT_EQ(sent<wire::Proposals>().size(), 1u);
    proposer.fail_all("the outcome is unknown");

    StagedCopy staged(proposer.message_to_retry(7), consensus::ordered_head_bytes);
    ASSERT_TRUE(staged.advance(context.copy_budget));
    const std::size_t left = context.copy_budget.left();
    proposer.retry({8, 7}, &staged);
    EXPECT_EQ(context.copy_budget.left(), left) << "it is not encoded once more";
    forwarder.flush();
    const auto frames = sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1u);
    const auto again =
        std::get<consensus::OrderedMessage>(*consensus::decode(frames[0].body.each[0].command));
    EXPECT_TRUE(again.again);
    EXPECT_EQ(again.request, 7u);
    EXPECT_TRUE(again.data == data);
}

TEST_F(LongCommands, EachIterationProposesClientRequestsUpToTheCopyBudgetButAtLeastOne) {
    std::size_t proposed = 0;
    ClientProxy desk(
        services,
        [&](std::uint64_t, consensus::Command&) {
            ++proposed;
            context.copy_budget.charge(100);
            return true;
        },
        [](const wire::KeepClients&) {});
    io::ClientRequests requests;
    for (RequestId request = 1; request <= 10; ++request) {
        consensus::OpenClient open;
        open.request = request;
        requests.commands.emplace_back(open);
    }
    desk.asked(requests);
    const auto proposed_with = [&](std::size_t budget) {
        context.copy_budget = CopyBudget(budget);
        desk.on_turn();
        return std::exchange(proposed, 0);
    };
    EXPECT_EQ(proposed_with(300), 3u);
    EXPECT_EQ(proposed_with(0), 1u);
    EXPECT_EQ(proposed_with(10'000), 6u);
}

/// take_output() scans Raft's list of pending disk writes, so that list must not grow with each
/// loop iteration during a slow write.
TEST_F(LongCommands, IdleIterationsDuringADiskWriteAllocateNoMemory) {
    raft::Append append;
    append.term = known.term() + 1;
    known.raft->receive(context.time, consensus::member(2), append);
    ASSERT_TRUE(known.raft->take_output(context.time, {}).persists());
    (void)known.raft->take_output(context.time, {});
    const std::uint64_t before = steady::allocations();
    {
        const steady::Counting counting;
        for (int turn = 0; turn < 1000; ++turn) (void)known.raft->take_output(context.time, {});
    }
    EXPECT_EQ(steady::allocations(), before);
}

}  // namespace
}  // namespace quorate::group
