// Four threads share one CPU: an ordinary thread, a SCHED_FIFO thread of priority 10, the worker,
// and a control loop of priority 80. The loop preempts the ordinary thread inside the library, and
// makes the FIFO 10 thread runnable.
//
// No time is measured. The FIFO 10 thread runs only while the loop and the worker sleep, and reads
// from /proc which system call they sleep in. A plain futex wait is a lock without priority
// inheritance, which a FIFO 10 burst would prolong by its whole length.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <semaphore.h>
#include <array>
#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <thread>

#include "io/descriptor.h"
#include "members.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define QUORATE_TEST_IS_SANITIZED 1
#elif defined(__has_feature)
#define QUORATE_TEST_IS_SANITIZED \
    (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define QUORATE_TEST_IS_SANITIZED 0
#endif

namespace quorate::testing {
namespace {

/// Reads a thread's current system call, without allocating.
class SystemCallProbe {
public:
    explicit SystemCallProbe(const std::filesystem::path& task)
        : file_([&] { return open((task / "syscall").c_str(), O_RDONLY | O_CLOEXEC); }) {}

    bool is_in_plain_futex_wait() const {
        std::array<char, 256> text{};
        if (pread(file_.get(), text.data(), text.size() - 1, 0) <= 0) return false;
        char* rest = nullptr;
        if (std::strtol(text.data(), &rest, 10) != SYS_futex) return false;
        (void)std::strtoull(rest, &rest, 16);  // skip the futex address
        const int operation = static_cast<int>(std::strtol(rest, nullptr, 16)) & FUTEX_CMD_MASK;
        return operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET;
    }

private:
    io::Descriptor file_;
};

class PriorityInversion : public ::testing::Test {
protected:
    void SetUp() override {
        if (QUORATE_TEST_IS_SANITIZED) GTEST_SKIP() << "sanitizers have locks of their own";
        bool permitted = false;
        std::thread([&] { permitted = schedule(80); }).join();
        if (!permitted) GTEST_SKIP() << "needs permission for SCHED_FIFO";
        if (access("/proc/thread-self/syscall", R_OK) != 0) GTEST_SKIP() << "needs /proc";
    }

    /// Pins the calling thread to the test's CPU and sets its SCHED_FIFO priority, or SCHED_OTHER
    /// for 0. Returns false on failure.
    bool schedule(int priority) const {
        cpu_set_t cpus;
        CPU_ZERO(&cpus);
        CPU_SET(static_cast<std::size_t>(cpu_), &cpus);
        const sched_param parameters{.sched_priority = priority};
        return sched_setaffinity(0, sizeof cpus, &cpus) == 0 &&
               sched_setscheduler(0, priority > 0 ? SCHED_FIFO : SCHED_OTHER, &parameters) == 0;
    }

    static std::filesystem::path find_worker() {
        for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
            std::string name;
            std::ifstream(task.path() / "comm") >> name;
            if (name == "q:room.A") return task.path();
        }
        ADD_FAILURE() << "no worker thread";
        return {};
    }

    /// Runs `call` on both the ordinary thread and the control loop. Returns the number of cycles
    /// in which the loop or the worker waited for a lock without priority inheritance.
    int count_inversions(const std::function<void(Group&)>& call) {
        Member member("loop", {.size = 1, .timing = Timing::rt()}, {}, [&](auto& options) {
            options.real_time.group = {.policy = Scheduling::fifo, .priority = 50, .cpus = {cpu_}};
        });
        EXPECT_TRUE(await({&member}, [&] { return member.group.am_leader(); }));
        member.group.on_message({});

        const SystemCallProbe worker(find_worker());
        std::optional<SystemCallProbe> loop;
        sem_t cycle_began;
        sem_init(&cycle_began, 0, 0);
        std::atomic<bool> in_library = false;
        std::atomic<bool> done = false;
        int inversions = 0;
        std::thread ordinary([&] {
            EXPECT_TRUE(schedule(0));
            while (!done) call(member.group);
        });
        std::thread middle([&] {
            EXPECT_TRUE(schedule(10));
            for (sem_wait(&cycle_began); !done; sem_wait(&cycle_began)) {
                if ((in_library && loop->is_in_plain_futex_wait()) ||
                    worker.is_in_plain_futex_wait()) {
                    ++inversions;
                }
            }
        });
        std::thread([&] {
            EXPECT_TRUE(schedule(80));
            loop.emplace("/proc/thread-self");
            for (int cycle = 0; cycle < 2000; ++cycle) {
                std::this_thread::sleep_for(std::chrono::microseconds(250));
                sem_post(&cycle_began);
                in_library = true;
                call(member.group);
                member.coordinator.dispatch(Duration::zero());
                in_library = false;
            }
            done = true;
            sem_post(&cycle_began);
        }).join();
        middle.join();
        ordinary.join();
        sem_destroy(&cycle_began);
        return inversions;
    }

    const int cpu_ = sched_getcpu();
};

TEST_F(PriorityInversion, IsDetectedForAPlainMutex) {
    std::mutex plain;
    EXPECT_GT(count_inversions([&](Group& group) {
                  const std::lock_guard lock(plain);
                  (void)group.am_leader();
              }),
              0);
}

TEST_F(PriorityInversion, DoesNotOccurInQueries) {
    EXPECT_EQ(count_inversions([](Group& group) {
                  (void)group.leader();
                  (void)group.status();
                  (void)group.spec();
                  (void)group.metrics();
                  (void)group.elections();
              }),
              0);
}

TEST_F(PriorityInversion, DoesNotOccurInRequests) {
    const Payload payload(std::string(256, 'x'));
    EXPECT_EQ(count_inversions([&](Group& group) { (void)group.send_ordered(payload); }), 0);
}

}  // namespace
}  // namespace quorate::testing
