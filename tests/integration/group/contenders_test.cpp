// contenders() lists a lock's holders and waiters, and lock_within() acquires with a timeout.
#include "quorate/recipes/contenders.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "engine.h"
#include "quorate/recipes/lock_within.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// Returns the contenders' names in queue order. A "*" marks each one that may hold the lock.
std::vector<std::string> queue_of(Member& member, std::uint32_t holders = 1) {
    std::vector<std::string> names;
    for (const quorate::Contender& each : contenders(member.group.registry(), "/disk", holders)) {
        names.push_back(each.name + (each.has_turn ? "*" : ""));
    }
    return names;
}

using Names = std::vector<std::string>;

TEST(Contenders, lists_holders_and_waiters_in_queue_order) {
    Room room(2);
    std::vector<std::unique_ptr<Lock>> locks;
    const auto queue = [&](const std::string& name, bool shared = false) {
        Registry& registry = room[locks.size() % 2].group.registry();
        locks.push_back(
            std::make_unique<Lock>(registry, "/disk", LockOptions{.shared = shared, .name = name}));
        locks.back()->acquire();
        const auto count = [&] { return contenders(room[0].group.registry(), "/disk").size(); };
        ASSERT_TRUE(room.await([&] { return count() == locks.size(); }));
    };
    EXPECT_EQ(queue_of(room[0]), Names{}) << "nobody has asked for it yet";
    queue("anna");
    queue("bert");
    queue("carl", true);
    queue("dora", true);
    queue("emil");
    EXPECT_EQ(queue_of(room[0]), (Names{"anna*", "bert", "carl", "dora", "emil"}));
    ASSERT_TRUE(room.await([&] { return locks[0]->held(); }));
    EXPECT_EQ(contenders(room[0].group.registry(), "/disk").front().token, locks[0]->token());
    EXPECT_EQ(queue_of(room[0], 2).at(1), "bert*") << "where two may hold it";
    locks[0]->release();
    locks[1]->release();
    EXPECT_TRUE(room.await([&] { return queue_of(room[1]) == Names{"carl*", "dora*", "emil"}; }));
    ASSERT_TRUE(room.await([&] { return locks[2]->held() && locks[3]->held(); }));
    EXPECT_FALSE(locks[4]->held());
}

TEST(Contenders, lists_lock_nodes_created_by_other_zookeeper_libraries) {
    Room room(1);
    Group& group = room[0].group;
    const NodeOptions queues{.ephemeral = true, .sequential = true, .make_parents = true};
    for (const std::string name : {"_c_1-__READ__", "_c_2-__READ__", "_c_3-lock-"}) {
        ASSERT_TRUE(group.await(group.registry().create("/disk/" + name, name, queues)));
    }
    ASSERT_TRUE(group.await(group.registry().create("/disk/notes", "no contender")));
    EXPECT_EQ(queue_of(room[0]), (Names{"_c_1-__READ__*", "_c_2-__READ__*", "_c_3-lock-"}));
}

TEST(LockWithin, acquires_the_lock_or_times_out_and_leaves_the_queue) {
    Room room(2);
    auto first = lock_within(room[0].coordinator, room[0].group.registry(), "/disk", 15s);
    ASSERT_TRUE(first) << first.error().message;
    EXPECT_TRUE(first->held());
    const auto late = lock_within(room[1].coordinator, room[1].group.registry(), "/disk", 50ms);
    ASSERT_FALSE(late);
    EXPECT_EQ(late.error().code, ErrorCode::timeout);
    EXPECT_TRUE(room.await([&] { return queue_of(room[0]).size() == 1; })) << "it queues no longer";
    first->release();
    EXPECT_TRUE(lock_within(room[1].coordinator, room[1].group.registry(), "/disk", 15s));
}

TEST(LockWithin, rejects_an_invalid_path_without_waiting) {
    Room room(1);
    const auto none = lock_within(room[0].coordinator, room[0].group.registry(), "disk", 24h);
    ASSERT_FALSE(none);
    EXPECT_EQ(none.error().code, ErrorCode::bad_argument);
}

}  // namespace
}  // namespace quorate::testing
