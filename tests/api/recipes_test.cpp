// Tests the registry recipes, such as Barrier and Queue. tests/integration/ensemble also compiles
// this file, to run it against ZooKeeper servers.
#include <algorithm>
#include <string>

#include "quorate/recipes/barrier.h"
#include "quorate/recipes/partition.h"
#include "quorate/recipes/queue.h"
#include "quorate/recipes/remove_all.h"
#include "quorate/recipes/servers.h"
#include "quorate/recipes/update.h"
#include "tests/integration/group/engine.h"
#include "tests/integration/group/unrest.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

TEST(Update, loses_no_concurrent_change_to_the_same_node) {
    Room room(3);
    int done = 0;
    for (int round = 0; round < 10; ++round) {
        for (Member* member : room.pointers()) {
            update(
                member->group.registry(), "/config", [](std::string now) { return now + "x"; },
                [&](const RequestDone& outcome) { done += outcome.ok() ? 1 : 0; });
        }
    }
    ASSERT_TRUE(room.await([&] { return done == 30; }));
    EXPECT_TRUE(room.await(
        [&] { return room[0].group.registry().find("/config").data() == std::string(30, 'x'); }));
}

TEST(Update, add_increments_a_counter_and_rejects_text_and_overflow) {
    Room room(2);
    std::vector<std::int64_t> sums;
    for (Member* member : room.pointers()) {
        add(member->group.registry(), "/count", 5, [&](Result<std::int64_t> sum) {
            ASSERT_TRUE(sum) << sum.error().message;
            sums.push_back(*sum);
        });
    }
    ASSERT_TRUE(room.await([&] { return sums.size() == 2; }));
    EXPECT_EQ(std::set<std::int64_t>(sums.begin(), sums.end()), (std::set<std::int64_t>{5, 10}));
    std::optional<ErrorCode> refused;
    Registry& registry = room[0].group.registry();
    ASSERT_TRUE(room[0].group.await(registry.create("/text", "seven")));
    add(registry, "/text", 1, [&](Result<std::int64_t> sum) { refused = sum.error().code; });
    EXPECT_TRUE(room.await([&] { return refused == ErrorCode::bad_argument; }));
    EXPECT_EQ(registry.find("/text").data(), "seven");
    EXPECT_EQ(registry.find("/text").version(), 0u);
    refused.reset();
    add(registry, "/count", INT64_MAX,
        [&](Result<std::int64_t> sum) { refused = sum.error().code; });
    EXPECT_TRUE(room.await([&] { return refused == ErrorCode::bad_argument; }));
}

TEST(Update, applies_each_increment_once_while_leaders_change) {
    Room room(3);
    Unrest unrest(room);
    constexpr int times = by_engine(50, 10);
    int told = 0;
    int counted = 0;
    int unknown = 0;
    const std::function<void(Registry&, int)> count = [&](Registry& registry, int left) {
        if (left == 0) return;
        add(registry, "/count", 1, [&, left](Result<std::int64_t> sum) {
            ++told;
            counted += sum ? 1 : 0;
            unknown += !sum && sum.error().code == ErrorCode::unknown_outcome ? 1 : 0;
            count(registry, left - 1);
        });
    };
    for (Member* member : room.pointers()) count(member->group.registry(), times);
    ASSERT_TRUE(room.await([&] { return unrest.stir() && told == 3 * times; }));
    EXPECT_GT(counted, 0);
    Group& group = room[0].group;
    // sync() fails with no_leader until the last leadership transfer has finished.
    for (int attempt = 1; !group.await(group.sync()); ++attempt) ASSERT_LT(attempt, 1000);
    const int sum = std::stoi(std::string(group.registry().find("/count").data()));
    EXPECT_GE(sum, counted);
    EXPECT_LE(sum, counted + unknown);
}

TEST(Servers, are_found_with_their_properties) {
    Room room(2);
    const Presence me = register_server(room[0].group.registry(), "/web/providers", "10.0.0.7:8080",
                                        {{"weight", "2"}, {"says", "\"hello\""}});
    std::map<std::string, std::string> found;
    const View web =
        room[1].group.registry().watch("/web/providers", [&](const quorate::Change& now) {
            for (const Node& server : now.node.children()) {
                EXPECT_EQ(server.name(), "10.0.0.7:8080");
                found = properties_of(server);
            }
        });
    ASSERT_TRUE(room.await([&] { return !found.empty(); }));
    EXPECT_EQ(found["weight"], "2");
    EXPECT_EQ(found["says"], "\"hello\"");
    EXPECT_EQ(found["pid"], std::to_string(room[0].group.registry().process_id()));
}

