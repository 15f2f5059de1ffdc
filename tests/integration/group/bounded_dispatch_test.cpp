// Coordinator::dispatch() with a limit on the number of events.
#include <gtest/gtest.h>
#include <poll.h>

#include <chrono>
#include <string>

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

class BoundedDispatch : public ::testing::Test {
protected:
    void SetUp() override { settle(member_.group); }

    /// Waits until this member is the leader of `group`, and dispatches its startup events.
    void settle(Group& group) {
        ASSERT_TRUE(await({&member_}, [&] { return group.am_leader(); }));
        ASSERT_TRUE(group.await(group.sync()));
        member_.coordinator.dispatch();
    }
    /// Queues one Message event for each letter, without dispatching it.
    static void queue(Group& group, const std::string& letters) {
        for (const char letter : letters) {
            ASSERT_TRUE(group.await(group.send_ordered(std::string(1, letter))));
        }
    }
    void record(Group& group) {
        group.on_message([this](const Message& message) { seen_ += message.data.view(); });
    }
    bool readable() const {
        pollfd descriptor{member_.coordinator.descriptor(), POLLIN, 0};
        return poll(&descriptor, 1, 0) == 1;
    }

    Member member_{"member", spec_of(1)};
    std::string seen_;
};

TEST_F(BoundedDispatch, LeavesEventsOverTheLimitQueuedInOrderAndKeepsTheDescriptorReadable) {
    record(member_.group);
    queue(member_.group, "abcde");
    EXPECT_EQ(member_.coordinator.dispatch(0s, 2), 2U);
    EXPECT_EQ(seen_, "ab");
    EXPECT_TRUE(readable());
    EXPECT_EQ(member_.coordinator.dispatch(1h, 2), 2U);
    EXPECT_TRUE(readable());
    EXPECT_EQ(member_.coordinator.dispatch(0s, 2), 1U);
    EXPECT_EQ(seen_, "abcde");
}

TEST_F(BoundedDispatch, WithLimitZeroHandlesNothingAndDoesNotWait) {
    record(member_.group);
    EXPECT_EQ(member_.coordinator.dispatch(1h, 0), 0U);
    queue(member_.group, "a");
    EXPECT_EQ(member_.coordinator.dispatch(1h, 0), 0U);
    EXPECT_EQ(seen_, "");
    EXPECT_TRUE(readable());
}

TEST_F(BoundedDispatch, BacklogOfOneGroupDoesNotStarveAnother) {
    Group& other = member_.coordinator.join_group("room", "B", spec_of(1));
    settle(other);
    record(member_.group);
    record(other);
    queue(member_.group, "abcdef");
    queue(other, "XYZ");
    for (int call = 0; call < 4; ++call) EXPECT_EQ(member_.coordinator.dispatch(0s, 2), 2U);
    EXPECT_EQ(seen_, "abXYcdZe");
}

TEST_F(BoundedDispatch, EventStaysValidWhileItsHandlerTakesFurtherEvents) {
    Group& group = member_.group;
    group.on_message([&](const Message& message) {
        while (group.next_event()) {
        }
        // These requests give the worker thread a chance to free the consumed event batches.
        for (int i = 0; i < 3; ++i) EXPECT_TRUE(group.await(group.sync()));
        seen_ += message.data.view();
    });
    queue(group, "abc");
    member_.coordinator.dispatch(0s, 1);
    EXPECT_EQ(seen_, "a");
}

}  // namespace
}  // namespace quorate::testing
