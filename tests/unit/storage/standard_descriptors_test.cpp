// If a program closes its standard descriptors and keeps printing, the output must not reach a file
// that reuses their numbers.
#include "io/standard_descriptors.h"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <atomic>
#include <cerrno>
#include <functional>
#include <thread>

#include "io/descriptor.h"

namespace quorate::io {
namespace {

/// Returns the result of `holds` in a child process whose stdin, stdout and stderr are closed.
bool without_standard_descriptors(const std::function<bool()>& holds) {
    const pid_t child = fork();
    if (child == 0) {
        for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) close(fd);
        _exit(holds() ? 0 : 1);
    }
    int status = 0;
    return waitpid(child, &status, 0) == child && status == 0;
}

bool is_closed_to_users(int fd) {
    char byte = 0;
    return write(fd, &byte, 1) < 0 && errno == EBADF && read(fd, &byte, 1) < 0 && errno == EBADF;
}

TEST(StandardDescriptors, AreReservedButStillBehaveAsClosed) {
    EXPECT_TRUE(without_standard_descriptors([] {
        hold_standard_descriptors();
        return open("/dev/null", O_RDWR) > STDERR_FILENO && is_closed_to_users(STDIN_FILENO) &&
               is_closed_to_users(STDOUT_FILENO) && is_closed_to_users(STDERR_FILENO);
    }));
}

TEST(StandardDescriptors, AreLeftUnchangedIfOpen) {
    const int next = dup(STDERR_FILENO);
    close(next);
    hold_standard_descriptors();
    const int still_next = dup(STDERR_FILENO);
    close(still_next);
    EXPECT_EQ(still_next, next);
}

TEST(StandardDescriptors, StayReservedWhileADescriptorMovesToAHigherNumber) {
    EXPECT_TRUE(without_standard_descriptors([] {
        std::atomic<int> round = 0;  // 0 between rounds, when descriptor 0 may be unused
        std::atomic<int> seen_free = 0;
        std::atomic<bool> over = false;
        std::thread another([&] {
            while (!over) {
                const int before = round;
                const bool is_free = fcntl(STDIN_FILENO, F_GETFD) < 0;
                if (is_free && before != 0 && round == before) ++seen_free;
            }
        });
        for (int i = 1; i <= 20'000; ++i) {
            const int lowest = open("/dev/null", O_RDONLY | O_CLOEXEC);
            round = i;
            const Descriptor moved(lowest);
            round = 0;
            if (lowest != STDIN_FILENO || moved.get() <= STDERR_FILENO) ++seen_free;
            close(STDIN_FILENO);
        }
        over = true;
        another.join();
        return seen_free == 0;
    }));
}

}  // namespace
}  // namespace quorate::io