TEST(Servers, are_read_only_for_other_members) {
    Room room(2);
    Group& other = room[1].group;
    Presence me = register_server(room[0].group.registry(), "/web/providers", "10.0.0.7:8080");
    ASSERT_TRUE(room.await([&] { return me.exists(); }));
    ASSERT_TRUE(other.await(other.sync()));
    const auto refused = other.await(other.registry().set("/web/providers/10.0.0.7:8080", "{}"));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::no_access);
    me.set(R"({"weight": 3})");
    const auto weight = [&] {
        return properties_of(other.registry().find("/web/providers/10.0.0.7:8080"))["weight"];
    };
    EXPECT_TRUE(room.await([&] { return weight() == "3"; })) << "it is its own";
    const Presence second = register_server(other.registry(), "/web/providers", "10.0.0.8:8080");
    EXPECT_TRUE(room.await([&] { return second.exists(); })) << "the service is for all of them";
    EXPECT_TRUE(other.await(other.registry().set("/web/providers", "shared settings")));
}

TEST(Barrier, reports_when_all_have_entered_and_when_all_have_left) {
    Room room(3);
    std::vector<Barrier> barriers;
    int there = 0;
    int gone = 0;
    for (Member* member : room.pointers()) {
        barriers.emplace_back(member->group.registry(), "/shift", 3);
        barriers.back().on_all_there([&] { ++there; });
        barriers.back().on_all_gone([&] { ++gone; });
    }
    for (int round = 1; round <= 3; ++round) {
        barriers[0].enter();
        barriers[1].enter();
        // The nodes of the previous round may still be visible.
        const auto entered = [&] {
            std::size_t count = 0;
            for (const Node& each : room[2].group.registry().find("/shift").children()) {
                count += each.ephemeral() ? 1 : 0;
            }
            return count == 2;
        };
        ASSERT_TRUE(room.await(entered));
        EXPECT_EQ(there, 3 * (round - 1));
        barriers[2].enter();
        ASSERT_TRUE(room.await([&] { return there == 3 * round; }));
        for (Barrier& barrier : barriers) barrier.leave();
        ASSERT_TRUE(room.await([&] { return gone == 3 * round; }));
    }
}

TEST(Barrier, can_be_entered_again_from_on_all_gone) {
    Room room(2);
    std::vector<Barrier> barriers;
    std::vector<int> rounds(2);
    for (std::size_t i = 0; i < 2; ++i) barriers.emplace_back(room[i].group.registry(), "/step", 2);
    for (std::size_t i = 0; i < 2; ++i) {
        barriers[i].on_all_there([&barrier = barriers[i]] { barrier.leave(); });
        barriers[i].on_all_gone([&barrier = barriers[i], &round = rounds[i]] {
            if (++round < 10) barrier.enter();
        });
        barriers[i].enter();
    }
    EXPECT_TRUE(room.await([&] { return rounds[0] == 10 && rounds[1] == 10; }));
}

TEST(Barrier, opens_for_all_participants_despite_leader_changes) {
    Room room(3);
    Unrest unrest(room);
    std::vector<Barrier> barriers;
    std::vector<int> rounds(3);
    for (std::size_t i = 0; i < 3; ++i) barriers.emplace_back(room[i].group.registry(), "/step", 3);
    for (std::size_t i = 0; i < 3; ++i) {
        barriers[i].on_all_there([&barrier = barriers[i]] { barrier.leave(); });
        barriers[i].on_all_gone([&barrier = barriers[i], &round = rounds[i]] {
            if (++round < 20) barrier.enter();
        });
        barriers[i].enter();
    }
    EXPECT_TRUE(room.await([&] { return unrest.stir() && rounds == std::vector<int>(3, 20); }));
}

TEST(Barrier, does_not_open_if_it_cannot_record_its_participants) {
    Room room(1);
    Group& group = room[0].group;
    const Access readers{.who = "world:anyone", .read = true};
    ASSERT_TRUE(group.await(group.registry().create("/shift")));
    ASSERT_TRUE(group.await(group.registry().create("/shift/all", "", {.access = {readers}})));
    Barrier barrier(group.registry(), "/shift", 1);
    std::optional<ErrorCode> refused;
    barrier.on_all_there([] { FAIL() << "a later reader could not learn that all had arrived"; });
    barrier.on_refused([&](const Error& why) { refused = why.code; });
    barrier.enter();
    EXPECT_TRUE(room.await([&] { return refused == ErrorCode::no_access; }));
}

