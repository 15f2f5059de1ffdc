// What must be on disk before what leaves (section 3.8), with a store that takes its time.
#include <gtest/gtest.h>

#include "tests/unit/raft/cluster.h"

namespace quorate::raft::test {
namespace {

template <class Kind>
std::size_t count_of(const std::vector<Outgoing>& messages) {
    std::size_t count = 0;
    for (const Outgoing& outgoing : messages) {
        count += std::holds_alternative<Kind>(outgoing.message);
    }
    return count;
}

TEST(Persistence, AVoteLeavesOnlyAfterIt) {
    Solo solo;
    solo.raft.receive(solo.now, member(2), vote_for(3));
    const Output out = solo.raft.take_output(solo.now);
    ASSERT_TRUE(out.hard_state);
    EXPECT_EQ(*out.hard_state, (HardState{3, member(2)}));
    EXPECT_TRUE(out.send_now.empty());
    EXPECT_EQ(count_of<ElectionReply>(out.send_after_persist), 1u);
}

TEST(Persistence, AnAcknowledgementLeavesOnlyAfterIt) {
    Solo solo;
    solo.raft.receive(solo.now, member(2), append_of(1, 0, 0, {command(1, 1)}, 1));
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_EQ(out.entries.size(), 1u);
    EXPECT_EQ(out.last_persisting, 1u);
    EXPECT_EQ(out.committed.size(), 1u);
    EXPECT_TRUE(out.send_now.empty());
    EXPECT_EQ(count_of<AppendReply>(out.send_after_persist), 1u);
    const Output next = solo.raft.take_output(solo.now);
    EXPECT_TRUE(next.entries.empty() && next.send_after_persist.empty() && next.committed.empty())
        << "everything is given out once";
}

TEST(Persistence, WhatIsCommittedIsGivenOutInPortions) {
    Solo solo;
    solo.raft.receive(solo.now, member(2),
                      append_of(1, 0, 0, {command(1, 1), command(2, 1), command(3, 1)}, 3));
    EXPECT_TRUE(solo.raft.take_output(solo.now, {}, 0).committed.empty());
    for (const Index index : {1u, 2u, 3u}) {
        EXPECT_LT(solo.raft.handed_out(), solo.raft.commit_index());
        const Output out = solo.raft.take_output(solo.now, {}, 1);
        ASSERT_EQ(out.committed.size(), 1u) << "one comes however long it is";
        EXPECT_EQ(out.committed.front().index, index);
    }
    EXPECT_EQ(solo.raft.handed_out(), 3u);
    EXPECT_TRUE(solo.raft.take_output(solo.now).idle());
}

TEST(Persistence, ACandidateAsksOnlyWhenItsOwnVoteIsOnDisk) {
    Solo solo;
    solo.raft.campaign(solo.now, Trigger::founding);
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_EQ(*out.hard_state, (HardState{1, member(1)}));
    EXPECT_TRUE(out.send_now.empty());
    EXPECT_EQ(count_of<ElectionRequest>(out.send_after_persist), 2u);
}

TEST(Persistence, ALeaderSendsBeforeItsDiskIsDoneButCountsItselfOnlyAfter) {
    Solo solo;
    solo.establish();
    ASSERT_TRUE(solo.raft.propose(solo.now, Payload("x")));
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_EQ(count_of<Append>(out.send_now), 2u);
    AppendReply reply;
    reply.term = solo.raft.term();
    reply.accepted = reply.promise = true;
    reply.match = 2;
    reply.sent = solo.now.elapsed;
    solo.raft.receive(solo.now, member(2), reply);
    EXPECT_EQ(solo.raft.commit_index(), 1u) << "it and one other, but its own is not on disk";
    solo.raft.persisted(solo.now, out.last_persisting);
    EXPECT_EQ(solo.raft.commit_index(), 2u);
}

/// A follower in term 1 that holds 1 on disk, and 2 on its way there since a while.
struct OnASlowDisk : Solo {
    OnASlowDisk() {
        hear(2, append_of(1, 0, 0, {command(1, 1)}));
        raft.receive(now, member(2), append_of(1, 1, 1, {command(2, 1)}));
        under_way = raft.take_output(now);
        wait(25ms);
    }
    /// What is answered to `message`: at once, or when the disk is done.
    std::vector<AppendReply> answers(const Message& message, bool at_once) {
        raft.receive(now, member(2), message);
        const Output out = raft.take_output(now);
        std::vector<AppendReply> found;
        for (const Outgoing& each : at_once ? out.send_now : out.send_after_persist) {
            found.push_back(std::get<AppendReply>(each.message));
        }
        return found;
    }
    Output under_way;
};

TEST(Persistence, ASlowDiskHoldsUpNoAnswerButWhatItClaims) {
    EXPECT_TRUE(OnASlowDisk().under_way.send_now.empty());
    for (const Append& heartbeat : {append_of(1, 2, 1), append_of(1, 2, 1, {command(3, 1)})}) {
        const std::vector<AppendReply> now = OnASlowDisk().answers(heartbeat, true);
        ASSERT_EQ(now.size(), 1u);
        EXPECT_TRUE(now[0].accepted && now[0].promise);
        EXPECT_EQ(now[0].match, 1u) << "the 2 is not there yet";
        const std::vector<AppendReply> later = OnASlowDisk().answers(heartbeat, false);
        ASSERT_EQ(later.size(), 1u);
        EXPECT_EQ(later[0].match, 2u + heartbeat.entries.size());
    }
    const Append of_what_is_there = append_of(1, 1, 1);
    EXPECT_EQ(OnASlowDisk().answers(of_what_is_there, true).size(), 1u);
    EXPECT_TRUE(OnASlowDisk().answers(of_what_is_there, false).empty()) << "all is said";
}

TEST(Persistence, RepliesAheadOfTheDiskOnlyWhileThePreviousWriteWasSlow) {
    OnASlowDisk solo;
    solo.raft.persisted(solo.now, solo.under_way.last_persisting);
    const std::vector<AppendReply> ahead = solo.answers(append_of(1, 2, 1, {command(3, 1)}), true);
    ASSERT_EQ(ahead.size(), 1u);
    EXPECT_TRUE(ahead[0].promise);
    EXPECT_EQ(ahead[0].match, 2u);
    solo.wait(1ms);
    solo.raft.persisted(solo.now, 3);
    EXPECT_TRUE(solo.answers(append_of(1, 3, 1, {command(4, 1)}), true).empty());
}

TEST(Persistence, AcknowledgesTheArrivalOfBulkDataUnlessTheDiskIsFast) {
    const auto replies_ahead = [](Nanos write_time, std::size_t bytes) {
        OnASlowDisk solo;
        solo.raft.persisted(solo.now, solo.under_way.last_persisting);
        solo.answers(append_of(1, 2, 1, {command(3, 1)}), true);
        solo.wait(write_time);
        solo.raft.persisted(solo.now, 3);
        Entry entry = command(4, 1);
        entry.data = Payload(std::string(bytes, 'x'));
        const std::vector<AppendReply> ahead = solo.answers(append_of(1, 3, 1, {entry}), true);
        for (const AppendReply& reply : ahead) EXPECT_EQ(reply.match, 3U);
        return !ahead.empty();
    };
    const std::size_t smallest_piece =
        base::SendWindow().next_piece({}, {30ms, 65536, 65536, /*copies=*/100});
    EXPECT_TRUE(replies_ahead(10ms, smallest_piece));
    EXPECT_FALSE(replies_ahead(10ms, 100));
    EXPECT_FALSE(replies_ahead(1ms, 2048));
}

TEST(Persistence, ASlowDiskHoldsUpNoRefusal) {
    const Append beyond_the_log = append_of(1, 7, 1);
    const std::vector<AppendReply> now = OnASlowDisk().answers(beyond_the_log, true);
    ASSERT_EQ(now.size(), 1u);
    EXPECT_FALSE(now[0].accepted);
    EXPECT_TRUE(OnASlowDisk().answers(beyond_the_log, false).empty());
}

TEST(Persistence, WhatIsTakenBackIsNotClaimedFromASlowDisk) {
    OnASlowDisk solo;
    solo.raft.persisted(solo.now, solo.under_way.last_persisting);
    // The same leader can't contradict itself: the next one does, whose term is on disk by now.
    solo.raft.receive(solo.now, member(3), append_of(2, 0, 0));
    solo.turn();
    solo.raft.receive(solo.now, member(3), append_of(2, 1, 1, {command(2, 2)}));
    (void)solo.raft.take_output(solo.now);
    solo.wait(25ms);
    solo.raft.receive(solo.now, member(3), append_of(2, 2, 2));
    const Output out = solo.raft.take_output(solo.now);
    ASSERT_EQ(out.send_now.size(), 1u);
    EXPECT_EQ(std::get<AppendReply>(out.send_now[0].message).match, 1u);
}

TEST(Persistence, ATermOnItsWayHoldsUpEveryAnswer) {
    OnASlowDisk solo;
    solo.raft.receive(solo.now, member(3), append_of(2, 2, 1));
    (void)solo.raft.take_output(solo.now);
    solo.wait(5s);
    solo.raft.receive(solo.now, member(3), append_of(2, 2, 1));
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_TRUE(out.send_now.empty());
    EXPECT_EQ(count_of<AppendReply>(out.send_after_persist), 1u);
}

TEST(Persistence, WhoHasNothingOnDiskYetAnswersNothing) {
    Solo solo;
    solo.raft.begins_unsaved(solo.now);
    solo.wait(5s);
    solo.raft.receive(solo.now, member(2), append_of(1, 0, 0));
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_TRUE(out.send_now.empty());
    EXPECT_EQ(count_of<AppendReply>(out.send_after_persist), 1u);
}

TEST(Persistence, TwoOthersAreEnoughWithoutTheLeadersDisk) {
    Solo solo;
    solo.establish();
    ASSERT_TRUE(solo.raft.propose(solo.now, Payload("x")));
    (void)solo.raft.take_output(solo.now);
    AppendReply reply;
    reply.term = solo.raft.term();
    reply.accepted = reply.promise = true;
    reply.match = 2;
    reply.sent = solo.now.elapsed;
    solo.raft.receive(solo.now, member(2), reply);
    solo.raft.receive(solo.now, member(3), reply);
    EXPECT_EQ(solo.raft.commit_index(), 2u);
}

TEST(Persistence, ASingleVoterLeadsOnceItsTermIsOnDisk) {
    Solo solo(timing(1), founding(members({1}), members({2})));
    solo.raft.campaign(solo.now, Trigger::founding);
    const Term term = solo.raft.term();
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_TRUE(out.hard_state);
    EXPECT_TRUE(out.send_now.empty() && out.send_after_persist.empty());
    solo.raft.persisted(solo.now, out.last_persisting, term - 1);  // something before it
    EXPECT_EQ(solo.raft.role(), Role::candidate) << "killed now, it would lead that term again";
    solo.raft.persisted(solo.now, out.last_persisting, term);
    ASSERT_EQ(solo.raft.role(), Role::leader);
    ASSERT_TRUE(solo.raft.propose(solo.now, Payload("x")));
    const Output next = solo.raft.take_output(solo.now);
    EXPECT_EQ(count_of<Append>(next.send_now), 1u);
    EXPECT_EQ(solo.raft.commit_index(), 0u);
    solo.raft.persisted(solo.now, next.last_persisting, term);
    EXPECT_EQ(solo.raft.commit_index(), 2u);
}

/// Makes a follower of 3 the leader of term 3, with the vote of 2, while the disk does nothing.
void lead_without_disk(Solo& solo) {
    ElectionReply grant;
    grant.term = 3;
    grant.granted = true;
    solo.raft.declare_dead(solo.now, member(3));
    solo.wait(25ms);
    solo.raft.tick(solo.now);
    grant.sent = solo.now.elapsed;
    for (const bool pre_vote : {true, false}) {
        grant.pre_vote = pre_vote;
        solo.raft.receive(solo.now, member(2), grant);
    }
    ASSERT_EQ(solo.raft.role(), Role::leader);
}

TEST(Persistence, WhatIsTakenBackIsSaidAndDoesNotCountAsOnDisk) {
    for (const bool disk_was_faster : {true, false}) {
        Solo solo;
        solo.raft.receive(solo.now, member(2),
                          append_of(1, 0, 0, {command(1, 1), command(2, 1), command(3, 1)}));
        const Output first = solo.raft.take_output(solo.now);
        if (disk_was_faster) solo.raft.persisted(solo.now, first.last_persisting);
        solo.raft.receive(solo.now, member(3), append_of(2, 1, 1, {command(2, 2)}));
        const Output second = solo.raft.take_output(solo.now);
        EXPECT_EQ(second.truncate_from, 2u);
        ASSERT_EQ(second.entries.size(), 1u);
        EXPECT_EQ(second.last_persisting, 2u);
        if (!disk_was_faster) solo.raft.persisted(solo.now, first.last_persisting);
        lead_without_disk(solo);
        EXPECT_EQ(solo.raft.match_index(member(1)), 1u) << "the 2 on disk is not the 2 of term 2";
        solo.raft.persisted(solo.now, second.last_persisting);
        EXPECT_EQ(solo.raft.match_index(member(1)), 2u);
    }
}

TEST(Persistence, EntriesTakenBackBeforeTheyLeftAreNeverSeen) {
    Solo solo;
    solo.raft.receive(solo.now, member(2), append_of(1, 0, 0, {command(1, 1), command(2, 1)}));
    solo.raft.receive(solo.now, member(3), append_of(2, 0, 0, {command(1, 2)}));
    const Output out = solo.raft.take_output(solo.now);
    EXPECT_FALSE(out.truncate_from);
    ASSERT_EQ(out.entries.size(), 1u);
    EXPECT_EQ(out.entries[0].term, 2u);
}

}  // namespace
}  // namespace quorate::raft::test
