// Locks, presence nodes and session states.
#include "quorate/lock.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>

#include "engine.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// A lock that records the calls of its handlers.
struct Contender {
    explicit Contender(Member& member, LockOptions options = {})
        : lock(member.group.registry(), "/disk", std::move(options)) {
        lock.on_granted([this](std::uint64_t token) { tokens.push_back(token); });
        lock.on_lost([this] { ++lost; });
    }
    std::vector<std::uint64_t> tokens;
    int lost = 0;
    Lock lock;
};

TEST(Lock, passes_to_the_next_contender_with_a_higher_token) {
    Room room(3);
    Contender one(room[0]), two(room[1]), three(room[2]);
    one.lock.acquire();
    ASSERT_TRUE(room.await([&] { return one.lock.held(); }));
    ASSERT_TRUE(room.await([&] { return one.tokens.size() == 1; }));
    EXPECT_EQ(one.lock.token(), one.tokens.front());
    two.lock.acquire();
    const auto queue = [&] { return room[1].group.registry().find("/disk").children().size(); };
    ASSERT_TRUE(room.await([&] { return queue() == 2; }));
    three.lock.acquire();
    ASSERT_TRUE(room.await([&] { return queue() == 3; }));
    EXPECT_FALSE(two.lock.held());
    one.lock.release();
    EXPECT_FALSE(one.lock.held()) << "at once";
    ASSERT_TRUE(room.await([&] { return two.tokens.size() == 1; }));
    EXPECT_GT(two.tokens.front(), one.tokens.front());
    EXPECT_TRUE(two.lock.held());
    EXPECT_TRUE(three.tokens.empty());
    two.lock.release();
    ASSERT_TRUE(room.await([&] { return three.lock.held(); }));
    EXPECT_EQ(one.lost + two.lost + three.lost, 0) << "who releases a lock has not lost it";
}

TEST(Lock, is_released_when_its_holder_leaves_the_group) {
    Room room(3);
    Member& holder = room.follower();
    Member& next = room.leader();
    Contender one(holder), two(next);
    one.lock.acquire();
    ASSERT_TRUE(room.await([&] { return one.tokens.size() == 1; }));
    two.lock.acquire();
    holder.coordinator.leave_group(holder.group);
    ASSERT_TRUE(room.await([&] { return two.lock.held(); }));
    EXPECT_FALSE(one.lock.held());
    EXPECT_TRUE(room.await([&] { return one.lost == 1; }));
}

TEST(Lock, leaves_no_node_in_the_queue_if_destroyed_while_acquiring) {
    Room room(2);
    Contender one(room[0]), three(room[0]);
    one.lock.acquire();
    ASSERT_TRUE(room.await([&] { return one.lock.held(); }));
    {
        Contender two(room[1]);
        two.lock.acquire();
        room[1].coordinator.dispatch();  // starts acquiring, without waiting for the result
    }
    three.lock.acquire();
    one.lock.release();
    EXPECT_TRUE(room.await([&] { return three.lock.held(); }));
    EXPECT_TRUE(
        room.await([&] { return room[0].group.registry().find("/disk").children().size() == 1; }));
}

TEST(Lock, may_have_several_holders) {
    Room room(3);
    const LockOptions two_at_once{.holders = 2};
    Contender one(room[0], two_at_once), two(room[1], two_at_once), three(room[2], two_at_once);
    one.lock.acquire();
    two.lock.acquire();
    ASSERT_TRUE(room.await([&] { return one.lock.held() && two.lock.held(); }));
    three.lock.acquire();
    ASSERT_TRUE(
        room.await([&] { return room[2].group.registry().find("/disk").children().size() == 3; }));
    EXPECT_FALSE(three.lock.held());
    one.lock.release();
    EXPECT_TRUE(room.await([&] { return three.lock.held(); }));
}

TEST(Lock, is_shared_by_readers_and_excludes_a_writer) {
    Room room(3);
    const LockOptions reader{.shared = true};
    Contender one(room[0], reader), two(room[1], reader), writer(room[2]);
    one.lock.acquire();
    two.lock.acquire();
    ASSERT_TRUE(room.await([&] { return one.lock.held() && two.lock.held(); }));
    writer.lock.acquire();
    ASSERT_TRUE(
        room.await([&] { return room[2].group.registry().find("/disk").children().size() == 3; }));
    one.lock.release();
    ASSERT_TRUE(
        room.await([&] { return room[2].group.registry().find("/disk").children().size() == 2; }));
    EXPECT_FALSE(writer.lock.held());
    two.lock.release();
    EXPECT_TRUE(room.await([&] { return writer.lock.held(); }));
}

