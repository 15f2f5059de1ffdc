// Tests that a component that waits on its descriptor is distinguished from one that hangs, on real
// threads and descriptors.
#include <poll.h>

#include <algorithm>
#include <array>
#include <thread>

#include "members.h"

namespace quorate::testing {
namespace {

/// Runs a component that does nothing but wait on its descriptor, until `stop` is readable.
void poll_and_dispatch(Coordinator& coordinator, int stop, int& wake_ups) {
    std::array<pollfd, 2> waits{{{coordinator.descriptor(), POLLIN, 0}, {stop, POLLIN, 0}}};
    while (poll(waits.data(), waits.size(), -1) > 0 && waits[1].revents == 0) {
        ++wake_ups;
        coordinator.dispatch();
    }
}

TEST(SilentComponent, AnIdlePollLoopKeepsTheLeaseAndAHungLeaderLosesIt) {
    Room idle(3);
    Room hung(3);
    Member& idle_leader = idle.leader();
    ASSERT_TRUE(idle.await([&] { return idle_leader.group.am_leader(); }));
    const std::optional<FencingToken> token = idle_leader.group.fencing_token();
    std::array<int, 2> stop{};
    ASSERT_EQ(pipe(stop.data()), 0);
    int wake_ups = 0;
    std::thread loop([&] { poll_and_dispatch(idle_leader.coordinator, stop[0], wake_ups); });

    // The other leader falls silent later, so its hand-over shows that enough time has passed.
    std::vector<Member*> running = idle.pointers();
    std::erase(running, &idle_leader);
    Member& hung_leader = hung.leader();
    while (hung_leader.coordinator.dispatch(std::chrono::seconds(1)) > 0) {
    }
    std::vector<Member*> successors = hung.pointers();
    std::erase(successors, &hung_leader);
    running.insert(running.end(), successors.begin(), successors.end());
    const auto is_replaced = [&] {
        return std::ranges::any_of(successors,
                                   [](Member* each) { return each->group.am_leader(); });
    };
    EXPECT_TRUE(await(running, is_replaced, std::chrono::seconds(30)));

    close(stop[1]);
    loop.join();
    close(stop[0]);
    EXPECT_EQ(idle_leader.group.fencing_token(), token);
    EXPECT_LT(wake_ups, 20);
}

}  // namespace
}  // namespace quorate::testing
