// A snapshot image is immutable, and yields the same bytes for any chunk size.
#include "codec/snapshot_image.h"

#include <gtest/gtest.h>

#include "tests/unit/consensus/group_story.h"

namespace quorate::codec {
namespace {

using consensus::member;

/// Returns a group with polls on short, long and empty topics, a client session and a registry
/// node.
consensus::GroupStory busy_group() {
    consensus::GroupStory group(3);
    for (const std::size_t bytes : {10u, 0u, 3000u, 1u}) {
        consensus::OpenPoll vote;
        vote.poll = consensus::poll(1 + bytes);
        vote.requester = member(1);
        vote.topic = std::string(bytes, 't');
        vote.timeout = std::chrono::seconds(1);
        group.apply(vote);
    }
    group.apply(consensus::OpenClient{member(1), 1, 0, {'p'}, 10'000});
    consensus::ChangeRegistry change;
    change.from = member(1);
    change.request = 1;
    change.parts = {registry::Create{.path = "/limit", .data = Payload(std::string(500, 'd'))}};
    group.apply(change);
    return group;
}

TEST(SnapshotImage, YieldsTheSameBytesForAnyChunkSize) {
    consensus::GroupStory group = busy_group();
    const std::string whole = group.machine.serialize().str();
    const raft::State state(std::make_shared<const SnapshotImage>(group.machine));
    group.leave(3);  // must not affect the image
    ASSERT_EQ(state.size(), whole.size());
    for (const std::size_t bytes : {1u, 7u, 64u, 1000u, 100'000u}) {
        std::string read;
        while (read.size() < whole.size()) read += state.read(read.size(), bytes).view();
        EXPECT_EQ(read, whole) << "in pieces of " << bytes;
    }
    EXPECT_EQ(state.read(whole.size(), 10).size(), 0u);
}

/// A witness receives the open polls, but neither the client sessions nor the registry.
TEST(SnapshotImage, ThePartSentToWitnessesContainsPollsButNoRegistry) {
    const consensus::GroupStory group = busy_group();
    const SnapshotImage state(group.machine);
    ASSERT_LT(state.size_for_witnesses(), state.size());
    const auto restored =
        consensus::StateMachine::restore(state.read(0, state.size_for_witnesses()));
    ASSERT_TRUE(restored) << restored.error().message;
    EXPECT_EQ(restored->find_poll(consensus::poll(3001))->topic.size(), 3000u);
    EXPECT_EQ(restored->registry().tree().find("/limit"), nullptr);
}

}  // namespace
}  // namespace quorate::codec