TEST(Lock, excludes_a_reader_while_a_writer_holds_it_even_if_several_holders_are_allowed) {
    Room room(2);
    Contender writer(room[0]), reader(room[1], {.holders = 3, .shared = true});
    writer.lock.acquire();
    ASSERT_TRUE(room.await([&] { return writer.lock.held(); }));
    reader.lock.acquire();
    const auto queue = [&] { return room[1].group.registry().find("/disk").children().size(); };
    ASSERT_TRUE(room.await([&] { return queue() == 2; }));
    ASSERT_TRUE(room[1].group.await(room[1].group.sync()));
    room[1].coordinator.dispatch();  // if the lock were wrongly granted, it would be here
    EXPECT_FALSE(reader.lock.held());
    writer.lock.release();
    EXPECT_TRUE(room.await([&] { return reader.lock.held(); }));
}

TEST(Lock, a_guarded_transaction_commits_only_while_the_lock_is_held) {
    Room room(2);
    Contender one(room[0]);
    Group& group = room[0].group;
    const auto refused =
        group.await(group.registry().commit(Transaction{}.held(one.lock).create("/a")));
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::no_node);
    one.lock.acquire();
    ASSERT_TRUE(room.await([&] { return one.lock.held(); }));
    EXPECT_TRUE(group.await(group.registry().commit(Transaction{}.held(one.lock).create("/a"))));

    const Transaction late = Transaction{}.held(one.lock).set("/a", "by the former holder");
    one.lock.release();
    Contender two(room[1]);
    two.lock.acquire();
    ASSERT_TRUE(room.await([&] { return two.lock.held(); }));
    const auto fenced = group.await(group.registry().commit(late));
    ASSERT_FALSE(fenced);
    EXPECT_EQ(fenced.error().code, ErrorCode::no_node);
    Registry& next = room[1].group.registry();
    EXPECT_TRUE(room[1].group.await(next.commit(Transaction{}.held(two.lock).set("/a", "mine"))));
    EXPECT_EQ(next.find("/a").data(), "mine");
}

TEST(Lock, serves_as_an_election_whose_winner_any_member_can_read) {
    Room room(3);
    std::vector<std::unique_ptr<Contender>> all;
    for (std::size_t i = 0; i < 3; ++i) {
        all.push_back(
            std::make_unique<Contender>(room[i], LockOptions{.name = "web-" + std::to_string(i)}));
        all.back()->lock.acquire();
    }
    const auto elected = [&]() -> Contender* {
        for (const auto& each : all) {
            if (each->lock.held()) return each.get();
        }
        return nullptr;
    };
    // Returns the winner's name as `member` reads it.
    const auto chief = [&](Member& member) {
        Node first;
        for (const Node& each : member.group.registry().find("/disk").children()) {
            if (!first || each.created_at() < first.created_at()) first = each;
        }
        return std::string(first.data());
    };
    for (int left = 3; left > 0; --left) {
        ASSERT_TRUE(room.await([&] { return elected() != nullptr; }));
        Contender* now = elected();
        const auto place = std::find_if(all.begin(), all.end(),
                                        [&](const auto& each) { return each.get() == now; });
        const std::string name = "web-" + std::to_string(place - all.begin());
        EXPECT_TRUE(room.await([&] { return chief(room[0]) == name && chief(room[2]) == name; }));
        now->lock.release();
    }
}

