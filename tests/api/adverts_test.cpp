// Tests member properties, and the service discovery built on them: advertise() and discover().
#include "quorate/recipes/adverts.h"

#include "room.h"

namespace quorate::testing {
namespace {

TEST(Adverts, are_discovered_without_a_quorum_and_removed_when_their_member_leaves) {
    const GroupSpec spec{.size = 1, .kind = Kind::membership};
    Room room;
    Member& light = room.add(spec);
    ASSERT_TRUE(room.await([&] { return light.group.size() == 1; }));
    ASSERT_TRUE(advertise(light.group, "kitchen/light", "10.0.0.7:80"));
    ASSERT_TRUE(advertise(light.group, "hall/light", "10.0.0.7:81"));
    Member& lamp = room.add(spec);
    ASSERT_TRUE(room.await([&] { return discover(lamp.group, "kitchen/light").has_value(); }));
    EXPECT_EQ(discover(lamp.group, "kitchen/light")->address, "10.0.0.7:80");
    ASSERT_TRUE(room.await([&] { return discover_all(lamp.group).size() == 2; }));
    EXPECT_EQ(discover_group(lamp.group, "hall").size(), 1u);
    EXPECT_TRUE(discover_group(lamp.group, "hall", "/", {"hall/light"}).empty());
    ASSERT_TRUE(advertise(light.group, "hall/light", ""));
    EXPECT_TRUE(room.await([&] { return !discover(lamp.group, "hall/light"); }));
    const Duration start = room.cluster.now();
    EXPECT_FALSE(discover(lamp.coordinator, lamp.group, "cellar/light", 10s));
    EXPECT_EQ(room.cluster.now() - start, 10s);
    light.coordinator.leave_group(light.group);
    EXPECT_TRUE(room.await([&] { return discover_all(lamp.group).empty(); }));
}

TEST(Properties, are_limited_in_size_and_number) {
    Room room(1);
    Group& group = room[0].group;
    const std::string longest(64, 'n');
    EXPECT_EQ(group.set_property(longest + "n", "x").error().code, ErrorCode::bad_argument);
    EXPECT_EQ(group.set_property("n", std::string(1025, 'x')).error().code,
              ErrorCode::bad_argument);
    ASSERT_TRUE(group.await(group.set_property(longest, std::string(1024, 'x'))));
    for (int i = 1; i < 16; ++i) {
        ASSERT_TRUE(group.await(group.set_property("n" + std::to_string(i), "x")));
    }
    const auto refused = group.await(group.set_property("one more", "x"));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::too_large);
    EXPECT_TRUE(group.await(group.set_property("n1", "another value")));
    ASSERT_TRUE(group.await(group.set_property("n1", "")));
    EXPECT_TRUE(group.await(group.set_property("one more", "x")));
}

}  // namespace
}  // namespace quorate::testing
