// Tests that a component loses its registry locks if it hangs for longer than component_timeout.
#include <algorithm>

#include "room.h"

namespace quorate::testing {
namespace {

/// Three members contend for one lock. Member 0 holds it, and the others queue in order.
struct LockQueue : Room {
    explicit LockQueue(Duration timeout = 1s)
        : Room(3, [=](CoordinatorOptions& options) { options.component_timeout = timeout; }) {
        // The ACL lets only members that identify as user:relay remove the lock's child nodes.
        const Access access{.who = "user:relay", .read = true, .create = true, .remove = true};
        Group& first = (*this)[0].group;
        EXPECT_TRUE(first.await(first.registry().create("/lock", "", {.access = {access}})));
        for (Member* member : pointers()) {
            member->group.registry().identify({access.who});
            locks.emplace_back(member->group.registry(), "/lock").acquire();
            EXPECT_TRUE(await([&] { return locks.back().held() || locks.back().is_blocked(); }));
        }
        cluster.add_invariant("at most one holder",
                              [this] { return std::ranges::count_if(locks, &Lock::held) <= 1; });
    }
    std::deque<Lock> locks;
};

TEST(HungLocks, PassToTheNextWaiterAndAreRequestedAgainWhenTheComponentResumes) {
    for (const std::size_t leader : {0U, 1U}) {
        LockQueue room;
        room.cluster.elect(room[leader].coordinator);
        const Presence presence = room[0].group.registry().announce("/here", "");
        ASSERT_TRUE(room.await([&] { return presence.exists() && room.locks[0].held(); }));
        const std::uint64_t token = room.locks[0].token();
        int losses = 0;
        room.locks[0].on_lost([&] { ++losses; });
        room.cluster.hang(room[0].coordinator);
        room.cluster.run_for(900ms);
        EXPECT_TRUE(room.locks[0].held());
        ASSERT_TRUE(room.cluster.run_until([&] { return room.locks[1].held(); }, 500ms));
        EXPECT_TRUE(room[1].group.registry().find("/here"));

        room.cluster.resume(room[0].coordinator);
        ASSERT_TRUE(room.await([&] { return room.locks[0].is_blocked(); }));
        EXPECT_EQ(losses, 1);
        room.locks[1].release();
        room.locks[2].release();
        EXPECT_TRUE(room.await([&] { return room.locks[0].token() > token; }));
    }
}

TEST(HungLocks, AHungWaiterDoesNotBlockTheQueue) {
    LockQueue room;
    room.cluster.hang(room[1].coordinator);
    room.locks[0].release();
    EXPECT_TRUE(room.cluster.run_until([&] { return room.locks[2].held(); }, 2s));
}

TEST(HungLocks, StayRevokedIfTheComponentResumesBeforeItsLockNodeIsRemoved) {
    LockQueue room;
    room.cluster.elect(room[1].coordinator);
    room.cluster.set_network({.min_delay = 10ms, .max_delay = 10ms});
    room.cluster.hang(room[0].coordinator);
    room.cluster.run_for(900ms);
    ASSERT_TRUE(room.locks[0].held());
    ASSERT_TRUE(room.await([&] { return !room.locks[0].held(); }));
    room.cluster.resume(room[0].coordinator);
    room[0].group.send("wakes the worker");
    EXPECT_FALSE(room.cluster.run_until([&] { return room.locks[0].held(); }, 2s));
    EXPECT_TRUE(room.locks[1].held());
}

TEST(HungLocks, AreKeptIfComponentTimeoutIsDisabled) {
    LockQueue room(0s);
    room.cluster.hang(room[0].coordinator);
    room.cluster.run_for(10s);
    EXPECT_TRUE(room.locks[0].held());
}

TEST(HungLocks, HaveOneHolderUnderRandomFaults) {
    LockQueue room(200ms);
    room.cluster.run_with_faults(120s, [] { return true; }, {.interval = 300ms, .longest = 600ms});
    EXPECT_TRUE(room.await([&] { return std::ranges::any_of(room.locks, &Lock::held); }));
}

}  // namespace
}  // namespace quorate::testing
