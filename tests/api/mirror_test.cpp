// The data published to a Mirror stays available after its publisher stops.
#include <array>

#include "room.h"

namespace quorate::testing {
namespace {

TEST(Mirror, ServesALateJoinerAfterThePublisherHasGone) {
    Room room(3);
    Member& publisher = room.leader();
    const Mirror standby(room.follower().group, "pid", 4096);
    std::array<std::byte, 4096> block{};
    block.fill(std::byte{7});
    const auto has_block = [&](const Mirror& mirror) {
        decltype(block) copy{};
        return mirror.read(copy) && copy == block;
    };
    {
        Mirror active(publisher.group, "pid", 4096);
        ASSERT_TRUE(room.await([&] { return active.publish(block); }));
        ASSERT_TRUE(room.await([&] { return has_block(standby); }));
    }
    room.cluster.stop(publisher.coordinator);
    const Mirror late(room.add({.size = 3}).group, "pid", 4096);
    ASSERT_TRUE(room.await([&] { return has_block(late); }));
    EXPECT_EQ(late.info()->token, standby.info()->token);
}

}  // namespace
}  // namespace quorate::testing
