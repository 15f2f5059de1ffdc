// The leader leaves a group that needs its vote to give its seat to a learner.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// Returns a durable group with two more members than seats.
Profile with_spare_learners(std::uint32_t seats) {
    Profile profile;
    profile.spec.size = profile.machines = seats + 2;
    profile.spec.durable = true;
    profile.spec.max_voters = seats;
    return profile;
}

/// Makes the leader leave while only a bare quorum of the voters runs, in the middle of a pause of
/// all learners. Returns whether another member then gets the lease.
bool survives_leave(std::uint32_t seats, Nanos leader_sync_time, Nanos other_sync_time,
                    Nanos pause = {}) {
    StartedWorld group(with_spare_learners(seats), 1, 5s);
    World& world = group.world();
    const Node leader = world.leader().value();
    std::uint32_t to_fail = seats / 2;
    std::vector<Node> learners;
    for (Node node = 0; node < world.machines(); ++node) {
        world.set_sync_time(node, node == leader ? leader_sync_time : other_sync_time);
        if (!world.process(node)->loop->raft()->is_voter()) {
            learners.push_back(node);
        } else if (to_fail > 0 && node != leader) {
            world.power_off(node);
            --to_fail;
        }
    }
    for (const Node node : learners) world.pause(node);
    world.run_for(pause / 2);
    world.submit(*world.process(leader), io::LeaveGroup{0, false});
    world.run_for(pause / 2);
    for (const Node node : learners) world.resume(node);
    return world.run_until(10s, [&] {
        return !world.runs(leader) && std::ranges::any_of(world.processes(), &Process::holds_lease);
    });
}

TEST(LeavingLeader, CompletesTheChangeOfSeatsWithAnySyncTimes) {
    for (const std::uint32_t seats : {1U, 3U}) {
        for (const Nanos own : {0ms, 2ms, 60ms, 120ms, 300ms}) {
            for (const Nanos other : {0ms, 2ms, 60ms, 120ms, 300ms, 450ms}) {
                EXPECT_TRUE(survives_leave(seats, own, other))
                    << seats << " seats, " << own / 1ms << " and " << other / 1ms << " ms";
            }
        }
    }
}

TEST(LeavingLeader, WaitsForAPausedLearnerToTakeItsSeat) {
    for (const std::uint32_t seats : {1U, 3U}) {
        for (const Nanos pause : {200ms, 400ms, 800ms})
            EXPECT_TRUE(survives_leave(seats, 0ms, 0ms, pause))
                << seats << " seats, " << pause / 1ms;
    }
}

}  // namespace
}  // namespace quorate::sim
