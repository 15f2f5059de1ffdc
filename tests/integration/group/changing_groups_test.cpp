// Tests components that join groups, leave them or hang, on real threads and sockets.
#include <future>

#include "members.h"

namespace quorate::testing {
namespace {

TEST(ChangingGroups, AnotherThreadJoinsAndRejoinsWhileTheComponentDispatches) {
    Coordinator coordinator{{.beacon = "", .component_timeout = std::chrono::seconds(20)}};
    Group& group = coordinator.prepare_group("island", "A");
    constexpr int rounds = 10;
    int starts = 0;
    int departures = 0;
    Lock lock(group.registry(), "/lock");
    lock.acquire();
    lock.on_granted([&](std::uint64_t) { coordinator.leave_group(group); });
    group.on_started([&](const Started&) { ++starts; });
    group.on_left([&](const Left&) { ++departures; });
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    const auto in_time = [&] { return std::chrono::steady_clock::now() < deadline; };
    auto joiner = std::async(std::launch::async, [&] {
        for (int round = 0; round < rounds; ++round) {
            // Poll, so that the join races with the handling of Left.
            while (in_time() && (coordinator.get_group("island", "A") != nullptr ||
                                 !coordinator.join_group("island", "A", {.size = 1}))) {
                std::this_thread::sleep_for(std::chrono::microseconds(100));
            }
            EXPECT_TRUE(coordinator.join_group("unprepared", std::to_string(round), {.size = 1}));
        }
    });
    while (departures < rounds && in_time()) coordinator.dispatch(std::chrono::seconds(30));
    joiner.get();
    EXPECT_EQ(starts, rounds);
    EXPECT_EQ(departures, rounds);
}

TEST(ChangingGroups, DispatchAndSendDoNotBlockWhileAnotherThreadJoinsAGroup) {
    Coordinator coordinator{{.beacon = ""}};
    Group& plant = coordinator.join_group("plant", "A", {.kind = Kind::membership});
    Group& island = coordinator.prepare_group("island", "A");
    // A join copies its options, so a log sink whose copy constructor waits can suspend it.
    struct SuspendingSink {
        explicit SuspendingSink(const std::function<void()>& callback) : on_copy(callback) {}
        SuspendingSink(const SuspendingSink& other) : on_copy(other.on_copy) {
            if (on_copy) on_copy();
        }
        void operator()(const LogLine&) const {}
        const std::function<void()>& on_copy;
    };
    std::function<void()> on_copy;
    MemberOptions options{.beacon = ""};
    options.log.sink = SuspendingSink(on_copy);
    std::atomic<int> cycles{0};
    std::atomic<int> suspensions{0};
    on_copy = [&] {
        ++suspensions;
        const int target = cycles + 2;
        EXPECT_TRUE(await({}, [&] { return cycles >= target; }));
    };
    auto joining = std::async(std::launch::async, [&] {
        return coordinator.join_group("island", "A", {.size = 1}, options);
    });
    while (joining.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) {
        coordinator.dispatch();
        EXPECT_TRUE(plant.send("reading"));
        island.send("reading");
        EXPECT_TRUE(coordinator.prepare_group("island", "B"));
        ++cycles;
    }
    EXPECT_EQ(&*joining.get(), &island);
    EXPECT_GT(suspensions, 0);
}

TEST(ChangingGroups, LargeMessagesArriveBeforeTheirSendersMemberLeftEvent) {
    Room room(3);
    Member& sender = room.follower();
    int departures = 0;
    for (Member* member : room.pointers()) {
        member->group.on_member_left([&departures, member](const MemberLeft&) {
            EXPECT_EQ(member->messages.size(), 4U);
            ++departures;
        });
    }
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(sender.group.send(std::string(1'000'000, 'x')));
    sender.coordinator.leave_group(sender.group);
    EXPECT_TRUE(room.await([&] { return departures == 2; }));
}

TEST(HungHolder, LosesItsLockBeforeTheNextContenderIsGranted) {
    Room room(3, [](CoordinatorOptions& options) {
        options.component_timeout = std::chrono::seconds(1);
    });
    Lock hung(room[0].group.registry(), "/lock");
    Lock next(room[1].group.registry(), "/lock");
    hung.acquire();
    ASSERT_TRUE(room.await([&] { return hung.held(); }));
    next.acquire();
    ASSERT_TRUE(await({&room[1], &room[2]}, [&] { return next.held(); }));
    EXPECT_FALSE(hung.held());
    next.release();
    EXPECT_TRUE(room.await([&] { return hung.held(); }));
}

}  // namespace
}  // namespace quorate::testing
