// Tests when a leader's Appends overtake bulk data, and which peers get flat frames.
#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"
#include "wire/prefix.h"

namespace quorate::group {
namespace {

TEST(BulkData, IsOvertakenOnlyWhileItOutweighsTheEntries) {
    AmongOthers leader(3);
    const MemberId follower = consensus::member(2);
    raft::Entry entry;
    entry.data = Payload(std::string(50'000, 'x'));
    raft::Append append;
    append.entries.push_back(entry);
    leader.transport.held_up = true;
    // Occasional messages never add up on a link that entries keep full.
    for (int i = 0; i < 10; ++i) {
        leader.post.note_bulk(follower, 50'000);
        EXPECT_FALSE(leader.post.weigh_against_bulk(follower, append));
    }
    leader.post.note_bulk(follower, 1'000'000);
    EXPECT_TRUE(leader.post.weigh_against_bulk(follower, append));
    leader.transport.held_up = false;
    EXPECT_FALSE(leader.post.weigh_against_bulk(follower, append));
}

TEST(FrameSender, SendsFlatFramesOnlyToAPeerThatHasAnnouncedTheirLevel) {
    AmongOthers here(4);
    here.enter(3);
    here.announce(2);
    here.announce(3);
    wire::Standing rolled_back;
    rolled_back.newest_level = wire::level_of_flat_frames - 1;
    here.peers.describes_itself(consensus::member(3), rolled_back);
    raft::Append heartbeat;
    heartbeat.term = 1;
    for (const std::uint64_t number : {2U, 3U, 4U}) {
        const MemberId peer = consensus::member(number);
        EXPECT_EQ(here.post.encode_flat(peer, heartbeat).has_value(), number == 2);
        here.post.send(peer, AmongOthers::endpoint_of(number),
                       wire::RaftFrame{raft::AppendReply{}});
        ASSERT_EQ(here.transport.frames.size(), 1U);
        EXPECT_EQ(here.transport.frames[0].frame.view().starts_with(wire::prefix), number != 2);
        EXPECT_EQ(here.sent<wire::RaftFrame>().at(0).header.receiver, peer);
    }
}

}  // namespace
}  // namespace quorate::group
