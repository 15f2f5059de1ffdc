// A member that stops notifies the server of its external clients.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct StoppingServer : ::testing::Test, SmallWorld {
    StoppingServer() : SmallWorld(group_of(3)) {}
};

TEST_F(StoppingServer, DetachesItsClientsOutsideAnIncarnation) {
    world_.dismiss_referee();
    world_.start(0);
    int resets = 0;
    world_.on_turned = [&](Process& process) {
        process.mailbox.clients().follow(
            [] {}, [&](const io::ClientNews& news) { resets += news.is_reset ? 1 : 0; });
    };
    world_.ask_for_clients(*world_.process(0), {});
    run_for(1s);
    ASSERT_EQ(resets, 1);
    world_.submit(*world_.process(0), io::LeaveGroup{});
    run_for(1s);
    EXPECT_EQ(resets, 2);
}

}  // namespace
}  // namespace quorate::sim