// Each ZooKeeper client library names its contender nodes differently.
TEST(Lock, waits_behind_any_ephemeral_sequential_node) {
    Room room(2);
    Registry& theirs = room[1].group.registry();
    const auto count = [&] { return room[0].group.registry().find("/disk").children().size(); };
    // These two nodes are not contenders.
    theirs.create("/disk/job-", "", {.sequential = true, .make_parents = true});
    theirs.create("/disk/notes", "", {.ephemeral = true});
    // Holding another lock keeps the session confirmed, so that a grant would be immediate.
    Lock other(room[0].group.registry(), "/other");
    other.acquire();
    ASSERT_TRUE(room.await([&] { return other.held(); }));
    const std::vector<std::string> names = {
        "_c_c8c2a6de-3c1b-4a2f-9b6a-5d3a4a1f0e77-lock-",     // Curator
        "_c_c8c2a6de-3c1b-4a2f-9b6a-5d3a4a1f0e77-__READ__",  // Curator's read lock
        "x-72057594037927936-",                              // Apache's own recipe
        "c8c2a6de3c1b4a2f9b6a5d3a4a1f0e77__lock__",          // kazoo
        "",
    };
    for (const std::string& name : names) {
        SCOPED_TRACE(name);
        ASSERT_TRUE(room.await([&] { return count() == 2; }));
        const auto made = room[1].group.await(
            theirs.create("/disk/" + name, "", {.ephemeral = true, .sequential = true}));
        ASSERT_TRUE(made);
        Contender one(room[0]);
        one.lock.acquire();
        ASSERT_TRUE(room.await([&] { return count() == 4; }));
        ASSERT_TRUE(room[0].group.await(room[0].group.sync()));
        room[0].coordinator.dispatch();  // if the lock were wrongly granted, it would be here
        EXPECT_FALSE(one.lock.held());
        theirs.remove(made->parts.front().path);
        EXPECT_TRUE(room.await([&] { return one.lock.held(); }));
    }
}

TEST(Lock, is_shared_with_readers_of_other_libraries) {
    Room room(2);
    const NodeOptions queues{.ephemeral = true, .sequential = true, .make_parents = true};
    for (const std::string name : {"_c_1-__READ__", "1__rlock__"}) {
        ASSERT_TRUE(
            room[1].group.await(room[1].group.registry().create("/disk/" + name, "", queues)));
    }
    Contender reader(room[0], {.shared = true});
    reader.lock.acquire();
    EXPECT_TRUE(room.await([&] { return reader.lock.held(); }));
}

TEST(Lock, gives_each_contender_node_a_unique_prefix) {
    Room room(2);
    Contender one(room[0]), two(room[0]), three(room[1]);
    for (Contender* each : {&one, &two, &three}) each->lock.acquire();
    const auto queue = [&] { return room[0].group.registry().find("/disk").children(); };
    ASSERT_TRUE(room.await([&] { return queue().size() == 3; }));
    std::set<std::string> names;
    for (const Node& each : queue()) {
        EXPECT_TRUE(each.name().substr(32).starts_with("__lock__")) << each.name();
        names.emplace(each.name().substr(0, 32));
    }
    EXPECT_EQ(names.size(), 3u);
}

TEST(Presence, keeps_its_node_until_it_is_destroyed) {
    Room room(2);
    Registry& registry = room[0].group.registry();
    PartDone told;
    auto me = std::make_optional(registry.announce("/web/one", "7", {.make_parents = true},
                                                   [&](const PartDone& done) { told = done; }));
    ASSERT_TRUE(room.await([&] { return me->exists(); }));
    EXPECT_TRUE(room.await([&] { return told.path == "/web/one"; }));
    me->set("8");
    EXPECT_TRUE(
        room.await([&] { return room[1].group.registry().find("/web/one").data() == "8"; }));
    me.reset();
    EXPECT_TRUE(room.await([&] { return !room[1].group.registry().find("/web/one").exists(); }));
}

TEST(Presence, creates_its_node_once_the_previous_owner_has_left) {
    Room room(3);
    Member& former = room.follower();
    Member& next = room.leader();
    const Presence old = former.group.registry().announce("/chief", "old");
    ASSERT_TRUE(room.await([&] { return old.exists(); }));
    std::vector<PartDone> told;
    const Presence fresh = next.group.registry().announce(
        "/chief", "new", {}, [&](const PartDone& done) { told.push_back(done); });
    ASSERT_TRUE(room.await([&] { return told.size() == 1; }));
    ASSERT_TRUE(told.front().error);
    EXPECT_EQ(told.front().error->code, ErrorCode::node_exists);
    former.coordinator.leave_group(former.group);
    EXPECT_TRUE(room.await([&] { return fresh.exists(); }));
    EXPECT_EQ(next.group.registry().find("/chief").data(), "new");
}

