// Registry leases belong to a named holder, and outlive the member that took them.
#include "quorate/recipes/lease.h"

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

constexpr const char* work = "/leases/cleanup";

/// Requests the lease, and waits for the result.
Result<Lease> take_lease(Room& room, Member& member, const LeaseOptions& options,
                         const std::string& path = work) {
    std::optional<Result<Lease>> told;
    Lease::take(member.group.registry(), path, options,
                [&](const Result<Lease>& lease) { told = lease; });
    if (!room.await([&] { return told.has_value(); })) {
        return Error{ErrorCode::timeout, "nobody said what became of it"};
    }
    return *told;
}

TEST(Lease, is_exclusive_and_outlives_its_member) {
    Room room(3);
    Member& gone = room.follower();
    Member& other = room.leader();
    const auto lease = take_lease(room, gone, {.holder = "one", .length = 1h});
    ASSERT_TRUE(lease) << lease.error().message;
    EXPECT_TRUE(lease->held());
    EXPECT_LE(lease->left(), 1h);
    gone.coordinator.leave_group(gone.group);
    ASSERT_TRUE(room.await([&] { return gone.left; }));

    const auto refused = take_lease(room, other, {.holder = "two", .length = 1h});
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::node_exists);
    EXPECT_NE(refused.error().message.find("one"), std::string::npos) << refused.error().message;
    const auto renewed = take_lease(room, other, {.holder = "one", .length = 2h});
    ASSERT_TRUE(renewed) << renewed.error().message;
    EXPECT_GT(renewed->left(), 1h);
    EXPECT_GT(renewed->token(), lease->token());
}

}  // namespace
}  // namespace quorate::testing
