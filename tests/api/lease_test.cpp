// The Lease recipe: exclusion, expiry and invalid options.
#include "quorate/recipes/lease.h"

#include "room.h"

namespace quorate::testing {
namespace {

constexpr const char* work = "/leases/cleanup";

/// Requests the lease and returns the outcome.
Result<Lease> take_lease(Room& room, Member& member, const LeaseOptions& options,
                         const std::string& path = work) {
    std::optional<Result<Lease>> outcome;
    Lease::take(member.group.registry(), path, options,
                [&](const Result<Lease>& lease) { outcome = lease; });
    if (!room.await([&] { return outcome.has_value(); })) {
        return Error{ErrorCode::timeout, "Lease::take() did not call its callback"};
    }
    return *outcome;
}

TEST(Lease, passes_to_another_holder_only_after_expiry_despite_leader_changes) {
    Room room(3);
    Lease last;
    for (int turn = 0; turn < 6; ++turn) {
        Member& taker = room[static_cast<std::size_t>(turn) % 3];
        const LeaseOptions options{.holder = std::to_string(turn), .length = 200ms};
        const Duration deadline = room.cluster.now() + 1s;
        Result<Lease> lease = take_lease(room, taker, options);
        while (!lease && room.cluster.now() < deadline) lease = take_lease(room, taker, options);
        ASSERT_TRUE(lease) << lease.error().message;
        EXPECT_TRUE(lease->held());
        EXPECT_FALSE(last.held()) << "two had it";
        EXPECT_GT(lease->token(), last.token());
        last = *lease;
        Member* leader = room.leader_now();
        if (leader != nullptr && leader != &taker) {
            (void)leader->group.transfer_leadership(taker.group.id());
        }
    }
}

TEST(Lease, OutlastsItsHolderAtTheStatedClockDrift) {
    Room room(3, [](CoordinatorOptions& options) { options.clock_drift = 0.05; });
    room.cluster.elect(room[0].coordinator);
    room.cluster.set_clock_drift(room[1].coordinator, -0.045);
    const Result<Lease> lease = take_lease(room, room[1], {.holder = "slow", .length = 10s});
    ASSERT_TRUE(lease);
    const auto is_free = [&] { return room[0].group.registry().find(work).children().empty(); };
    ASSERT_TRUE(room.cluster.run_until(is_free, 11s));
    EXPECT_FALSE(lease->held());
}

TEST(Lease, IsNotGrantedIfItHasExpiredWhenTheGrantIsDispatched) {
    Room room(3);
    Coordinator& host = room[1].coordinator;
    room.cluster.set_dispatcher(host, [&] {
        room.cluster.sleep(host, 2s);
        host.dispatch();
    });
    const Result<Lease> lease = take_lease(room, room[1], {.holder = "busy", .length = 1s});
    ASSERT_FALSE(lease);
    EXPECT_EQ(lease.error().code, ErrorCode::too_late);
}

TEST(Lease, is_granted_to_at_most_the_configured_number_of_holders) {
    Room room(2);
    const auto take = [&](const char* holder) {
        return take_lease(room, room[1], {.holder = holder, .length = 1h, .holders = 2});
    };
    EXPECT_TRUE(take("one"));
    EXPECT_TRUE(take("two"));
    EXPECT_FALSE(take("three"));
    EXPECT_TRUE(take("two")) << "it renews its own";
}

TEST(Lease, is_granted_to_exactly_one_of_several_concurrent_requests) {
    Room room(3);
    int granted = 0;
    int refused = 0;
    for (Member* member : room.pointers()) {
        Lease::take(member->group.registry(), work,
                    {.holder = member->group.id().hex(), .length = 1h},
                    [&](const Result<Lease>& lease) { ++(lease ? granted : refused); });
    }
    ASSERT_TRUE(room.await([&] { return granted + refused == 3; }));
    EXPECT_EQ(granted, 1);
}

TEST(Lease, rejects_an_invalid_holder_length_or_path) {
    Room room(1);
    const auto refusal = [&](const LeaseOptions& options, const std::string& path) {
        const auto lease = take_lease(room, room[0], options, path);
        return lease ? ErrorCode::internal : lease.error().code;
    };
    EXPECT_EQ(refusal({.holder = "", .length = 1h}, work), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({.holder = "a/b", .length = 1h}, work), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({.holder = "..", .length = 1h}, work), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({.holder = "one"}, work), ErrorCode::bad_argument);
    EXPECT_EQ(refusal({.holder = "one", .length = 1h}, "no path"), ErrorCode::bad_argument);
}

}  // namespace
}  // namespace quorate::testing
