// StateMachine::snapshot_in_background() on the library's thread.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "replicated_table.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

class BackgroundSnapshot : public ::testing::Test {
protected:
    /// Starts a replica whose first snapshot blocks until `release` is set.
    void SetUp() override {
        plant.start_all();
        SumTable& table = plant.add_replica(0, {.snapshot_after_bytes = 1}).table;
        table.in_background = true;
        table.in_the_background = [this, released = release.get_future().share()] {
            thread = std::this_thread::get_id();
            has_begun = true;
            released.wait();
            has_ended = true;
        };
        ASSERT_TRUE(plant.await([&] { return has_begun.load(); }));
    }
    MachineStatus stored() { return plant.group(0).metrics().machines.at(0); }

    std::atomic<std::thread::id> thread;
    std::atomic<bool> has_begun = false;
    std::atomic<bool> has_ended = false;
    TableGroup plant{1};
    std::promise<void> release;  ///< destroyed first, which also ends the wait
};

TEST_F(BackgroundSnapshot, CommandsAreAppliedWhileItRuns) {
    EXPECT_NE(thread.load(), std::this_thread::get_id());
    plant.submit_many(0, "a 1", 100);
    EXPECT_FALSE(has_ended);
    ASSERT_TRUE(plant.await([&] {
        return !plant.group(0).metrics().machines.empty() && stored().command_bytes == 4800;
    }));
    release.set_value();
    ASSERT_TRUE(plant.await([&] { return stored().command_bytes == 0; }));
    plant.add_replica(0);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant[0].table.sum("a"), 100);
}

TEST_F(BackgroundSnapshot, DestroyingTheReplicaWaitsForIt) {
    const std::jthread releaser([this] {
        std::this_thread::sleep_for(100ms);  // A destructor that does not wait returns by then.
        release.set_value();
    });
    plant.remove_replica(0);
    EXPECT_TRUE(has_ended);
}

}  // namespace
}  // namespace quorate::testing
