// Recipes that race with the worker thread. tests/api/recipes_test.cpp tests their logic.
#include <set>
#include <string>

#include "engine.h"
#include "quorate/recipes/partition.h"
#include "quorate/recipes/queue.h"
#include "unrest.h"

namespace quorate::testing {
namespace {

TEST(Queue, delivers_each_item_once_while_leaders_change) {
    Room room(3);
    Unrest unrest(room);
    constexpr std::size_t jobs = by_engine(200, 40);
    Queue in(room[0].group.registry(), "/jobs");
    Queue one(room[1].group.registry(), "/jobs"), other(room[2].group.registry(), "/jobs");
    std::size_t put = 0;
    for (std::size_t i = 0; i < jobs; ++i) {
        ASSERT_TRUE(
            in.put(std::to_string(i), [&](const RequestDone& done) { put += done.ok() ? 1 : 0; }));
    }
    ASSERT_TRUE(room.await([&] { return put == jobs; }));
    std::multiset<std::string> taken;
    for (std::size_t i = 0; i < jobs; ++i) {
        for (Queue* taker : {&one, &other}) {
            taker->take([&](std::string job) { taken.insert(std::move(job)); });
        }
    }
    EXPECT_TRUE(room.await([&] { return unrest.stir() && taken.size() >= jobs; })) << taken.size();
    EXPECT_EQ(std::set<std::string>(taken.begin(), taken.end()).size(), taken.size());
    const Registry& registry = room[0].group.registry();
    EXPECT_TRUE(room.await([&] { return registry.find("/jobs").children().empty(); }));
}

TEST(Partition, stops_owning_a_shard_as_soon_as_its_lock_is_lost) {
    Room room(3);
    const std::vector<std::string> shards{"a", "b"};
    const Partition one(room[0].group.registry(), "/shards", shards);
    ASSERT_TRUE(room.await([&] { return one.owns("a") && one.owns("b"); }));
    EXPECT_FALSE(one.owns("c"));
    ASSERT_TRUE(room.await([&] { return one.mine().size() == 2; }));
    room[0].coordinator.leave_group(room[0].group);
    // Member 0 does not dispatch, so none of its handlers runs.
    ASSERT_TRUE(await({&room[1], &room[2]}, [&] { return !one.owns("a"); }));
    EXPECT_EQ(one.mine().size(), 2u);
}

}  // namespace
}  // namespace quorate::testing