TEST(Presence, does_not_apply_its_acl_to_parent_nodes) {
    Room room(2);
    for (Member* member : room.pointers()) member->group.registry().identify({ann});
    const NodeOptions mine{.access = {Access::all(listed_ann)}};
    const Presence one = room[0].group.registry().announce("/web/one", "", mine);
    ASSERT_TRUE(room.await([&] { return one.exists(); }));
    const Presence two = room[1].group.registry().announce("/web/two", "", mine);
    EXPECT_TRUE(room.await([&] { return two.exists(); }));
    const Registry& registry = room[1].group.registry();
    EXPECT_TRUE(registry.find("/web").access().empty());
    EXPECT_EQ(registry.find("/web/two").access().size(), 1u);
}

TEST(Presence, reports_why_its_node_cannot_be_created) {
    Room room(1);
    std::vector<ErrorCode> refused;
    const auto note = [&](const PartDone& done) {
        if (done.error) refused.push_back(done.error->code);
    };
    Registry& registry = room[0].group.registry();
    const Presence lost = registry.announce("/" + std::string(5000, 'x'), "", {}, note);
    ASSERT_TRUE(room.await([&] { return refused.size() == 1; }));
    EXPECT_EQ(refused.back(), ErrorCode::bad_argument);
    Presence long_one = registry.announce("/here", std::string(2 << 20, 'x'), {}, note);
    ASSERT_TRUE(room.await([&] { return refused.size() == 2; }));
    EXPECT_EQ(refused.back(), ErrorCode::too_large);
    long_one.set("less");
    EXPECT_TRUE(room.await([&] { return long_one.exists(); }));
}

TEST(Presence, reports_why_its_data_cannot_be_set) {
    Room room(1);
    std::vector<ErrorCode> refused;
    const auto note = [&](const PartDone& done) {
        if (done.error) refused.push_back(done.error->code);
    };
    Registry& registry = room[0].group.registry();
    const Access readers{.who = "world:anyone", .read = true};
    Presence me = registry.announce("/here", "7", {.access = {readers}}, note);
    ASSERT_TRUE(room.await([&] { return me.exists(); }));
    me.set("8");
    ASSERT_TRUE(room.await([&] { return refused.size() == 1; }));
    EXPECT_EQ(refused.back(), ErrorCode::no_access);
    me.set(std::string(2 << 20, 'x'));
    ASSERT_TRUE(room.await([&] { return refused.size() == 2; }));
    EXPECT_EQ(refused.back(), ErrorCode::too_large);
    EXPECT_EQ(registry.find("/here").data(), "7");
}

TEST(Session, is_reported_to_every_watcher) {
    Room room(1);
    Registry& registry = room[0].group.registry();
    std::vector<Session> first, second;
    const View one = registry.watch_session([&](Session now) { first.push_back(now); });
    ASSERT_TRUE(room.await([&] { return !first.empty(); }));
    const View two = registry.watch_session([&](Session now) { second.push_back(now); });
    EXPECT_TRUE(room.await([&] { return !second.empty(); }));
    EXPECT_EQ(second, std::vector<Session>{Session::connected});
    EXPECT_EQ(first, second);
}

TEST(Session, goes_directly_from_lost_to_connected_at_startup) {
    for (int round = 0; round < 40; ++round) {
        const Member member("one", spec_of(1));
        const Registry& registry = member.group.registry();
        const auto deadline = std::chrono::steady_clock::now() + 60s;
        Session now = Session::lost;
        while (now == Session::lost && std::chrono::steady_clock::now() < deadline) {
            now = registry.session();
        }
        ASSERT_EQ(now, Session::connected);
    }
}

TEST(Session, is_reported_when_it_changes) {
    Room room(3);
    Member& member = room.follower();
    std::vector<Session> told;
    member.group.registry().on_session([&](Session now) { told.push_back(now); });
    ASSERT_TRUE(room.await([&] { return !told.empty(); }));
    EXPECT_EQ(told.front(), Session::connected);
    member.coordinator.leave_group(member.group);
    ASSERT_TRUE(room.await([&] { return told.size() > 1; }));
    EXPECT_EQ(told.back(), Session::lost);
}

}  // namespace
}  // namespace quorate::testing
