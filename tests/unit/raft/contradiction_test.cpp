// After disks are restored from older copies, a leader's log can conflict with entries that this
// member knows to be committed. The member detects this from the terms.
#include <gtest/gtest.h>

#include "tests/unit/raft/solo.h"

namespace quorate::raft::test {
namespace {

/// A follower that has received three committed entries of term 3 from its leader, member 2.
struct ContradictedFollower : testing::Test {
    static Options as_in_a_group() {
        Options options = timing(1);
        options.senders_are_authenticated = false;
        return options;
    }
    static InstallSnapshot state_at(Term of_leader, Index index, Term term) {
        auto state = std::make_shared<Snapshot>(*founding(members({1, 2, 3})));
        state->index = index;
        state->term = term;
        return InstallSnapshot{of_leader, state, {}};
    }
    ContradictedFollower() {
        solo.hear(2, append_of(3, 0, 0, {command(1, 3), command(2, 3), command(3, 3)}, 3));
        solo.forget();
    }
    /// Delivers `message` from a new leader, member 3. Returns true if the member detects a
    /// conflict.
    bool is_by(const Message& message) {
        solo.hear(3, message);
        return solo.raft.contradicted_since() == solo.now.monotonic;
    }

    Solo solo{as_in_a_group()};
};

TEST_F(ContradictedFollower, DetectsAnAppendThatConflictsWithCommittedTerms) {
    EXPECT_TRUE(is_by(append_of(5, 0, 0, {command(1, 5)})));
    EXPECT_TRUE(is_by(append_of(6, 2, 2)));
    EXPECT_TRUE(is_by(append_of(7, 9, 2))) << "terms never fall along a log";
    EXPECT_FALSE(is_by(append_of(8, 9, 5))) << "it lacks what comes before";
    EXPECT_FALSE(is_by(append_of(9, 3, 3, {command(4, 9)})));
    EXPECT_EQ(solo.raft.log().term_at(3), 3u);
}

TEST_F(ContradictedFollower, DetectsAnotherLeaderOfTheSameTermAlsoAfterCompaction) {
    const auto noop = [](std::uint32_t token) {
        return Entry{4, 4, EntryKind::noop, 0, noop_data(token), nullptr};
    };
    const auto heartbeat = [](Term term, std::uint32_t token) {
        Append append = append_of(term, 4, 4, {}, 4);
        append.prev_token = token;
        return append;
    };
    solo.hear(2, append_of(4, 3, 3, {noop(0x81828384)}, 3));
    EXPECT_TRUE(is_by(append_of(5, 3, 3, {noop(7)}, 3)));
    EXPECT_TRUE(is_by(heartbeat(6, 7)));
    EXPECT_FALSE(is_by(heartbeat(7, 0))) << "an older leader sends no token";
    solo.raft.compact(4, Payload("all"), 0);
    EXPECT_EQ(solo.raft.log().snapshot()->terms.token_of(4), 0x81828384);
    EXPECT_TRUE(is_by(heartbeat(8, 7)));
    EXPECT_FALSE(is_by(heartbeat(9, 0x81828384)));
}

TEST_F(ContradictedFollower, DetectsALaterSnapshotWhoseHistoryLacksACommittedEntry) {
    const auto with_term_5_from = [](Index first) {
        Snapshot snapshot = *state_at(5, 90, 5).snapshot;
        snapshot.terms = {{{3, 1}, {5, first}}};
        return InstallSnapshot{5, std::make_shared<Snapshot>(snapshot), {}};
    };
    EXPECT_TRUE(is_by(with_term_5_from(3)));
    EXPECT_EQ(solo.raft.commit_index(), 3U);
    EXPECT_FALSE(is_by(with_term_5_from(4)));
    EXPECT_EQ(solo.raft.commit_index(), 90U);
}

TEST_F(ContradictedFollower, DetectsAHigherTermInTheCompactedPrefix) {
    solo.raft.compact(3, Payload("all"), 0);
    EXPECT_FALSE(is_by(append_of(5, 1, 3)));
    EXPECT_TRUE(is_by(append_of(6, 1, 4)));
}

TEST_F(ContradictedFollower, DetectsASnapshotThatConflictsWithCommittedTerms) {
    EXPECT_TRUE(is_by(state_at(5, 2, 4)));
    EXPECT_EQ(solo.count<AppendReply>(3), 0u) << "nothing of it is acknowledged";
    EXPECT_TRUE(is_by(state_at(6, 9, 2)));
    EXPECT_FALSE(is_by(state_at(7, 2, 3)));
    EXPECT_FALSE(is_by(state_at(8, 9, 4)));
    EXPECT_EQ(solo.raft.commit_index(), 9u);
}

TEST_F(ContradictedFollower, ReportsAConflictUntilTheLeaderAgreesOrIsLost) {
    const Nanos since = solo.now.monotonic;
    ASSERT_TRUE(is_by(append_of(5, 2, 4)));
    solo.wait(50ms);
    solo.hear(3, append_of(5, 2, 4));
    EXPECT_EQ(solo.raft.contradicted_since(), since);
    solo.hear(3, append_of(5, 3, 3));
    EXPECT_EQ(solo.raft.contradicted_since(), base::never) << "somebody had forged that";

    ASSERT_TRUE(is_by(append_of(6, 2, 4)));
    while (solo.raft.leader()) solo.wait_for_timer();
    EXPECT_EQ(solo.raft.contradicted_since(), base::never);
}

TEST_F(ContradictedFollower, AgreementOnAnEarlierEntryDoesNotEndAConflict) {
    const Nanos since = solo.now.monotonic;
    ASSERT_TRUE(is_by(append_of(5, 2, 5)));
    solo.hear(3, append_of(5, 1, 3));
    EXPECT_EQ(solo.raft.contradicted_since(), since);
    solo.hear(3, state_at(5, 1, 3));
    EXPECT_EQ(solo.raft.contradicted_since(), since);
    solo.hear(3, state_at(5, 3, 3));
    EXPECT_EQ(solo.raft.contradicted_since(), base::never);
}

TEST_F(ContradictedFollower, AcknowledgesUncomparedEntriesOnlyUpToTheLeadersCommitIndex) {
    solo.hear(3, append_of(5, 1, 3));
    EXPECT_EQ(solo.last<AppendReply>(3)->match, 1u);
    solo.hear(3, state_at(5, 1, 3));
    EXPECT_EQ(solo.last<AppendReply>(3)->match, 1u);
    solo.hear(3, append_of(5, 1, 3, {}, 2));
    EXPECT_EQ(solo.last<AppendReply>(3)->match, 2u);
    solo.hear(3, append_of(5, 1, 3, {}, 9));
    EXPECT_EQ(solo.last<AppendReply>(3)->match, 3u);
}

}  // namespace
}  // namespace quorate::raft::test
