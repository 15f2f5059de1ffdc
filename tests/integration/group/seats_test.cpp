// The Seats event reports the number of voters, and how many of them may fail.
#include <gtest/gtest.h>

#include "members.h"

namespace quorate::testing {
namespace {

TEST(SeatEvents, group_of_two_tolerates_no_failure) {
    Room room(2);
    std::vector<Seats> told;
    room[0].group.on_seats([&](const Seats& seats) { told.push_back(seats); });
    EXPECT_EQ(room[0].group.status().may_fail, 0u);
    room[1].coordinator.leave_group(room[1].group);
    EXPECT_TRUE(room.await([&] { return !told.empty() && told.back() == Seats{2, 1, 0}; }));
}

}  // namespace
}  // namespace quorate::testing
