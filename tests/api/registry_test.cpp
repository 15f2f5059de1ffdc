// The registry at witnesses, at observers and in leaderless groups.
#include "room.h"

namespace quorate::testing {
namespace {

TEST(Registry, reports_an_error_at_a_witness_and_in_a_leaderless_group) {
    const auto expect_told = [](Room& room, Member& member, ErrorCode why) {
        Registry& registry = member.group.registry();
        const std::optional<Error> problem = registry.problem();
        ASSERT_TRUE(problem);
        EXPECT_EQ(problem->code, why);
        EXPECT_FALSE(problem->message.empty());
        std::optional<Error> told;
        const View view = registry.watch("/a", [&](const quorate::Change& now) {
            EXPECT_FALSE(now.node);
            told = now.error;
        });
        EXPECT_TRUE(room.await([&] { return told.has_value(); }));
        EXPECT_EQ(told ? told->code : ErrorCode::internal, why);
    };
    Room room(3, [](CoordinatorOptions& options) {
        if (options.component == "member-2") options.role = Role::witness;
    });
    expect_told(room, room[2], ErrorCode::bad_argument);
    EXPECT_FALSE(room[0].group.registry().problem());
    bool told = false;
    const View view = room[0].group.registry().watch("/a", [&](const quorate::Change& now) {
        told = true;
        EXPECT_FALSE(now.error) << "there is no such node, and that is all";
    });
    EXPECT_TRUE(room.await([&] { return told; }));

    Room leaderless;
    Member& alone = leaderless.add({.size = 1, .kind = Kind::membership});
    expect_told(leaderless, alone, ErrorCode::not_coordinated);
}

TEST(Lock, ReportsBlockedOnlyWhileAnotherContenderIsAheadInTheQueue) {
    Room room(3);
    Lock first(room[0].group.registry(), "/disk");
    Lock second(room[0].group.registry(), "/disk");
    first.acquire();
    second.acquire();
    EXPECT_FALSE(second.is_blocked()) << "the group has not responded yet";
    ASSERT_TRUE(room.await([&] {
        EXPECT_FALSE(first.is_blocked());
        return first.held() && second.is_blocked();
    }));
    second.release();
    EXPECT_FALSE(second.is_blocked());
    second.acquire();
    ASSERT_TRUE(room.await([&] { return second.is_blocked(); }));
    first.release();
    ASSERT_TRUE(room.await([&] { return second.held(); }));
    EXPECT_FALSE(second.is_blocked());
}

TEST(Registry, cannot_be_read_or_written_at_a_witness) {
    Room room(3, [](CoordinatorOptions& options) {
        if (options.component == "member-2") options.role = Role::witness;
    });
    Member& witness = room[2];
    Group& group = room.leader().group;
    ASSERT_TRUE(group.await(group.registry().create("/a")));
    const std::uint64_t index = group.status().commit_index;
    ASSERT_TRUE(room.await([&] { return witness.group.status().commit_index >= index; }));
    EXPECT_FALSE(witness.group.registry().find("/a"));
    const auto made = witness.group.await(witness.group.registry().create("/b"));
    ASSERT_FALSE(made);
    EXPECT_EQ(made.error().code, ErrorCode::bad_argument);
    std::optional<ErrorCode> refused;
    const Presence me = witness.group.registry().announce(
        "/here", "", {}, [&](const PartDone& done) { refused = done.error->code; });
    EXPECT_FALSE(refused) << "handlers run in dispatch()";
    EXPECT_TRUE(room.await([&] { return refused == ErrorCode::bad_argument; }));
}

TEST(Registry, can_be_read_and_written_at_an_observer) {
    Room room(3, [](CoordinatorOptions& options) {
        if (options.component == "member-2") options.role = Role::observer;
    });
    Group& group = room.leader().group;
    ASSERT_TRUE(group.await(group.registry().create("/a", "1")));
    Group& observer = room[2].group;
    EXPECT_TRUE(room.await([&] { return observer.registry().find("/a").data() == "1"; }));
    EXPECT_TRUE(observer.await(observer.registry().set("/a", "2")));
}

}  // namespace
}  // namespace quorate::testing
