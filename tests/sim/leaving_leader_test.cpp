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

/// A running group in which `doomed` is the largest set of voters that may fail.
struct SpareLearners : StartedWorld {
    explicit SpareLearners(std::uint32_t seats) : StartedWorld(with_spare_learners(seats), 1, 5s) {
        for (Node node = 0; node < world().machines(); ++node) {
            if (!world().process(node)->loop->raft()->is_voter()) {
                learners.push_back(node);
            } else if (doomed.size() < seats / 2 && node != leader) {
                doomed.push_back(node);
            }
        }
    }
    void fail_voters() {
        for (const Node node : doomed) world().power_off(node);
    }
    void pause_learners() {
        for (const Node node : learners) world().pause(node);
    }
    void leave(Node node) { world().submit(*world().process(node), io::LeaveGroup{0, false}); }
    /// Resumes the learners. Returns whether the leader then stops and another member gets the
    /// lease.
    bool recovers() {
        for (const Node node : learners) world().resume(node);
        return world().run_until(10s, [&] {
            return !world().runs(leader) &&
                   std::ranges::any_of(world().processes(), &Process::holds_lease);
        });
    }

    const Node leader = world().leader().value();
    std::vector<Node> learners;
    std::vector<Node> doomed;
};

/// Makes the leader leave while only a bare quorum of the voters runs, in the middle of a pause of
/// all learners. Returns whether another member then gets the lease.
bool survives_leave(std::uint32_t seats, Nanos leader_sync_time, Nanos other_sync_time,
                    Nanos pause = {}) {
    SpareLearners group(seats);
    World& world = group.world();
    for (Node node = 0; node < world.machines(); ++node)
        world.set_sync_time(node, node == group.leader ? leader_sync_time : other_sync_time);
    group.fail_voters();
    group.pause_learners();
    world.run_for(pause / 2);
    group.leave(group.leader);
    world.run_for(pause / 2);
    return group.recovers();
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

TEST(LeavingLeader, DoesNotCountAVoterThatHasJustFailed) {
    for (const Nanos before_leave : {0ms, 50ms, 150ms}) {
        SpareLearners group(3);
        group.pause_learners();
        group.world().run_for(400ms - before_leave);
        group.fail_voters();
        group.world().run_for(before_leave);
        group.leave(group.leader);
        group.world().run_for(400ms);
        EXPECT_TRUE(group.recovers()) << before_leave / 1ms << " ms";
    }
}

TEST(LeavingLeader, KeepsWaitingWhileAnotherLearnerIsEvicted) {
    for (const Nanos sync_time : {0ms, 60ms, 120ms}) {
        SpareLearners group(3);
        World& world = group.world();
        world.power_off(group.learners.back());
        group.learners.pop_back();
        world.run_for(500ms);
        for (Node node = 0; node < world.machines(); ++node) world.set_sync_time(node, sync_time);
        group.fail_voters();
        group.pause_learners();
        world.run_for(320ms);
        group.leave(group.leader);
        world.run_for(550ms);
        EXPECT_TRUE(group.recovers()) << sync_time / 1ms << " ms";
    }
}

}  // namespace
}  // namespace quorate::sim
