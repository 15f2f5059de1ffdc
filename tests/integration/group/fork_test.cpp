// A child of fork() has its parent's objects but none of its threads. It must be able to call and
// destroy those objects without hanging or affecting the parent.
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "members.h"
#include "quorate/inspector.h"
#include "quorate/log_to_stderr.h"
#include "quorate/metrics_server.h"
#include "this_process.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// Runs `act` in a child process that then calls exit(). Returns the result of `act`, followed by
/// ", exited", or by ", did not exit" if the child hung or crashed.
std::string in_a_child(const std::function<std::string()>& act) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return "no pipe";
#ifdef __SANITIZE_THREAD__
    // Unlike malloc(), the sanitizer's allocator stays locked in the child if another thread was
    // using it. Builds without a sanitizer fork while the worker runs.
    EXPECT_TRUE(eventually([] {
        return std::ranges::all_of(threads_of_this_process(), [](int thread) {
            return thread == gettid() || field_of_thread(thread, "State").starts_with('S');
        });
    }));
#endif
    const pid_t child = fork();
    if (child == 0) {
        const std::string said = act();
        (void)!write(ends[1], said.data(), said.size());
        std::exit(0);
    }
    close(ends[1]);
    const int ended = static_cast<int>(syscall(SYS_pidfd_open, child, 0));
    pollfd exit{ended, POLLIN, 0};
    const bool exited = poll(&exit, 1, 15'000) == 1;
    if (!exited) kill(child, SIGKILL);
    int status = 0;
    waitpid(child, &status, 0);
    std::string said(4096, '\0');
    const ssize_t size = read(ends[0], said.data(), said.size());
    said.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    close(ends[0]);
    close(ended);
    return said + (exited && WIFEXITED(status) ? ", exited" : ", did not exit");
}

std::string code_of(const Request& request) {
    return request ? "ok" : std::string(to_string(request.error().code));
}

class Fork : public ::testing::Test {
protected:
    void SetUp() override {
#ifdef __SANITIZE_ADDRESS__
        GTEST_SKIP() << "the address sanitizer's locks may stay held in a child";
#endif
    }
    Fork() {
        EXPECT_TRUE(
            await({member_.get()}, [&] { return member_->joined && member_->group.am_leader(); }));
    }
    /// Checks that the parent's worker still runs, without which its lease would expire.
    ~Fork() override {
        EXPECT_TRUE(await({member_.get()}, [&] { return member_->group.am_leader(); }));
    }
    std::unique_ptr<Member> member_ = std::make_unique<Member>("parent", spec_of(1));
};

TEST_F(Fork, child_destroys_inherited_objects_and_exits) {
    auto metrics = MetricsServer::start("127.0.0.1:0", {&member_->group});
    ASSERT_TRUE(metrics);
    auto inspector = Inspector::open({.endpoint = member_->endpoint});
    ASSERT_TRUE(inspector);
    LogSink log = log_to_stderr();
    EXPECT_EQ(in_a_child([&] {
                  metrics->reset();
                  inspector->reset();
                  log = {};
                  member_.reset();
                  return std::string("ended all");
              }),
              "ended all, exited");
}

TEST_F(Fork, child_requests_fail_with_an_error_that_mentions_fork) {
    const Request before = member_->group.send("before");
    EXPECT_EQ(
        in_a_child([&] {
            Group& group = member_->group;
            const Request sent = group.send("x");
            const bool says_why = !sent && sent.error().message.find("fork") != std::string::npos;
            return code_of(sent) + " " + (says_why ? "says why" : "says nothing") + " " +
                   code_of(group.send_ordered("x")) + " " + code_of(group.request_vote("x")) + " " +
                   code_of(group.resize(2)) + " " +
                   code_of(member_->coordinator.leave_group(group)) + " " +
                   std::string(to_string(group.await(before).error().code)) + " " +
                   std::string(to_string(
                       member_->coordinator.join_group("room", "B", spec_of(1)).error().code));
        }),
        "left says why left left left left left left, exited");
}

TEST_F(Fork, child_registry_calls_do_not_affect_the_parent) {
    Registry& registry = member_->group.registry();
    EXPECT_EQ(in_a_child([&] {
                  const View view = registry.watch("/", [](const quorate::Change&) {});
                  const Presence presence = registry.announce("/here");
                  Lock lock(registry, "/disk");
                  lock.acquire();
                  const bool has = lock.held() || presence.exists();
                  return code_of(registry.create("/a")) + (has ? " has something" : " has nothing");
              }),
              "left has nothing, exited");
    const auto is_woken = [&] {
        pollfd fd{member_->coordinator.descriptor(), POLLIN, 0};
        return poll(&fd, 1, 0) > 0;
    };
    EXPECT_TRUE(await({member_.get()}, [&] { return !is_woken(); }));
}

TEST_F(Fork, child_is_not_a_member_and_receives_no_events) {
    EXPECT_EQ(in_a_child([&] {
                  const Group& group = member_->group;
                  const bool nobody = !group.am_leader() && !group.leader() && !group.id() &&
                                      group.size() == 0 && !group.has_quorum() &&
                                      !group.status().lease && group.elections().empty();
                  const std::size_t handled = member_->coordinator.dispatch(24h);
                  return std::string(nobody ? "nobody" : "somebody") + " of " + group.name() +
                         ", " + std::to_string(handled) + " events";
              }),
              "nobody of room.A, 0 events, exited");
}

TEST_F(Fork, a_child_may_join_with_a_coordinator_of_its_own) {
#ifdef __SANITIZE_THREAD__
    GTEST_SKIP() << "the thread sanitizer ends a child that starts threads";
#endif
    EXPECT_EQ(in_a_child([] {
                  Member child("child", spec_of(1));
                  return std::string(
                      await({&child}, [&] { return child.group.am_leader(); }) ? "leads" : "fails");
              }),
              "leads, exited");
}

/// Every descriptor that the library opens has FD_CLOEXEC.
TEST(Exec, inherits_no_descriptor) {
    const std::set<int> hosts_own = descriptors_of_this_process();
    Room room(3);
    const auto metrics = MetricsServer::start("127.0.0.1:0", {&room[0].group});
    ASSERT_TRUE(metrics);
    EXPECT_GT(descriptors_of_this_process().size(), hosts_own.size() + 20);
    for (const int fd : descriptors_of_this_process()) {
        if (hosts_own.contains(fd)) continue;
        EXPECT_TRUE(fcntl(fd, F_GETFD) & FD_CLOEXEC) << fd;
    }
}

}  // namespace
}  // namespace quorate::testing
