// Tests what a simulated disk reports, and which data it keeps, when it is full, slow or failing.
#include "testing/sim/sim_disk.h"

#include <gtest/gtest.h>

#include "codec/snapshot_image.h"
#include "storage/recovery.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

const MemberId owner{1, 1};

class SimDiskTest : public testing::Test {
protected:
    SimDiskTest() { start(); }

    void start() {
        auto found = storage::recover(folder_, owner,
                                      [] { return std::make_shared<codec::StoredImageReader>(); });
        ASSERT_TRUE(found) << found.error().message;
        stored_ = std::move(found->stored);
        disk_ = std::make_unique<SimDisk>(
            scheduler_, folder_, owner, ++seed_, std::move(found->log_state),
            [this](io::Written written) { told_.push_back(std::move(written)); });
    }
    /// Writes the group's initial snapshot, which recovery requires.
    void found() {
        auto beginning = std::make_shared<raft::Snapshot>();
        beginning->configuration.voters = {owner};
        beginning->configuration.seats = 1;
        beginning->state =
            consensus::StateMachine(
                consensus::Founding{
                    {1, 1}, 1, {.size = 1}, {{owner, "relay", "tcp://10.0.0.1:1", Role::member}}})
                .serialize();
        disk_->write(1,
                     {.self = owner, .hard_state = raft::HardState{1, {}}, .received = beginning});
    }
    void write(std::uint64_t number) {
        disk_->write(number, {.hard_state = raft::HardState{number, {}}});
    }
    void wait(Nanos time) { scheduler_.run_until(scheduler_.now() + time); }

    Scheduler scheduler_;
    CutFolder folder_;
    std::uint64_t seed_ = 0;
    io::LogStore::Stored stored_;
    std::unique_ptr<SimDisk> disk_;
    std::vector<io::Written> told_;
};

TEST_F(SimDiskTest, full_disk_is_reported_once_and_resumes_when_space_is_freed) {
    disk_->fill();
    write(1);
    write(2);
    wait(10s);
    ASSERT_EQ(told_.size(), 1u);
    EXPECT_TRUE(told_.back().full);
    EXPECT_EQ(told_.back().number, 0u);
    disk_->make_room();
    wait(10s);
    ASSERT_EQ(told_.size(), 2u);
    EXPECT_FALSE(told_.back().full);
    EXPECT_EQ(told_.back().number, 2u);
}

TEST_F(SimDiskTest, slow_disk_delays_the_sync) {
    disk_->hold_for(5s);
    write(1);
    wait(4900ms);
    EXPECT_TRUE(told_.empty());
    wait(10s);
    ASSERT_EQ(told_.size(), 1u);
    EXPECT_EQ(told_.back().number, 1u);
}

TEST_F(SimDiskTest, failed_disk_keeps_synced_data_and_ignores_later_writes) {
    found();
    wait(10s);
    disk_->fail_next_sync();
    write(2);
    wait(10s);
    write(3);
    wait(10s);
    ASSERT_EQ(told_.size(), 2u);
    EXPECT_FALSE(told_.front().failure);
    EXPECT_TRUE(told_.back().failure);
    start();
    EXPECT_GE(stored_.hard_state.term, 1u);
    EXPECT_LE(stored_.hard_state.term, 2u);
}

}  // namespace
}  // namespace quorate::sim
