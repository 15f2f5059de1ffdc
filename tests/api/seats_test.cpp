// Tests the reported number of occupied voter seats, and of tolerated failures (may_fail).
#include <algorithm>
#include <map>

#include "room.h"

namespace quorate::testing {
namespace {

bool all_say(Room& room, const std::vector<Member*>& members, std::uint32_t may_fail) {
    return room.await([&] {
        return std::ranges::all_of(members, [&](const Member* member) {
            return member->group.status().may_fail == may_fail;
        });
    });
}

TEST(SeatEvents, a_new_member_raises_the_reported_fault_tolerance_once_it_is_a_voter) {
    Room room(3);
    ASSERT_TRUE(all_say(room, room.pointers(), 1));
    std::vector<Member*> rest = room.pointers();
    Member& leaver = room.follower();
    std::erase(rest, &leaver);
    std::map<Member*, std::vector<Seats>> told;
    const auto listen = [&](Member* member) {
        member->group.on_seats([&, member](const Seats& seats) { told[member].push_back(seats); });
    };
    std::ranges::for_each(rest, listen);
    leaver.coordinator.leave_group(leaver.group);
    ASSERT_TRUE(all_say(room, rest, 0));

    rest.push_back(&room.add({.size = 3}));
    listen(rest.back());
    ASSERT_TRUE(all_say(room, rest, 1));
    for (Member* member : rest) {
        ASSERT_TRUE(room.await([&] {
            return !told[member].empty() && told[member].back() == Seats{3, 3, 1};
        }));
        EXPECT_EQ(told[member].front(), (Seats{3, 2, 0})) << "at first one of them was missing";
    }
    EXPECT_EQ(leaver.group.status().may_fail, 0u) << "it is out";
}

}  // namespace
}  // namespace quorate::testing
