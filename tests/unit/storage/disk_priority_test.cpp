// A real-time caller must not depend on the progress of the disk's ordinary-priority thread.
#include <gtest/gtest.h>
#include <pthread.h>
#include <sched.h>

#include <atomic>
#include <chrono>
#include <thread>

#include "base/recycling.h"
#include "io/mutex.h"
#include "io/timespec.h"
#include "storage/disk.h"
#include "tests/unit/storage/kept_log.h"
#include "tests/unit/storage/watched_folder.h"

namespace quorate::storage {
namespace {

class DiskCaller : public testing::Test {
protected:
    void open_disk() {
        auto found = recover(folder_, owner, nullptr);
        ASSERT_TRUE(found) << found.error().message;
        auto disk = Disk::open(std::make_unique<WatchedFolder>(folder_, watch_), owner, 1,
                               std::move(found->log_state), {.file_bytes = 64 * 1024},
                               [this] { woken_.notify(); });
        ASSERT_TRUE(disk) << disk.error().message;
        disk_ = std::move(*disk);
    }
    bool await_write(std::uint64_t number) {
        io::Mutex mutex;
        std::unique_lock lock(mutex);
        const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
        return woken_.wait_until(lock, io::to_timespec(deadline.time_since_epoch()), [&] {
            return disk_->take().value_or(io::Written{}).number == number;
        });
    }
    static bool run_at_fifo(int priority) {
        const sched_param parameter{.sched_priority = priority};
        return pthread_setschedparam(pthread_self(), SCHED_FIFO, &parameter) == 0;
    }

    sim::CutFolder folder_;
    Watch watch_;
    io::Signal woken_;
    std::unique_ptr<Disk> disk_;
};

TEST_F(DiskCaller, WriteBuffersAreFreedOnTheCallersThread) {
    std::atomic<int> freed_here = 0;
    std::atomic<int> freed_elsewhere = 0;
    const auto count_free = [&, caller = std::this_thread::get_id()](const std::string* text) {
        ++(std::this_thread::get_id() == caller ? freed_here : freed_elsewhere);
        delete text;
    };
    ASSERT_NO_FATAL_FAILURE(open_disk());
    constexpr int writes = 100;
    for (raft::Index index = 1; index <= writes; ++index) {
        std::shared_ptr<const std::string> text(new std::string(100, 'x'), count_free);
        const std::string_view bytes = *text;
        io::LogStore::Write write;
        write.entries.push_back({.term = 1,
                                 .index = index,
                                 .kind = raft::EntryKind::command,
                                 .data = Payload(bytes, std::move(text)),
                                 .configuration = nullptr});
        disk_->write(index, std::move(write));
    }
    EXPECT_TRUE(await_write(writes));
    EXPECT_EQ(freed_here, writes);
    EXPECT_EQ(freed_elsewhere, 0);
    disk_.reset();  // destroy the disk first, because pending writes refer to the counters
}

// Provokes priority inversion on one CPU. A medium-priority thread preempts the disk thread at
// arbitrary points, and spins until the high-priority caller has submitted two more writes.
TEST_F(DiskCaller, ProgressesWhileTheDiskThreadIsStarved) {
#ifdef QUORATE_EMULATED
    GTEST_SKIP() << "the emulator's locks do not inherit priority";
#endif
    if (!base::recycles_blocks) GTEST_SKIP() << "the sanitizer's locks do not inherit priority";
    using Clock = std::chrono::steady_clock;
    bool permitted = false;
    std::thread([&] { permitted = run_at_fifo(2); }).join();
    if (!permitted) GTEST_SKIP() << "SCHED_FIFO is not permitted";

    std::atomic<std::uint64_t> cycles = 0;
    std::atomic<bool> stalled = false;
    std::thread([&] {
        cpu_set_t one;
        CPU_ZERO(&one);
        CPU_SET(static_cast<std::size_t>(sched_getcpu()), &one);
        ASSERT_EQ(sched_setaffinity(0, sizeof one, &one), 0);  // new threads inherit the affinity
        ASSERT_NO_FATAL_FAILURE(open_disk());
        disk_->write(1, {});
        ASSERT_TRUE(await_write(1));  // the disk's thread has finished starting
        ASSERT_TRUE(run_at_fifo(2));
        std::atomic<bool> finished = false;
        std::thread middle([&] {
            EXPECT_TRUE(run_at_fifo(1));
            const auto end = Clock::now() + std::chrono::seconds(1);
            for (int burst = 0; !stalled && Clock::now() < end; ++burst) {
                std::this_thread::sleep_for(std::chrono::microseconds(5 + burst % 20));
                const std::uint64_t wanted = cycles + 2;
                // Count 1 ms steps instead of elapsed time, so that a pause of the whole machine is
                // not mistaken for a stalled caller.
                for (int step = 0; cycles < wanted && !stalled; ++step) {
                    const auto step_end = Clock::now() + std::chrono::milliseconds(1);
                    while (cycles < wanted && Clock::now() < step_end) continue;
                    stalled = step == 300;
                }
            }
            finished = true;
        });
        while (!finished) {
            disk_->write(cycles + 2, {});
            if (disk_->has_news()) (void)disk_->take();
            ++cycles;
            std::this_thread::sleep_for(std::chrono::microseconds(20));
        }
        middle.join();
    }).join();
    EXPECT_FALSE(stalled) << "after " << cycles << " cycles";
}

}  // namespace
}  // namespace quorate::storage