TEST(Barrier, calls_on_all_gone_only_from_dispatch) {
    Room room(1);
    Barrier barrier(room[0].group.registry(), "/shift", 1);
    int gone = 0;
    barrier.on_all_gone([&] { ++gone; });
    barrier.leave();
    EXPECT_EQ(gone, 0);
    EXPECT_TRUE(room.await([&] { return gone == 1; }));
}

TEST(Queue, restores_an_item_if_its_consumer_is_destroyed_during_take) {
    Room room(2);
    Registry& registry = room[0].group.registry();
    Queue in(registry, "/jobs");
    ASSERT_TRUE(room[0].group.await(in.put("first")));
    ASSERT_TRUE(room[0].group.await(in.put("second")));
    {
        Queue gone(registry, "/jobs");
        gone.take([](const std::string&) { FAIL() << "it has ended"; });
    }
    ASSERT_TRUE(room.await([&] { return registry.find("/jobs").children().size() == 1; }));
    ASSERT_TRUE(room.await([&] { return registry.find("/jobs").children().size() == 2; }));
    std::vector<std::string> taken;
    for (int i = 0; i < 2; ++i) in.take([&](std::string job) { taken.push_back(std::move(job)); });
    ASSERT_TRUE(room.await([&] { return taken.size() == 2; }));
    EXPECT_EQ(taken.front(), "first") << "it has its place again";
}

TEST(Queue, delivers_each_item_to_one_consumer_in_order) {
    Room room(3);
    Queue in(room[0].group.registry(), "/jobs");
    Queue one(room[1].group.registry(), "/jobs"), other(room[2].group.registry(), "/jobs");
    std::vector<int> by_one, by_other;  // either member may be notified first
    const auto take_for = [](std::vector<int>& taken) {
        return [&taken](const std::string& job) { taken.push_back(std::stoi(job)); };
    };
    one.take(take_for(by_one));  // while the queue is still empty
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(in.put(std::to_string(i)));
    for (int i = 0; i < 9; ++i) one.take(take_for(by_one));
    for (int i = 0; i < 10; ++i) other.take(take_for(by_other));
    ASSERT_TRUE(room.await([&] { return by_one.size() + by_other.size() == 20; }));
    EXPECT_TRUE(std::is_sorted(by_one.begin(), by_one.end()));
    EXPECT_TRUE(std::is_sorted(by_other.begin(), by_other.end()));
    std::set<int> all(by_one.begin(), by_one.end());
    all.insert(by_other.begin(), by_other.end());
    EXPECT_EQ(all.size(), 20u);
}

TEST(Queue, delivers_the_lowest_priority_number_first) {
    Room room(1);
    Group& group = room[0].group;
    Queue jobs(group.registry(), "/jobs");
    using Priority = Queue::Priority;
    ASSERT_TRUE(group.await(jobs.put("some day", Priority{500})));
    ASSERT_TRUE(group.await(jobs.put("bake")));
    ASSERT_TRUE(group.await(jobs.put("eat", Priority{100})));
    ASSERT_TRUE(group.await(jobs.put("run", Priority{99})));
    ASSERT_TRUE(group.await(jobs.put("put out the fire", Priority{1})));
    EXPECT_EQ(jobs.put("never", Priority{1000}).error().code, ErrorCode::bad_argument);
    std::vector<std::string> taken;
    for (int i = 0; i < 5; ++i)
        jobs.take([&](std::string job) { taken.push_back(std::move(job)); });
    ASSERT_TRUE(room.await([&] { return taken.size() == 5; }));
    EXPECT_EQ(taken,
              (std::vector<std::string>{"put out the fire", "run", "bake", "eat", "some day"}));
}

