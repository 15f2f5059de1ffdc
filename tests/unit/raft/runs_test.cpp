// The log stores runs of entries, which limits, truncation and compaction may split anywhere.
#include <gtest/gtest.h>

#include <span>

#include "base/random.h"
#include "raft/entry_bytes.h"
#include "tests/unit/payload_lists.h"
#include "tests/unit/raft/cluster.h"

namespace quorate::raft::test {
namespace {

Entries run_of_commands(Index index, Term term, const std::vector<std::string>& data) {
    Entries entries;
    entries.append(Run{term, index, EntryKind::command, 0, payload_list_of(data), nullptr});
    return entries;
}

/// Returns "DATA " for each entry.
std::string joined_data_of(const Entries& entries) {
    std::string text;
    for (const Entry& entry : entries) text.append(entry.data.view()).append(" ");
    return text;
}

bool is_same_entry(const Entry& one, const Entry& other) {
    return one.index == other.index && one.term == other.term && one.kind == other.kind &&
           one.checksum == other.checksum && one.data == other.data;
}

bool has_entries(const Entries& entries, std::span<const Entry> expected) {
    return entries.size() == expected.size() &&
           std::equal(entries.begin(), entries.end(), expected.begin(), expected.end(),
                      is_same_entry);
}

/// Appends the same random run to `entries` and `model`.
void append_random_run(base::Random& random, Entries& entries, std::vector<Entry>& model) {
    const Index index = model.empty() ? 1 + random.below(100) : model.back().index + 1;
    const auto checksum = static_cast<std::uint32_t>(1000 * random.below(3));
    std::vector<std::string> data(random.one_in(2) ? 1 : 1 + random.below(9));
    for (std::uint32_t i = 0; i < data.size(); ++i) {
        data[i] = std::to_string(random.below(2000));
        model.push_back(command(index + i, index, data[i]));
        model.back().checksum = checksum == 0 ? 0 : checksum + i;
    }
    entries.append(Run{index, index, EntryKind::command, checksum, payload_list_of(data), nullptr});
}

TEST(EntryRuns, MatchStdVectorUnderRandomOperations) {
    base::Random random(1);
    Entries entries;
    std::vector<Entry> model;
    for (int step = 0; step < 5000; ++step) {
        const auto cut = static_cast<std::size_t>(random.below(model.size() + 1));
        if (random.one_in(20)) {
            entries.drop_front(cut);
            model.erase(model.begin(), model.begin() + static_cast<std::ptrdiff_t>(cut));
        } else if (random.one_in(20)) {
            entries.shorten_to(cut);
            model.resize(cut);
        } else if (random.one_in(20)) {
            const Entries rest = entries.part(cut, model.size() - cut);
            entries = entries.part(0, cut);
            entries.append(rest);
        } else {
            append_random_run(random, entries, model);
        }
        ASSERT_TRUE(has_entries(entries, model)) << step;

        const auto position = static_cast<std::size_t>(random.below(model.size() + 1));
        const auto count = static_cast<std::size_t>(random.below(model.size() - position + 1));
        const auto expected = std::span<const Entry>(model).subspan(position, count);
        std::size_t bytes = 0;
        for (const Entry& entry : expected) bytes += entry.data.size();
        const Entries part = entries.part(position, count);
        ASSERT_TRUE(has_entries(part, expected)) << step;
        ASSERT_EQ(part.data_bytes(), bytes);
        ASSERT_EQ(entries.data_bytes(position, count), bytes);
        auto found = entries.find(position);
        ASSERT_TRUE(position < model.size() ? is_same_entry(*found, model[position])
                                            : found == entries.end());
        ASSERT_TRUE(position == 0 || is_same_entry(*--found, model[position - 1]));
    }
}

TEST(EntryRuns, SliceSplitsOnlyItsFirstRunToMeetTheByteLimit) {
    Log log(founding(members({1})));
    log.append(run_of_commands(1, 1, {"aa", "bb", "cc"}));
    log.append(run_of_commands(4, 1, {"dd", "ee"}));
    EXPECT_EQ(joined_data_of(log.slice(1, 9, 0)), "aa ");
    EXPECT_EQ(joined_data_of(log.slice(1, 9, 4)), "aa bb ");
    EXPECT_EQ(joined_data_of(log.slice(1, 9, 5)), "aa bb ");
    EXPECT_EQ(joined_data_of(log.slice(1, 9, 6)), "aa bb cc ");
    EXPECT_EQ(joined_data_of(log.slice(1, 9, 9)), "aa bb cc ");
    EXPECT_EQ(joined_data_of(log.slice(3, 9, 6)), "cc dd ee ");
    EXPECT_EQ(joined_data_of(log.slice(2, 3, 99)), "bb cc dd ");
    EXPECT_EQ(joined_data_of(log.slice(5, 9, 1)), "ee ");
    EXPECT_TRUE(log.slice(6, 9, 99).empty());
    EXPECT_EQ(log.data_bytes(1, 4), 6U);
}

TEST(EntryRuns, AreReplicatedInAppendsOfLimitedSize) {
    Cluster cluster(3);
    cluster.options.max_append_bytes = 4;
    for (std::uint64_t id = 1; id <= 3; ++id) cluster.start(id, founding(members({1, 2, 3})));
    const std::uint64_t leader = cluster.await_leader();
    cluster.run(100ms);
    std::string first_sent;
    cluster.passes = [&](std::uint64_t, std::uint64_t, const Message& message) {
        const auto* append = std::get_if<Append>(&message);
        if (append != nullptr && first_sent.empty()) first_sent = joined_data_of(append->entries);
        return true;
    };
    const Index last = *cluster.raft(leader).propose(
        cluster.now(), payload_list_of({"aa", "bb", "cc", "dd", "e"}));
    cluster.turn(leader);
    cluster.run(1s);
    EXPECT_EQ(first_sent, "aa bb ");
    EXPECT_TRUE(cluster.all_applied("e"));
    const Log& follower = cluster.raft(cluster.other_than({leader})).log();
    for (Index index = last - 4; index <= last; ++index) {
        EXPECT_TRUE(is_same_entry(follower.at(index), cluster.raft(leader).log().at(index)));
        EXPECT_NE(follower.checksum_at(index), 0U);
        EXPECT_NE(follower.checksum_at(index), follower.checksum_at(index - 1));
    }
}

TEST(EntryRuns, FollowerExtendsCommitsAndTruncatesInsideARun) {
    Solo solo;
    solo.hear(2, append_of(1, 0, 0, run_of_commands(1, 1, {"a", "b"})));
    solo.hear(2, append_of(1, 0, 0, run_of_commands(1, 1, {"a", "b", "c", "d", "e"}), 1));
    EXPECT_EQ(solo.raft.log().last_index(), 5U);
    EXPECT_EQ(joined_data_of(solo.applied), "a ");
    solo.hear(3, append_of(2, 3, 1, run_of_commands(4, 2, {"x", "y", "z"}), 5));
    EXPECT_EQ(joined_data_of(solo.applied), "a b c x y ");
    EXPECT_EQ(solo.raft.log().term_at(3), Term{1});
    EXPECT_EQ(solo.raft.log().term_at(4), Term{2});
}

TEST(EntryRuns, CompactionInsideARunKeepsTheRestAndItsChecksums) {
    Solo solo;
    solo.establish();
    ASSERT_EQ(*solo.raft.propose(solo.now, payload_list_of({"2", "3", "4", "5", "6"})), 6U);
    solo.turn();
    solo.acknowledge(2);
    const Log& log = solo.raft.log();
    const std::uint32_t checksum = log.checksum_at(2);
    EXPECT_EQ(solo.raft.compact(4, Payload("state"), 1).size(), 3U);
    ASSERT_EQ(log.first_index(), 4U);
    EXPECT_EQ(joined_data_of(log.slice(4, 9, 99)), "4 5 6 ");
    EXPECT_EQ(log.snapshot()->checksum, checksum + 2);
    for (std::uint32_t index = 3; index <= 6; ++index)
        EXPECT_EQ(log.checksum_at(index), checksum + index - 2);
}

TEST(EntryRuns, LeaderAcceptsTheCommandsThatBeginBelowTheUncommittedLimit) {
    for (const std::size_t extra : {0U, 1U}) {
        Options options = timing(1);
        options.max_uncommitted_bytes = counted_bytes(2, 2) + extra;
        Solo solo(options);
        solo.establish();
        const base::PayloadList run = payload_list_of({"a", "b", "c", "d"});
        for (const Index round : {1U, 2U}) {
            ASSERT_EQ(*solo.raft.propose(solo.now, run), 1 + round * (2 + extra));
            EXPECT_EQ(solo.raft.propose(solo.now, run).error().code, ErrorCode::would_block);
            solo.turn();
            solo.acknowledge(2);
        }
        EXPECT_EQ(solo.applied.back().data.view(), extra == 0 ? "b" : "c");
    }
}

TEST(HeldByAll, IsTheLowestMatchAtTheLastCommit) {
    Solo solo;
    solo.establish();
    solo.propose();
    solo.acknowledge(2);
    EXPECT_EQ(solo.raft.held_by_all(), 1U);
    const Index index = solo.propose();
    EXPECT_EQ(solo.last<Append>(3)->held_by_all, 1U);
    solo.acknowledge(3);
    ASSERT_EQ(solo.raft.commit_index(), index);
    EXPECT_EQ(solo.raft.held_by_all(), index - 1);
}

TEST(HeldByAll, WaitsForALearner) {
    Solo solo(timing(1), founding(members({1, 2, 3}), members({4})));
    solo.establish();
    const Index index = solo.propose();
    solo.acknowledge(2);
    ASSERT_EQ(solo.raft.commit_index(), index);
    EXPECT_EQ(solo.raft.held_by_all(), 0U);
}

TEST(HeldByAll, NeverExceedsAFollowersCommitIndex) {
    Solo solo;
    Append append = append_of(1, 0, 0, run_of_commands(1, 1, {"a", "b", "c"}), 2);
    for (const Index announced : {1U, 9U}) {
        append.held_by_all = announced;
        solo.hear(2, append);
        EXPECT_EQ(solo.raft.held_by_all(), std::min<Index>(announced, 2));
    }
}

}  // namespace
}  // namespace quorate::raft::test
