// A child of fork() holds none of its parent's ports, connections and files.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../members.h"
#include "../temporary_folder.h"
#include "../this_process.h"
#include "quorate/inspector.h"
#include "quorate/metrics_server.h"
#include "quorate/zookeeper.h"

namespace quorate::testing {
namespace {

/// Returns the exit status of a child that runs `test`, or -1 if a signal has ended it.
int status_of_child(const std::function<int()>& test) {
    const pid_t child = fork();
    if (child == 0) {
        alarm(30);
        _exit(test());
    }
    int status = 0;
    return waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/// Returns this process's descriptors for sockets, files and directories. Omits anonymous inodes
/// such as libzmq's eventfds, which keep no port or file open.
std::set<int> sockets_and_files() {
    std::set<int> found;
    for (const int fd : descriptors_of_this_process()) {
        std::error_code closed;
        const auto target =
            std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), closed).string();
        if (!closed && !target.starts_with("anon_inode:")) found.insert(fd);
    }
    return found;
}

int connect_to_local_port(std::uint16_t port) {
    const int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    EXPECT_EQ(connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    return client;
}

class ForkedChild : public ::testing::Test {
protected:
    void SetUp() override {
#ifdef __SANITIZE_ADDRESS__
        GTEST_SKIP() << "the address sanitizer's locks may stay held in a child";
#endif
    }
};

TEST_F(ForkedChild, InheritsTheApplicationsSocketsAndFilesButNotTheLibrarys) {
    std::set<int> hosts = sockets_and_files();
    const TemporaryFolder data;
    Room room(2, [](CoordinatorOptions& options) { options.listen = "tcp://127.0.0.1:0"; });
    Coordinator durable({.beacon = "127.255.255.255:" + std::to_string(20000 + getpid() % 10000)});
    MemberOptions options = CoordinatorOptions{.listen = "tcp://*:0", .beacon = ""}.member();
    options.data_dir = data.path();
    options.security.trust_network = true;
    GroupSpec spec = spec_of(1);
    ASSERT_TRUE(durable.join_group("with", "beacon", spec));
    spec.durable = true;
    ASSERT_TRUE(durable.join_group("with", "directory", spec, options));
    const auto inspector = Inspector::open({.endpoint = room[0].endpoint});
    ASSERT_TRUE(inspector && (*inspector)->status());
    const auto served =
        room[0].coordinator.serve_registry(room[0].group, {.host = "127.0.0.1", .port = 0});
    const auto metrics = MetricsServer::start("127.0.0.1:0", {&room[0].group});
    ASSERT_TRUE(served && metrics);
    const std::string url = (*metrics)->url();
    const auto metrics_port = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
    const std::set<int> clients{connect_to_local_port(*served),
                                connect_to_local_port(metrics_port)};
    hosts.insert(clients.begin(), clients.end());
    const auto is_accepted_at = [](std::uint16_t port) {
        int sockets = 0;
        for (const int fd : descriptors_of_this_process()) {
            sockaddr_in local{};
            socklen_t size = sizeof local;
            const bool named = getsockname(fd, reinterpret_cast<sockaddr*>(&local), &size) == 0;
            if (named && local.sin_family == AF_INET && ntohs(local.sin_port) == port) ++sockets;
        }
        return sockets >= 2;
    };
    ASSERT_TRUE(
        room.await([&] { return is_accepted_at(*served) && is_accepted_at(metrics_port); }));

    EXPECT_EQ(status_of_child([&] {
                  const std::set<int> inherited = sockets_and_files();
                  return inherited == hosts ? 0 : static_cast<int>(inherited.size());
              }),
              0);
    EXPECT_TRUE(room[0].group.await(room[0].group.send_ordered("the parent is unaffected")));
    for (const int client : clients) close(client);
}

TEST_F(ForkedChild, DestroyingInheritedObjectsDoesNotCloseReusedFileDescriptors) {
    auto member = std::make_unique<Member>("parent", spec_of(1));
    auto metrics = MetricsServer::start("127.0.0.1:0", {&member->group});
    ASSERT_TRUE(metrics);
    const int highest = *descriptors_of_this_process().rbegin();
    EXPECT_EQ(
        status_of_child([&] {
            while (dup(STDERR_FILENO) < highest) {
            }
            const std::set<int> open = descriptors_of_this_process();
            metrics->reset();
            member.reset();
            // A second fork() must not close the reused descriptors either.
            return status_of_child([&] { return descriptors_of_this_process() == open ? 0 : 1; });
        }),
        0);
}

TEST_F(ForkedChild, JoinsWithACoordinatorThatWasConstructedBeforeTheFork) {
    Coordinator coordinator({.beacon = ""});
    const int descriptor = coordinator.descriptor();
    EXPECT_EQ(status_of_child([&] {
                  const JoinResult joined = coordinator.join_group("room", "A", spec_of(1));
                  if (!joined || coordinator.descriptor() != descriptor) return 1;
                  while (!joined->am_leader()) coordinator.dispatch(std::chrono::milliseconds(10));
                  return 0;
              }),
              0);
}

TEST_F(ForkedChild, DispatchesNoFurtherEventsAfterAForkInsideAHandler) {
    Member member("parent", spec_of(1));
    ASSERT_TRUE(await({&member}, [&] { return member.group.am_leader(); }));
    std::optional<pid_t> child;
    int handled_after_fork = 0;
    member.group.on_message([&](const Message&) {
        if (child) {
            ++handled_after_fork;
        } else if (child = fork(); child == 0) {
            alarm(30);
        }
    });
    ASSERT_TRUE(member.group.send_ordered("forks"));
    ASSERT_TRUE(member.group.await(member.group.send_ordered("is for the parent alone")));
    ASSERT_TRUE(await({&member}, [&] { return child.has_value(); }));
    if (child == 0) _exit(handled_after_fork);
    int status = 0;
    waitpid(child.value_or(-1), &status, 0);
    EXPECT_EQ(status, 0);
    EXPECT_TRUE(await({&member}, [&] { return handled_after_fork == 1; }));
}

}  // namespace
}  // namespace quorate::testing
