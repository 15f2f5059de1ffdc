// Linearizable reads (section 6.4), by a round of heartbeats.
#include <gtest/gtest.h>

#include "tests/unit/raft/cluster.h"

namespace quorate::raft::test {
namespace {

/// What take_output told of reads, which Solo's own turn() would throw away.
struct Reader {
    Solo& solo;
    std::vector<ReadReady> ready;
    std::vector<std::uint64_t> lost;

    void turn() {
        Output out = solo.raft.take_output(solo.now);
        ready.insert(ready.end(), out.reads_ready.begin(), out.reads_ready.end());
        lost.insert(lost.end(), out.reads_lost.begin(), out.reads_lost.end());
        for (Outgoing& message : out.send_now) solo.sent.push_back(std::move(message));
        solo.raft.persisted(solo.now, out.last_persisting);
        for (Outgoing& message : out.send_after_persist) solo.sent.push_back(std::move(message));
    }
    void acknowledge(std::uint64_t from) {
        solo.raft.receive(solo.now, member(from), solo.acknowledgement(from));
        turn();
    }
};

TEST(Reads, TakeOneRoundForAllThatWait) {
    Solo solo;
    solo.establish();
    Reader reader{solo, {}, {}};
    solo.wait(1ms);
    solo.forget();
    ASSERT_TRUE(solo.raft.read(solo.now, 1));
    ASSERT_TRUE(solo.raft.read(solo.now, 2));
    reader.turn();
    EXPECT_TRUE(reader.ready.empty());
    EXPECT_EQ(solo.count<Append>(2), 1u);
    EXPECT_EQ(solo.count<Append>(3), 1u);
    solo.wait(1ms);
    reader.acknowledge(2);
    ASSERT_EQ(reader.ready.size(), 2u);
    EXPECT_EQ(reader.ready[1].read, 2u);
}

TEST(Reads, TrustNoLease) {
    Solo solo;
    solo.establish();
    Reader reader{solo, {}, {}};
    solo.wait(1ms);
    ASSERT_TRUE(solo.raft.read(solo.now, 1));
    reader.turn();
    EXPECT_TRUE(reader.ready.empty());
    reader.acknowledge(3);
    EXPECT_EQ(reader.ready.size(), 1u);
}

TEST(Reads, AreNotConfirmedByAnswersToWhatWasAskedBefore) {
    Solo solo;
    solo.establish();
    solo.wait(60ms);
    solo.raft.tick(solo.now);
    Reader reader{solo, {}, {}};
    reader.turn();
    const AppendReply old = solo.acknowledgement(2);
    solo.wait(10ms);
    ASSERT_TRUE(solo.raft.read(solo.now, 1));
    reader.turn();
    solo.raft.receive(solo.now, member(2), old);
    reader.turn();
    EXPECT_TRUE(reader.ready.empty()) << "a later leader may have been elected since";
    reader.acknowledge(2);
    EXPECT_EQ(reader.ready.size(), 1u);
}

TEST(Reads, WaitForAnEntryOfTheLeadersOwnTerm) {
    Solo solo;
    solo.win_election();
    Reader reader{solo, {}, {}};
    solo.wait(1ms);
    ASSERT_TRUE(solo.raft.read(solo.now, 1));
    reader.turn();
    AppendReply heartbeat_only = solo.acknowledgement(2);
    heartbeat_only.match = 0;
    solo.raft.receive(solo.now, member(2), heartbeat_only);
    reader.turn();
    EXPECT_TRUE(reader.ready.empty()) << "what is committed is not known yet (section 6.4)";
    reader.acknowledge(2);
    ASSERT_EQ(reader.ready.size(), 1u);
    EXPECT_EQ(reader.ready[0].index, 1u);
}

TEST(Reads, AreLostWithTheLeadership) {
    Solo solo;
    solo.establish();
    Reader reader{solo, {}, {}};
    ASSERT_TRUE(solo.raft.read(solo.now, 5));
    solo.raft.receive(solo.now, member(2), append_of(9, 0, 0));
    reader.turn();
    EXPECT_TRUE(reader.ready.empty());
    EXPECT_EQ(reader.lost, std::vector<std::uint64_t>{5});
    const auto refused = solo.raft.read(solo.now, 6);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::not_leader);
}

TEST(Reads, AreBounded) {
    Options options = timing(1);
    options.max_reads = 2;
    Solo solo(options);
    solo.establish();
    ASSERT_TRUE(solo.raft.read(solo.now, 1));
    ASSERT_TRUE(solo.raft.read(solo.now, 2));
    EXPECT_EQ(solo.raft.read(solo.now, 3).error().code, ErrorCode::would_block);
}

TEST(Reads, OfASingleVoterNeedNobody) {
    Solo solo(timing(1), founding(members({1})));
    solo.raft.campaign(solo.now, Trigger::founding);
    solo.turn();
    Reader reader{solo, {}, {}};
    solo.wait(1ms);
    ASSERT_TRUE(solo.raft.read(solo.now, 1));
    reader.turn();
    EXPECT_EQ(reader.ready.size(), 1u);
}

/// Returns the confirmation of a follower whose log ends at the leader's `index`.
HeldEntry confirmation_at(const Solo& leader, Index index) {
    return {index, leader.raft.term(), 0, leader.raft.log().checksum_at(index)};
}

/// Starts a read for the member `from`, and returns its index if it needs no round, or else 0.
Index read_without_round(Solo& leader, std::uint64_t from, const HeldEntry& confirmation) {
    Reader reader{leader, {}, {}};
    leader.wait(1ms);
    EXPECT_TRUE(leader.raft.read(leader.now, 1, member(from), confirmation));
    reader.turn();
    return reader.ready.empty() ? 0 : reader.ready[0].index;
}

TEST(Reads, NeedNoRoundOnlyIfAVoterConfirmsAnEntryAndAllEntriesAreCommitted) {
    Solo solo(timing(1), founding(members({1, 2, 3}), members({4})));
    solo.establish();
    const Index committed = solo.propose();
    solo.acknowledge(2);
    const HeldEntry valid = confirmation_at(solo, committed);
    EXPECT_EQ(read_without_round(solo, 2, valid), committed);
    EXPECT_EQ(read_without_round(solo, 3, confirmation_at(solo, 1)), committed);

    const auto [index, term, token, checksum] = valid;
    EXPECT_EQ(read_without_round(solo, 2, {}), 0U);
    EXPECT_EQ(read_without_round(solo, 2, {index, term + 1, token, checksum}), 0U);
    EXPECT_EQ(read_without_round(solo, 2, {index, term - 1, token, checksum}), 0U);
    EXPECT_EQ(read_without_round(solo, 2, {index, term, token + 1, checksum}), 0U);
    EXPECT_EQ(read_without_round(solo, 2, {index, term, token, checksum + 1}), 0U);
    EXPECT_EQ(read_without_round(solo, 4, valid), 0U) << "a learner";
    solo.raft.compact(committed, Payload("state"), 0);
    EXPECT_EQ(read_without_round(solo, 2, confirmation_at(solo, 1)), 0U) << "a compacted entry";
    EXPECT_EQ(read_without_round(solo, 3, valid), committed);
    solo.raft.declare_dead(solo.now, member(3));
    EXPECT_EQ(read_without_round(solo, 3, valid), 0U);
    EXPECT_EQ(read_without_round(solo, 2, valid), committed);
    solo.propose();
    EXPECT_EQ(read_without_round(solo, 2, valid), 0U) << "an uncommitted entry";
}

TEST(Reads, NeedARoundDespiteAConfirmationBeforeTheFirstCommitOrWithFiveVoters) {
    Solo fresh;
    fresh.win_election();
    Reader reader{fresh, {}, {}};
    ASSERT_TRUE(fresh.raft.read(fresh.now, 1, member(2), confirmation_at(fresh, 0)));
    reader.turn();
    EXPECT_TRUE(reader.ready.empty());

    Solo of_five(timing(1), founding(members({1, 2, 3, 4, 5})));
    of_five.establish();
    ASSERT_TRUE(of_five.raft.established());
    EXPECT_EQ(read_without_round(of_five, 2, confirmation_at(of_five, 1)), 0U);
}

TEST(Reads, AreConfirmedOnlyByAFollowerThatCanPromiseAndHasAnEntryOfItsTerm) {
    Options options = timing(1);
    options.withhold_until = Solo::start().raw + 10ms;
    HardState state;
    state.term = 1;
    Solo solo(options, founding(members({1, 2, 3})), state, {command(1, 1)});
    EXPECT_TRUE(solo.raft.confirmation(solo.now) == HeldEntry{});
    solo.wait(10ms);
    Entry last = command(2, 1);
    last.checksum = 5;
    solo.hear(2, append_of(1, 1, 1, {last}));
    EXPECT_TRUE(solo.raft.confirmation(solo.now) == (HeldEntry{2, 1, 0, 5}));
    solo.hear(3, append_of(2, 2, 1));
    EXPECT_TRUE(solo.raft.confirmation(solo.now) == HeldEntry{});

    Solo leader;
    leader.establish();
    EXPECT_TRUE(leader.raft.confirmation(leader.now) == HeldEntry{});
}

}  // namespace
}  // namespace quorate::raft::test
