// Nodes expire on time and never early, whatever else the registry holds.
#include <string>

#include "room.h"

namespace quorate::testing {
namespace {

/// A group of three whose registry holds many nodes that live for an hour.
class TimelyExpiry : public ::testing::Test {
protected:
    void SetUp() override {
        room_.cluster.elect(room_[0].coordinator);
        fill("/orders/", 1h);
    }
    void fill(const std::string& prefix, Duration life) {
        for (int first = 0; first < 3000; first += 1000) {
            Transaction parts;
            for (int i = first; i < first + 1000; ++i) {
                parts.create(prefix + std::to_string(i), "",
                             {.make_parents = true, .expires_after = life});
            }
            ASSERT_TRUE(group_.await(registry_.commit(parts)));
        }
    }
    Duration time_until_gone(const std::string& path) {
        const Duration began = room_.cluster.now();
        EXPECT_TRUE(room_.await([&] { return !registry_.find(path); }));
        return room_.cluster.now() - began;
    }

    Room room_{3};
    Group& group_ = room_[1].group;
    Registry& registry_ = group_.registry();
};

TEST_F(TimelyExpiry, OfANodeWithATimeToLive) {
    ASSERT_TRUE(group_.await(registry_.create("/reservation", "", {.expires_after = 1s})));
    const Duration life = time_until_gone("/reservation");
    EXPECT_GE(life, 1s);
    EXPECT_LT(life, 1030ms);
}

TEST_F(TimelyExpiry, OfAContainer) {
    ASSERT_TRUE(group_.await(registry_.create("/shift", "", {.container = true})));
    ASSERT_TRUE(group_.await(registry_.create("/shift/anna")));
    ASSERT_TRUE(group_.await(registry_.remove("/shift/anna")));
    EXPECT_LT(time_until_gone("/shift"), MemberOptions{}.container_grace + 20ms);
}

TEST_F(TimelyExpiry, UnderANewLeaderThatHasReceivedASnapshot) {
    ASSERT_TRUE(group_.await(registry_.create("/reservation", "", {.expires_after = 20s})));
    room_.cluster.stop(room_[2].coordinator);
    Member& newcomer = room_.add({.size = 3});
    room_.cluster.run_for(2s);
    room_.cluster.elect(newcomer.coordinator);
    const Duration life = time_until_gone("/reservation");
    EXPECT_GE(life, 19s);
    EXPECT_LT(life, 20'250ms);
    EXPECT_EQ(registry_.find("/orders").children().size(), 3000U);
}

TEST_F(TimelyExpiry, OfManyNodesAtOnce) {
    fill("/brief/", 1s);
    const Duration began = room_.cluster.now();
    const std::uint64_t entries = group_.status().commit_index;
    ASSERT_TRUE(room_.await([&] { return registry_.find("/brief").children().empty(); }));
    EXPECT_LT(room_.cluster.now() - began, 1100ms);
    EXPECT_EQ(group_.status().commit_index - entries, 3000U);
}

}  // namespace
}  // namespace quorate::testing
