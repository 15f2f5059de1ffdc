// Adverts, member properties and publish/subscribe.
#include "quorate/recipes/adverts.h"

#include <string>
#include <vector>

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

TEST(Adverts, discover_waits_for_an_advert) {
    GroupSpec spec = spec_of(1);
    spec.kind = Kind::membership;
    Member light("light", spec);
    ASSERT_TRUE(await({&light}, [&] { return !light.endpoint.empty() && light.joined; }));
    Member lamp("lamp", spec, {light.endpoint});
    EXPECT_FALSE(discover(lamp.coordinator, lamp.group, "cellar.light", 1ms));
    ASSERT_TRUE(advertise(light.group, "cellar.light", "10.0.0.7:82"));
    const auto found = discover(lamp.coordinator, lamp.group, "cellar.light", 15s);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->address, "10.0.0.7:82");
    EXPECT_EQ(found->from, light.group.id());
    EXPECT_EQ(discover_group(lamp.group, "cellar", ".").size(), 1u);
    EXPECT_TRUE(discover_group(lamp.group, "cellar").empty()) << "the separator is another one";
    EXPECT_TRUE(discover_group(lamp.group, "cell", ".").empty());
}

TEST(Properties, are_replicated_in_a_coordinated_group) {
    Room room(3);
    Member& member = room.follower();
    std::vector<MemberChanged> told;
    room.leader().group.on_member_changed([&](const MemberChanged& e) { told.push_back(e); });
    ASSERT_TRUE(member.group.await(member.group.set_property("zone", "north")));
    ASSERT_TRUE(room.await([&] { return told.size() == 1; }));
    EXPECT_EQ(told[0].id, member.group.id());
    EXPECT_EQ(told[0].properties, (std::vector<Property>{{"zone", "north"}}));
    EXPECT_EQ(member.group.set_property("", "x").error().code, ErrorCode::bad_argument);
}

TEST(News, are_delivered_only_for_subscribed_topics) {
    Room room(3);
    std::vector<News> heard;
    Group& reader = room[1].group;
    reader.on_news([&](const News& news) { heard.push_back(news); });
    ASSERT_TRUE(reader.await(reader.subscribe("weather/")));
    ASSERT_TRUE(room[0].group.publish("sport/results", "3:1"));
    ASSERT_TRUE(room[0].group.publish("weather/wind", "12 m/s"));
    ASSERT_TRUE(room.await([&] { return !heard.empty(); }));
    EXPECT_EQ(heard[0].topic, "weather/wind");
    EXPECT_EQ(heard[0].data.view(), "12 m/s");
    EXPECT_EQ(heard[0].from, room[0].group.id());
    ASSERT_TRUE(reader.await(reader.unsubscribe("weather/")));
    ASSERT_TRUE(room[0].group.publish("weather/wind", "14 m/s"));
    ASSERT_TRUE(room[0].group.send("the last"));
    ASSERT_TRUE(room.await([&] { return !room[1].messages.empty(); }));
    EXPECT_EQ(heard.size(), 1u);
}

}  // namespace
}  // namespace quorate::testing
