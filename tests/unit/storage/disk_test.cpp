// Tests Disk and its thread on a folder with injected I/O errors and lack of space.
#include "storage/disk.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "storage/recovery.h"
#include "tests/unit/storage/kept_log.h"
#include "tests/unit/storage/watched_folder.h"

namespace quorate::storage {
namespace {

const Error failure{ErrorCode::unusable_data, "it is broken"};

class DiskOnFolder : public testing::Test {
protected:
    void start(const JournalLimits& limits = {.file_bytes = 64 * 1024}) {
        auto found = recover(kept_, owner, nullptr);
        ASSERT_TRUE(found) << found.error().message;
        auto disk = Disk::open(std::make_unique<WatchedFolder>(kept_, watch_), owner, 1,
                               std::move(found->log_state), limits, [this] { ring(); });
        ASSERT_TRUE(disk) << disk.error().message;
        disk_ = std::move(*disk);
        io::LogStore::Write founding;
        founding.hard_state = raft::HardState{1, owner};
        founding.received = snapshot_at(0, 0);
        disk_->write(1, std::move(founding));
        await(1);
        started_ = true;
    }
    /// Submits write `number`, which contains the entry at index `number - 1`.
    void write(std::uint64_t number, std::size_t bytes = 100) {
        io::LogStore::Write write;
        write.entries.push_back({.term = 1,
                                 .index = number - 1,
                                 .kind = raft::EntryKind::command,
                                 .data = Payload(std::string(bytes, 'x')),
                                 .configuration = nullptr});
        disk_->write(number, std::move(write));
    }
    io::Written await(const std::function<bool(const io::Written&)>& wanted) {
        std::optional<io::Written> told;
        const bool came = await_bell([&] {
            const std::scoped_lock lock(asking_);
            told = disk_->take();
            return told && wanted(*told);
        });
        EXPECT_TRUE(came);
        return told.value_or(io::Written{});
    }
    io::Written await(std::uint64_t number) {
        return await([number](const io::Written& told) { return told.number == number; });
    }
    /// Checks `condition` after each wake-up. Returns false on timeout.
    bool await_bell(const std::function<bool()>& condition) {
        const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
        while (!condition()) {
            std::unique_lock lock(mutex_);
            if (!bell_.wait_until(lock, until, [this] { return std::exchange(rung_, false); })) {
                return false;
            }
        }
        return true;
    }
    void ring() {
        if (Disk* disk = asked_.load()) answered_ = disk->has_news();
        const std::lock_guard lock(mutex_);
        rung_ = true;
        bell_.notify_one();
    }
    raft::Index last_kept() {
        const auto found = recover(kept_, owner, nullptr);
        EXPECT_TRUE(found) << found.error().message;
        return found ? found->log_state.end.last : 0;
    }

