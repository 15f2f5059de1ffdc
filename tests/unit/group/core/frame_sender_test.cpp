// Tests when a leader's Appends overtake bulk data.
#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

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

}  // namespace
}  // namespace quorate::group
