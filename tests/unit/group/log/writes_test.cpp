// Commits and acknowledgements wait for the disk writes that they depend on.
#include "group/log/raft_driver.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;

struct SlowStore final : io::LogStore {
    std::vector<std::uint64_t> begun;

    void write(std::uint64_t number, Write) override { begun.push_back(number); }
    void store_age(const io::Age&) override {}
    void compact(std::shared_ptr<const raft::Snapshot>) override {}
};

/// Member 1, whose replica writes to `store`.
struct Writing : AmongOthers {
    Writing(std::uint32_t voters, io::LogStore* store) : AmongOthers(3) {
        enter(voters);
        context.store = store;
        writes.emplace(services,
                       [this](const std::vector<raft::Outgoing>& sent) { answers += sent.size(); });
        writes->begin();
    }
    /// Passes Raft's output to `writes` until Raft is idle.
    void step() {
        while (true) {
            raft::Output output = known.raft->take_output(context.time, {});
            const bool idle = output.idle();
            if (!idle || writes->under_way()) writes->add(output);
            writes->check_invariants();
            if (idle) return;
        }
    }
    void written(std::uint64_t up_to) {
        writes->done(up_to);
        step();
    }
    void hear_entry(raft::Index index) {
        raft::Append append;
        append.term = 9;
        append.prev_index = index - 1;
        append.prev_term = index == 1 ? 0 : 9;
        append.entries.push_back({.term = 9,
                                  .index = index,
                                  .kind = raft::EntryKind::command,
                                  .data = Payload(std::string("open")),
                                  .configuration = nullptr});
        known.raft->receive(context.time, member(2), append);
        step();
    }

    std::size_t answers = 0;
    std::optional<Writes> writes;
};

TEST(Writes, LeaderCountsItsOwnEntryTowardsCommitOnlyOnceItIsOnDisk) {
    SlowStore store;
    Writing here(1, &store);
    const raft::Index before = here.known.raft->commit_index();
    ASSERT_TRUE(here.known.raft->propose(here.context.time, Payload(std::string("open"))));
    here.step();
    EXPECT_EQ(store.begun, (std::vector<std::uint64_t>{1, 2})) << "the state, and the entry";
    here.written(1);
    EXPECT_EQ(here.known.raft->commit_index(), before);
    here.written(2);
    EXPECT_EQ(here.known.raft->commit_index(), before + 1);
    EXPECT_FALSE(here.writes->under_way());
}

TEST(Writes, FollowerAcknowledgesAnEntryOnlyOnceItIsOnDisk) {
    SlowStore store;
    Writing here(3, &store);
    here.hear_entry(1);
    here.hear_entry(2);
    EXPECT_EQ(here.answers, 0u);
    here.written(store.begun.at(1));
    EXPECT_EQ(here.answers, 1u);
    here.written(store.begun.back());
    EXPECT_EQ(here.answers, 2u);
}

TEST(Writes, FollowerWithoutADiskAcknowledgesImmediately) {
    Writing here(3, nullptr);
    here.hear_entry(1);
    EXPECT_EQ(here.answers, 1u);
    EXPECT_FALSE(here.writes->under_way());
}

}  // namespace
}  // namespace quorate::group