    sim::CutFolder kept_;
    Watch watch_;
    std::unique_ptr<Disk> disk_;
    std::atomic<bool> started_ = false;  ///< true once start() has finished; enables the hooks
    std::mutex asking_;  ///< serializes calls to the disk, which sync hooks also make
    std::atomic<Disk*> asked_ = nullptr;  ///< the disk, if any, that ring() calls has_news() on
    std::atomic<bool> answered_ = false;

private:
    std::mutex mutex_;
    std::condition_variable bell_;
    bool rung_ = false;
};

TEST_F(DiskOnFolder, BatchesQueuedWritesIntoOneSync) {
    int syncs = 0;
    watch_.before_sync = [&] {
        if (started_ && ++syncs == 1) {
            for (std::uint64_t number = 3; number <= 12; ++number) write(number);
        }
        return Result<>(Done{});
    };
    start();
    write(2);
    await(12);
    EXPECT_EQ(syncs, 2);
    started_ = false;
    disk_.reset();
    EXPECT_EQ(last_kept(), 11u);
}

TEST_F(DiskOnFolder, NeverRetriesAFailedSync) {
    int syncs = 0;
    watch_.before_sync = [&] {
        if (!started_) return Result<>(Done{});
        ++syncs;
        write(3);
        return Result<>(failure);
    };
    start();
    write(2);
    const io::Written told =
        await([](const io::Written& each) { return each.failure.has_value(); });
    EXPECT_EQ(told.number, 0u) << "nothing is said to be there";
    write(4);
    disk_.reset();
    EXPECT_EQ(syncs, 1);
}

TEST_F(DiskOnFolder, RemovesOldSegmentsUnderContinuousWrites) {
    constexpr std::uint64_t last = 3000;
    std::uint64_t next = 2;
    std::size_t most_files = 0;
    // Queue another write during each sync, so that the disk is never idle.
    watch_.before_sync = [&] {
        most_files = std::max(most_files, count(kept_, "log-"));
        const std::scoped_lock lock(asking_);
        if (!started_ || next > last) return Result<>(Done{});
        if (next % 20 == 0) disk_->compact(snapshot_at(next - 10, 1));
        write(next++);
        return Result<>(Done{});
    };
    start({.file_bytes = 4096, .state_piece_bytes = 300});
    {
        const std::scoped_lock lock(asking_);
        write(next++);
    }
    await(last);
    disk_.reset();
    EXPECT_LT(most_files, 10u) << "of some 150 that were written";
    EXPECT_EQ(last_kept(), last - 1);
}

TEST_F(DiskOnFolder, WritesASnapshotOnlyAfterTheEntriesThatItCovers) {
    constexpr std::uint64_t last = 20;
    std::uint64_t next = 3;
    // During each sync, an entry and a snapshot that covers it are queued together.
    watch_.before_sync = [&] {
        const std::scoped_lock lock(asking_);
        if (!started_ || next > last) return Result<>(Done{});
        write(next);
        disk_->compact(snapshot_at(next++ - 1, 1));
        return Result<>(Done{});
    };
    start();
    write(2);
    await(last);
    disk_.reset();
    EXPECT_EQ(last_kept(), last - 1);
}

TEST_F(DiskOnFolder, KeepsAppendingEntriesWhenThereIsNoSpaceForASnapshot) {
    std::atomic<bool> room = true;
    std::atomic<int> refused = 0;
    std::atomic<int> states = 0;
    watch_.has_room = [&](const std::string& name) {
        if (room || !name.starts_with("new-state")) return true;
        ++refused;
        ring();
        return false;
    };
    watch_.named = [&](const std::string& name) {
        if (!name.starts_with("state")) return;
        ++states;
        ring();
    };
    start();
    write(2);
    await(2);
    room = false;
    states = 0;
    disk_->compact(snapshot_at(1, 1));
    EXPECT_TRUE(await_bell([&] { return refused > 0; }));
    write(3);
    EXPECT_FALSE(await(3).full);
    EXPECT_EQ(states, 0);
    room = true;
    disk_->compact(snapshot_at(2, 1));
    EXPECT_TRUE(await_bell([&] { return states > 0; }));
    disk_.reset();
    EXPECT_EQ(count(kept_, "new-"), 0u) << "what was begun is gone";
    EXPECT_EQ(last_kept(), 2u);
}

TEST_F(DiskOnFolder, KeepsFillingTheCurrentSegmentWhenThereIsNoSpaceForTheNext) {
    std::atomic<bool> room = true;
    std::atomic<int> refused = 0;
    watch_.has_room = [&](const std::string& name) {
        if (room || !name.starts_with("new-log")) return true;
        ++refused;
        ring();
        return false;
    };
    start({.file_bytes = 64 * 1024});
    room = false;
    for (std::uint64_t number = 2; number < 12; ++number) {
        write(number, 3000);
        EXPECT_FALSE(await(number).full);
    }
    EXPECT_TRUE(await_bell([&] { return refused > 0; })) << "more than a quarter is full";
    write(12, 60'000);
    EXPECT_TRUE(await([](const io::Written& told) { return told.full; }).full);
    room = true;
    EXPECT_FALSE(await(12).full);
    disk_.reset();
    EXPECT_EQ(last_kept(), 11u);
}

TEST_F(DiskOnFolder, ReportsAFullDiskAndWaitsForSpace) {
    std::atomic<bool> room = true;
    watch_.has_room = [&](const std::string& name) { return room || !name.starts_with("new-log"); };
    start({.file_bytes = 4096});
    room = false;
    write(2, 5000);
    EXPECT_TRUE(await([](const io::Written& told) { return told.full; }).full);
    room = true;
    EXPECT_FALSE(await(2).full);
    disk_.reset();
    EXPECT_EQ(last_kept(), 1u);
}

/// Snapshot content that counts destructions on threads other than the test's.
class Owned final : public raft::State::Frozen {
public:
    explicit Owned(std::atomic<int>& elsewhere) : elsewhere_(elsewhere) {}
    ~Owned() override { elsewhere_ += std::this_thread::get_id() == thread_ ? 0 : 1; }
    Owned(const Owned&) = delete;
    Owned& operator=(const Owned&) = delete;
    std::size_t size() const override { return 1000; }
    std::size_t size_for_witnesses() const override { return 0; }
    Payload read(std::size_t, std::size_t bytes) const override {
        return Payload(std::string(bytes, 'x'));
    }

private:
    std::atomic<int>& elsewhere_;
    const std::thread::id thread_ = std::this_thread::get_id();
};

TEST_F(DiskOnFolder, DestroysSnapshotsOnTheCallersThread) {
    std::atomic<int> elsewhere = 0;
    start({.file_bytes = 64 * 1024, .state_piece_bytes = 100});
    const auto state_of = [&](raft::Index index) {
        auto state = std::make_shared<raft::Snapshot>(*snapshot_at(index, 1));
        state->state = raft::State(std::make_shared<const Owned>(elsewhere));
        return state;
    };
    for (std::uint64_t number = 2; number < 50; ++number) {
        write(number);
        disk_->compact(state_of(number - 1));
        await(number);
    }
    io::LogStore::Write received;
    received.received = state_of(100);
    disk_->write(50, std::move(received));
    await(50);
    disk_.reset();
    EXPECT_EQ(elsewhere, 0);
}

TEST_F(DiskOnFolder, WritesNoSyncMarkerUntilTheDiskHasBeenIdleLongEnough) {
    std::atomic<int> writes = 0;
    watch_.written = [&](std::size_t) { ++writes; };
    start({.file_bytes = 64 * 1024, .mark_after = std::chrono::hours(1)});
    const int before = writes;
    for (std::uint64_t number = 2; number < 50; ++number) {
        write(number);
        await(number);
    }
    EXPECT_EQ(writes - before, 48);
    disk_.reset();
}

TEST_F(DiskOnFolder, TheWakeUpCallbackCanPollTheDiskWithoutDeadlock) {
    start();
    asked_ = disk_.get();
    write(2);
    EXPECT_TRUE(await_bell([&] { return answered_.load(); }));
    disk_.reset();
}

TEST_F(DiskOnFolder, CorruptionOfTheLastWriteBecomesDetectableOnceTheDiskIsIdle) {
    std::atomic<bool> noticed = false;
    watch_.written = [&](std::size_t) {
        if (noticed || count(kept_, "log-") == 0) return;
        std::string& log = kept_.bytes_of(name_of(FileKind::log, 1));
        const std::size_t entry = log.find("xxxxxxxx");
        if (entry == std::string::npos) return;
        log[entry] = 'y';
        noticed = !recover(kept_, owner, nullptr);
        log[entry] = 'x';
        ring();
    };
    start();
    write(2);
    EXPECT_TRUE(await_bell([&] { return noticed.load(); }));
    disk_.reset();
}

TEST_F(DiskOnFolder, RecordsAPerformedTimedActionInAMarkerFileWhileTheDiskIsFull) {
    const PollId action{1, 2};
    watch_.has_room = [this](const std::string&) { return !started_; };
    start();
    write(2);
    await([](const io::Written& written) { return written.full; });
    disk_->write(3, {.acted = base::Nanos(5), .performed = action});
    disk_.reset();

    watch_.has_room = [](const std::string&) { return true; };
    start();
    EXPECT_EQ(disk_->marked_actions(), std::vector{action});
    disk_->write(2, {.acted = base::Nanos(6), .performed = PollId{3, 4}});
    disk_.reset();
    EXPECT_EQ(count(kept_, "performed-"), 0U);
}

}  // namespace
}  // namespace quorate::storage
