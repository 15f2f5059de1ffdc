#include "io/mirror_channel.h"

#include <gtest/gtest.h>

namespace quorate::io {
namespace {

BlockHeader block_at(std::uint64_t epoch, std::uint64_t term, std::uint64_t sequence, int time) {
    return {{{epoch, term}, sequence}, base::Nanos(time), 0};
}

TEST(MirrorChannel, OrdersBlocksByFencingTokenThenBySequenceNumber) {
    MirrorChannel channel(1, "pid", 8, true);
    EXPECT_FALSE(channel.newest());
    channel.received.store(block_at(100, 2, 5, 1), nullptr);
    channel.own.store(block_at(100, 1, 900, 2), nullptr);
    EXPECT_EQ(channel.newest()->version.sequence, 5u);
}

TEST(MirrorChannel, DoesNotReviveABlockOfAnAbandonedIncarnation) {
    MirrorChannel channel(1, "pid", 8, true);
    channel.own.store(block_at(100, 1, 7, 10), nullptr);
    channel.discard_above(90, base::Nanos(20));
    EXPECT_FALSE(channel.newest());
    channel.received.store(block_at(90, 1, 3, 15), nullptr);
    channel.discard_above(200, base::Nanos(30));
    EXPECT_EQ(channel.newest()->version.sequence, 3u);
    channel.own.store(block_at(200, 1, 4, 40), nullptr);
    EXPECT_EQ(channel.newest()->version.sequence, 4u);
}

}  // namespace
}  // namespace quorate::io