TEST(Queue, keeps_a_held_item_until_it_is_finished) {
    Room room(2);
    Member& baker = room.follower();
    Member& other = room.leader();
    const Registry& registry = other.group.registry();
    Queue jobs(other.group.registry(), "/jobs");
    Queue lost(baker.group.registry(), "/jobs");
    ASSERT_TRUE(other.group.await(jobs.put("bake")));
    std::vector<Queue::Held> held;
    const auto keep = [&](Queue::Held job) { held.push_back(std::move(job)); };
    lost.hold(keep);
    ASSERT_TRUE(room.await([&] { return held.size() == 1; }));
    EXPECT_EQ(held.front().data(), "bake");

    std::string taken;
    jobs.take([&](std::string job) { taken = std::move(job); });
    ASSERT_TRUE(other.group.await(jobs.put("sweep")));
    ASSERT_TRUE(room.await([&] { return !taken.empty(); }));
    EXPECT_EQ(taken, "sweep") << "no other consumer gets an item that is held";

    jobs.hold(keep);
    held.erase(held.begin());
    ASSERT_TRUE(room.await([&] { return held.size() == 1; })) << "it was given back";
    EXPECT_EQ(held.front().data(), "bake");
    std::optional<RequestDone> finished;
    held.front().finish([&](const RequestDone& done) { finished = done; });
    ASSERT_TRUE(room.await([&] { return finished.has_value(); }));
    EXPECT_TRUE(finished->ok());
    EXPECT_TRUE(registry.find("/jobs").children().empty());
    held.front().finish([&](const RequestDone& done) { finished = done; });
    ASSERT_TRUE(finished->error) << "nothing is held any more";
    EXPECT_EQ(finished->error->code, ErrorCode::bad_argument);
}

TEST(Partition, rebalances_when_members_join_and_leave) {
    Room room(2);
    const std::vector<std::string> shards{"a", "b", "c", "d"};
    auto one = std::make_optional<Partition>(room[0].group.registry(), "/shards", shards);
    ASSERT_TRUE(room.await([&] { return one->mine().size() == 4; }));
    const Partition two(room[1].group.registry(), "/shards", shards);
    ASSERT_TRUE(room.await([&] { return one->mine().size() == 2 && two.mine().size() == 2; }));
    std::set<std::string> all = one->mine();
    all.insert(two.mine().begin(), two.mine().end());
    EXPECT_EQ(all.size(), 4u) << "nothing belongs to two";
    one.reset();
    EXPECT_TRUE(room.await([&] { return two.mine().size() == 4; }));
}

TEST(Partition, may_be_destroyed_by_its_own_handler) {
    Room room(1);
    const Registry& registry = room[0].group.registry();
    std::optional<Partition> partition(std::in_place, room[0].group.registry(), "/shards",
                                       std::vector<std::string>{"a", "b", "c"});
    const std::string held = "a captured value stays valid until the handler returns";
    std::string told;
    partition->on_changed([&, held](const std::set<std::string>& mine) {
        partition.reset();
        told = held + std::to_string(mine.size());
    });
    ASSERT_TRUE(room.await([&] { return !told.empty(); }));
    EXPECT_EQ(told, held + "1");
    EXPECT_TRUE(room.await([&] { return registry.find("/shards/members").children().empty(); }));
}

/// Waits for the on_refused callback of `recipe`. Returns its error code, or nullopt on timeout.
template <class Recipe>
std::optional<ErrorCode> refusal_of(Recipe& recipe, Room& room) {
    std::optional<ErrorCode> refused;
    recipe.on_refused([&refused](const Error& why) { refused = why.code; });
    EXPECT_TRUE(room.await([&] { return refused.has_value(); }));
    recipe.on_refused({});
    return refused;
}

TEST(Recipes, report_an_invalid_path) {
    Room room(1);
    Registry& registry = room[0].group.registry();
    Partition partition(registry, "shards", {"a"});
    EXPECT_EQ(refusal_of(partition, room), ErrorCode::bad_argument);
    Barrier barrier(registry, "shift", 1);
    barrier.enter();
    EXPECT_EQ(refusal_of(barrier, room), ErrorCode::bad_argument);
    Queue queue(registry, "jobs");
    queue.take([](const std::string&) {});
    EXPECT_EQ(refusal_of(queue, room), ErrorCode::bad_argument);
    std::optional<ErrorCode> refused;
    const auto told = [&](const PartDone& done) { refused = done.error->code; };
    const Presence server = register_server(registry, "web", "10.0.0.7:80", {}, told);
    EXPECT_TRUE(room.await([&] { return refused == ErrorCode::bad_argument; }));
}

