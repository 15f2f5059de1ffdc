// What a repair or recovery takes from a log that is damaged before the block of its last snapshot.
#include <gtest/gtest.h>

#include "codec/snapshot_image.h"
#include "storage/startup.h"
#include "tests/unit/consensus/group_story.h"
#include "tests/unit/storage/kept_log.h"

namespace quorate::storage {
namespace {

class DamagedBeforeASnapshot : public testing::Test {
protected:
    using Spans = std::vector<raft::TermHistory::Span>;

    /// Writes entries 1 to 3 in term 1 of the incarnation `first`, and then the block to damage.
    DamagedBeforeASnapshot() {
        EXPECT_TRUE(writer_.begin());
        enter(first, {});
        write({.entries = {{1, 1, raft::EntryKind::noop, 0, raft::noop_data(first_leader), nullptr},
                           {1, 2, raft::EntryKind::noop, 0, {}, nullptr},
                           {1, 3, raft::EntryKind::noop, 0, {}, nullptr}},
               .applied = 1});
        write({.entries = {{1, 4, raft::EntryKind::application, 0, Payload(victim), nullptr}}});
    }

    /// Returns a snapshot whose last entry is the first of the last term in `terms`.
    static std::shared_ptr<const raft::Snapshot> snapshot(IncarnationId incarnation, Spans terms) {
        consensus::Founding founding = consensus::founded_by(3, {.size = 3});
        founding.incarnation = incarnation;
        auto state = std::make_shared<raft::Snapshot>();
        state->index = terms.empty() ? 0 : terms.back().first;
        state->term = terms.empty() ? 0 : terms.back().term;
        state->terms.spans = std::move(terms);
        state->configuration.voters = {consensus::member(1)};
        state->state = raft::State(
            std::make_shared<const codec::SnapshotImage>(consensus::StateMachine(founding)));
        return state;
    }
    void enter(IncarnationId incarnation, Spans terms) {
        write({.self = consensus::member(1),
               .hard_state = raft::HardState{},
               .received = snapshot(incarnation, std::move(terms)),
               .incarnation = incarnation});
    }
    void write(const io::LogStore::Write& change) {
        ASSERT_TRUE(writer_.add(change));
        ASSERT_TRUE(writer_.sync());
    }
    io::Remains load(bool damages_snapshots = false) {
        EXPECT_TRUE(writer_.stop());
        const std::vector<std::string> names = *folder_.names();
        for (const std::string& name : names) {
            std::string& bytes = folder_.bytes_of(name);
            if (const std::size_t at = bytes.find(victim); at != bytes.npos) bytes[at] ^= 1;
            if (damages_snapshots && number_in(name, FileKind::state)) bytes.back() ^= 1;
        }
        const auto found = load_remains(folder_, owner, {ErrorCode::unusable_data, "damaged"});
        EXPECT_TRUE(found);
        return found ? found->stored.remains.value_or(io::Remains{}) : io::Remains{};
    }
    std::size_t salvaged_entries() { return survey(folder_, owner, nullptr).stored.entries.size(); }

    static constexpr IncarnationId first{1, 1};
    static constexpr IncarnationId second{2, 2};
    static constexpr std::uint32_t first_leader = 11;
    static constexpr std::uint32_t second_leader = 23;
    static inline const std::string victim = "the damaged block";
    sim::CutFolder folder_;
    LogWriter writer_{folder_, owner, 1, {}, {.file_bytes = 4096}};
};

TEST_F(DamagedBeforeASnapshot, DropsTheEntriesOfAnAbandonedIncarnation) {
    enter(second, {});
    const io::Remains remains = load();
    EXPECT_EQ(remains.incarnation, second);
    EXPECT_EQ(remains.readable, 0u);
    EXPECT_FALSE(remains.terms.has_tokens());
    EXPECT_EQ(salvaged_entries(), 0u);
}

TEST_F(DamagedBeforeASnapshot, DropsThemEvenIfNoSnapshotIsReadable) {
    enter(second, {});
    const io::Remains remains = load(true);
    EXPECT_EQ(remains.incarnation, second);
    EXPECT_EQ(remains.readable, 0u);
    EXPECT_FALSE(remains.terms.has_tokens());
}

TEST_F(DamagedBeforeASnapshot, DropsEntriesWhoseTermHadAnotherLeader) {
    enter(second, {{1, 1, second_leader}});
    EXPECT_EQ(load().terms.token_of(1), second_leader);
    EXPECT_EQ(salvaged_entries(), 0u);
}

TEST_F(DamagedBeforeASnapshot, DropsEntriesThatALeadersSnapshotHasReplaced) {
    write({.received = snapshot(first, {{1, 1, first_leader}, {2, 2, second_leader}})});
    EXPECT_EQ(load().readable, 2u);
    EXPECT_EQ(salvaged_entries(), 0u);
}

TEST_F(DamagedBeforeASnapshot, KeepsTheEntriesAfterALocalSnapshot) {
    writer_.compact(snapshot(first, {{1, 1, first_leader}}));
    while (writer_.has_state()) ASSERT_TRUE(writer_.write_piece());
    EXPECT_EQ(load().terms.token_of(1), first_leader);
    EXPECT_EQ(salvaged_entries(), 2u);
}

TEST_F(DamagedBeforeASnapshot, KeepsTheTermsOfTheCurrentIncarnationWithoutASnapshot) {
    const io::Remains remains = load(true);
    EXPECT_EQ(remains.incarnation, first);
    EXPECT_EQ(remains.readable, 1u);
    EXPECT_EQ(remains.terms.token_of(1), first_leader);
}

}  // namespace
}  // namespace quorate::storage
