// After a restart, replay_log() restores the applied state and returns exactly the requested
// messages.
#include "group/log/replayed_log.h"

#include <gtest/gtest.h>

#include "codec/snapshot_image.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::group {
namespace {

using consensus::member;

/// Ten messages, "1" to "10", at indexes 1 to 10. The snapshot covers the first five.
struct ALog {
    ALog() {
        stored.base = state();
        for (std::uint64_t index = 1; index <= 10; ++index) {
            const consensus::Command command =
                consensus::OrderedMessage{member(1), index, 0, Payload(std::to_string(index)), 1};
            group.apply(command);
            stored.entries.push_back({.term = 3,
                                      .index = index,
                                      .kind = raft::EntryKind::application,
                                      .data = consensus::encode(command),
                                      .configuration = nullptr});
            if (index == 5) {
                stored.earlier = {stored.base, std::exchange(stored.entries, {})};
                stored.base = state();
            }
        }
        stored.applied = 10;
    }
    std::shared_ptr<const raft::Snapshot> state() const {
        auto snapshot = std::make_shared<raft::Snapshot>();
        snapshot->index = group.index;
        snapshot->state = raft::State(std::make_shared<const codec::LoadedImage>(group.machine));
        return snapshot;
    }
    consensus::GroupStory group{3};
    io::LogStore::Stored stored;
};

std::string said(const ReplayedLog& again) {
    std::string all;
    for (const ReplayedLog::ReplayedMessage& each : again.messages) {
        all += std::string(each.message.message.data.view()) + ' ';
    }
    return all;
}

TEST(ReplayedLog, IncludesRequestedMessagesFromBeforeTheSnapshot) {
    const ALog log;
    const ReplayedLog again = replay_log(log.stored, Role::member, 4);
    EXPECT_EQ(said(again), "4 5 6 7 8 9 10 ");
    EXPECT_EQ(again.from, 4u);
    EXPECT_EQ(again.messages.front().term, 3u);
    EXPECT_EQ(again.machine->serialize(), log.group.machine.serialize());
}

TEST(ReplayedLog, RedeliversNoMessagesWithoutAStartIndex) {
    const ReplayedLog again = replay_log(ALog().stored, Role::member, std::nullopt);
    EXPECT_EQ(said(again), "");
}

/// Entries after the applied index are delivered as new messages, once known to be committed.
TEST(ReplayedLog, EndsAtTheStoredAppliedIndex) {
    ALog log;
    log.stored.applied = 8;
    const ReplayedLog again = replay_log(log.stored, Role::member, 7);
    EXPECT_EQ(said(again), "7 8 ");
    EXPECT_EQ(again.machine->applied(), 8u);
}

TEST(ReplayedLog, StartsAtTheOldestRetainedEntry) {
    ALog log;
    log.stored.earlier.reset();
    const ReplayedLog again = replay_log(log.stored, Role::member, 2);
    EXPECT_EQ(said(again), "6 7 8 9 10 ");
    EXPECT_EQ(again.from, 6u);
}

TEST(ReplayedLog, HasNoMessagesForAWitness) {
    EXPECT_EQ(said(replay_log(ALog().stored, Role::witness, 1)), "");
}

}  // namespace
}  // namespace quorate::group
