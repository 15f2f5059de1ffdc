// A forked child closes the library's file descriptors, even if other threads are opening and
// closing descriptors during the fork().
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <atomic>
#include <functional>
#include <future>
#include <thread>

#include "io/descriptor.h"

namespace quorate::io {
namespace {

bool holds_in_forked_child(const std::function<bool()>& condition) {
    const pid_t child = fork();
    if (child == 0) _exit(condition() ? 0 : 1);
    int status = 0;
    return waitpid(child, &status, 0) == child && status == 0;
}

Descriptor open_datagram_socket() {
    return Descriptor([] { return socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0); });
}

TEST(CloseOnFork, ChildNeitherUsesNorClosesAReusedDescriptorNumber) {
    Descriptor owned = open_datagram_socket();
    const int number = owned.get();
    EXPECT_TRUE(holds_in_forked_child([&] {
        if (fcntl(number, F_GETFD) >= 0 || dup2(STDERR_FILENO, number) != number || owned)
            return false;
        owned = open_datagram_socket();
        return owned && fcntl(number, F_GETFD) >= 0;
    }));
    EXPECT_GE(fcntl(number, F_GETFD), 0);
}

TEST(CloseOnFork, ChildClosesAHighNumberedDescriptor) {
    static constexpr int number = 17'000;
    rlimit limit{};
    getrlimit(RLIMIT_NOFILE, &limit);
    if (limit.rlim_max <= number) GTEST_SKIP() << "RLIMIT_NOFILE is too low";
    EXPECT_TRUE(holds_in_forked_child([&] {
        limit.rlim_cur = number + 1;
        setrlimit(RLIMIT_NOFILE, &limit);
        const Descriptor high(dup2(STDERR_FILENO, number));
        return high && holds_in_forked_child([] { return fcntl(number, F_GETFD) < 0; });
    }));
}

TEST(CloseOnFork, ChildInheritsNoSocketThatAnotherThreadOpensOrCloses) {
    const auto count_sockets = [] {
        int sockets = 0;
        for (int fd = 0; fd < 64; ++fd) {
            int type = 0;
            socklen_t size = sizeof type;
            if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) == 0) ++sockets;
        }
        return sockets;
    };
    const int hosts = count_sockets();
    const std::jthread churn([](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            const Descriptor socket = open_datagram_socket();
            for (int i = 0; i < 20; ++i) (void)fcntl(socket.get(), F_GETFD);
        }
    });
    for (int i = 0; i < 200; ++i) {
        ASSERT_TRUE(holds_in_forked_child([&] { return count_sockets() == hosts; })) << i;
    }
}

// Simulates an open() that blocks on a hung file system.
TEST(CloseOnFork, BlockedOpenStopsNeitherForkNorOtherThreads) {
    std::promise<void> entered;
    std::promise<void> forked;
    const std::jthread blocked([&] {
        const Descriptor none([&] {
            entered.set_value();
            forked.get_future().wait();
            return -1;
        });
    });
    entered.get_future().wait();
    std::atomic<int> opened = 0;
    const std::jthread worker([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) opened += open_datagram_socket() ? 1 : 0;
    });
    EXPECT_TRUE(holds_in_forked_child([] { return static_cast<bool>(open_datagram_socket()); }));
    EXPECT_GT(opened, 100);
    forked.set_value();
}

/// A hook that runs during fork(). It simulates a pthread_atfork handler that the application
/// registered before it loaded the library.
void (*early_fork_handler)() = nullptr;

__attribute__((constructor(101))) void register_early_fork_handler() {
    pthread_atfork(
        [] {
            if (early_fork_handler != nullptr) early_fork_handler();
        },
        nullptr, nullptr);
}

TEST(CloseOnFork, AForkHandlerRegisteredBeforeTheLibrarysMayOpenDescriptors) {
    EXPECT_TRUE(holds_in_forked_child([] {
        alarm(30);
        early_fork_handler = [] {
            for (int i = 0; i < 100; ++i) open_datagram_socket();
        };
        return holds_in_forked_child([] { return true; });
    }));
}

}  // namespace
}  // namespace quorate::io