TEST(RemoveAll, removes_a_node_and_all_its_descendants) {
    Room room(2);
    Group& group = room[0].group;
    Registry& registry = group.registry();
    // Together, the paths exceed the size limit of one transaction.
    const std::string long_name(by_engine(1500, 3900), 'x');
    for (int i = 0; i < by_engine(30, 6); ++i) {
        Transaction parts;
        for (int j = 0; j < 50; ++j) {
            const std::string path = "/a/" + std::to_string(i) + "/" + std::to_string(j);
            parts.create(path + long_name, "", {.make_parents = true});
        }
        ASSERT_TRUE(group.await(registry.commit(parts)));
    }
    ASSERT_TRUE(group.await(registry.create("/b")));
    std::vector<RequestDone> told;
    const auto note = [&](const RequestDone& done) { told.push_back(done); };
    remove_all(registry, "/a", note);
    ASSERT_TRUE(room.await([&] { return told.size() == 1; }));
    EXPECT_TRUE(told[0].ok()) << told[0].error->message;
    EXPECT_FALSE(registry.find("/a"));
    EXPECT_TRUE(registry.find("/b"));
    remove_all(registry, "/a", note);
    ASSERT_TRUE(room.await([&] { return told.size() == 2; }));
    ASSERT_TRUE(told[1].error);
    EXPECT_EQ(told[1].error->code, ErrorCode::no_node);
    remove_all(registry, "/", note);
    ASSERT_TRUE(room.await([&] { return told.size() == 3; }));
    EXPECT_TRUE(told[2].ok());
    EXPECT_TRUE(registry.find("/").children().empty());
}

// These tests rejoin the group or need a leaderless one, which a ZooKeeper client cannot do.
#ifndef QUORATE_TESTS_ON_AN_ENSEMBLE

TEST(Barrier, does_not_enter_again_when_its_member_rejoins_after_it_opened) {
    Room room(3);
    Barrier one(room[0].group.registry(), "/shift", 2), two(room[1].group.registry(), "/shift", 2);
    int there = 0;
    for (Barrier* each : {&one, &two}) {
        each->on_all_there([&] { ++there; });
        each->enter();
    }
    ASSERT_TRUE(room.await([&] { return there == 2; }));
    Member& lost = room[1];
    lost.coordinator.leave_group(lost.group);
    ASSERT_TRUE(room.await([&] { return lost.left; }));
    ASSERT_TRUE(lost.coordinator.join_group("room", "A", {.size = 3}).ok());
    // Requests are ordered, so a recreated barrier node would exist before this marker node does.
    const Presence last = lost.group.registry().announce("/last");
    ASSERT_TRUE(room.await([&] { return last.exists(); }));
    std::size_t present = 0;
    for (const Node& each : lost.group.registry().find("/shift").children()) {
        present += each.ephemeral() ? 1 : 0;
    }
    EXPECT_EQ(present, 1u);
}

TEST(Queue, redelivers_a_held_item_after_its_holder_leaves) {
    Room room(3);
    Member& baker = room[1];
    Member& other = room[0];
    Queue lost(baker.group.registry(), "/jobs"), jobs(other.group.registry(), "/jobs");
    ASSERT_TRUE(other.group.await(jobs.put("bake")));
    std::optional<Queue::Held> former, next;
    lost.hold([&](Queue::Held job) { former.emplace(std::move(job)); });
    ASSERT_TRUE(room.await([&] { return former.has_value(); }));
    jobs.hold([&](Queue::Held job) { next.emplace(std::move(job)); });
    baker.coordinator.leave_group(baker.group);
    ASSERT_TRUE(room.await([&] { return next.has_value() && baker.left; }));
    EXPECT_EQ(next->data(), "bake");

    ASSERT_TRUE(baker.coordinator.join_group("room", "A", {.size = 3}).ok());
    std::optional<RequestDone> late;
    former->finish([&](const RequestDone& done) { late = done; });
    ASSERT_TRUE(room.await([&] { return late.has_value(); }));
    EXPECT_FALSE(late->ok()) << "it is another one's by now";
    EXPECT_EQ(other.group.registry().find("/jobs").children().size(), 1u);
    bool done = false;
    next->finish([&](const RequestDone& finished) { done = finished.ok(); });
    EXPECT_TRUE(room.await([&] { return done; }));
}

TEST(Recipes, report_that_a_leaderless_group_has_no_registry) {
    Room room;
    Member& member = room.add({.size = 1, .kind = Kind::membership});
    ASSERT_TRUE(room.await([&] { return member.group.size() == 1; }));
    Registry& registry = member.group.registry();
    Partition partition(registry, "/shards", {"a"});
    EXPECT_EQ(refusal_of(partition, room), ErrorCode::not_coordinated);
    Barrier barrier(registry, "/shift", 1);
    barrier.enter();
    EXPECT_EQ(refusal_of(barrier, room), ErrorCode::not_coordinated);
    Queue queue(registry, "/jobs");
    queue.take([](const std::string&) {});
    EXPECT_EQ(refusal_of(queue, room), ErrorCode::not_coordinated);
}

#endif

}  // namespace
}  // namespace quorate::testing
