// HashRing: all members compute the same owner for a key, and a membership change moves few keys.
#include "quorate/recipes/hash_ring.h"

#include <map>

#include "quorate/recipes/servers.h"
#include "room.h"

namespace quorate::testing {
namespace {

constexpr int many_keys = 3000;

std::map<std::string, std::string> owners_in(const HashRing& ring) {
    std::map<std::string, std::string> owners;
    for (int i = 0; i < many_keys; ++i) {
        const std::string key = "user/" + std::to_string(i);
        owners[key] = ring.owner_of(key);
    }
    return owners;
}

/// Waits until `ring` has `count` participants. Returns false on timeout.
bool await_members(Room& room, const HashRing& ring, std::size_t count) {
    return room.await([&] { return ring.owners_of("", 100).size() == count; });
}

TEST(HashRing, all_members_compute_the_same_owner_for_a_key) {
    Room room(3);
    const HashRing a(room[0].group.registry(), "/cache", "a");
    const HashRing b(room[1].group.registry(), "/cache", "b");
    const HashRing c(room[2].group.registry(), "/cache", "c");
    for (const HashRing* ring : {&a, &b, &c}) ASSERT_TRUE(await_members(room, *ring, 3));
    std::string owners;
    for (int i = 0; i < 20; ++i) {
        const std::string key = std::to_string(i);
        owners += a.owner_of(key);
        EXPECT_EQ(b.owner_of(key), a.owner_of(key));
        EXPECT_EQ(a.is_mine(key) + b.is_mine(key) + c.is_mine(key), 1);
        const std::vector<std::string> all = c.owners_of(key, 2);
        ASSERT_EQ(all.size(), 2u);
        EXPECT_EQ(all[0], a.owner_of(key));
        EXPECT_NE(all[1], all[0]);
    }
    EXPECT_EQ(owners, "bbaaccacbcaccbababab") << "members of other versions find others";
}

TEST(HashRing, moves_only_the_keys_of_a_participant_that_joins_or_leaves) {
    Room room(2);
    Registry& registry = room[0].group.registry();
    const HashRing looks(room[1].group.registry(), "/cache");
    EXPECT_EQ(looks.owner_of("x"), "");
    EXPECT_FALSE(looks.is_mine("x"));
    std::vector<HashRing> rings;
    for (const char* name : {"a", "b", "c"}) rings.emplace_back(registry, "/cache", name);
    ASSERT_TRUE(await_members(room, looks, 3));
    const auto three = owners_in(looks);
    rings.emplace_back(registry, "/cache", "d");
    ASSERT_TRUE(await_members(room, looks, 4));
    const auto four = owners_in(looks);
    int moved = 0;
    for (const auto& [key, owner] : four) {
        if (owner == three.at(key)) continue;
        EXPECT_EQ(owner, "d") << key;
        ++moved;
    }
    EXPECT_GT(moved, many_keys / 5);
    EXPECT_LT(moved, many_keys * 3 / 10);
    rings.pop_back();
    ASSERT_TRUE(await_members(room, looks, 3));
    EXPECT_EQ(owners_in(looks), three);
}

TEST(HashRing, AMemberThatIsCutOffOwnsNoKey) {
    Room room(3);
    const HashRing ring(room[0].group.registry(), "/cache", "a");
    ASSERT_TRUE(room.await([&] { return ring.is_mine("key"); }));
    ASSERT_TRUE(room.await([&] { return room[1].group.registry().find("/cache/a").exists(); }));
    room.cluster.isolate(room[0].coordinator);
    ASSERT_TRUE(room.await([&] { return !room[1].group.registry().find("/cache/a"); }));
    EXPECT_FALSE(ring.is_mine("key"));
}

TEST(HashRing, assigns_keys_in_proportion_to_weight) {
    Room room(1);
    Registry& registry = room[0].group.registry();
    const HashRing big(registry, "/cache", "big", 3);
    // A server that is registered at the same path also gets keys, whatever its node's data.
    const Presence server = register_server(registry, "/cache", "10.0.0.7:80");
    ASSERT_TRUE(await_members(room, big, 2));
    int its = 0;
    for (const auto& [key, owner] : owners_in(big)) its += owner == "big" ? 1 : 0;
    EXPECT_GT(its, many_keys * 7 / 10);
    EXPECT_LT(its, many_keys * 8 / 10);
}

TEST(HashRing, reports_membership_changes_and_rejects_a_duplicate_name) {
    Room room(2);
    HashRing first(room[0].group.registry(), "/cache", "a");
    ASSERT_TRUE(room.await([&] { return first.is_mine("x"); }));
    std::size_t seen = 0;
    first.on_changed([&] { seen = first.owners_of("x", 100).size(); });
    ASSERT_TRUE(room.await([&] { return seen == 1; }));
    {
        const HashRing second(room[1].group.registry(), "/cache", "b");
        ASSERT_TRUE(room.await([&] { return seen == 2; }));
    }
    EXPECT_TRUE(room.await([&] { return seen == 1; }));
    HashRing same(room[1].group.registry(), "/cache", "a");
    std::optional<ErrorCode> refused;
    same.on_refused([&](const Error& why) { refused = why.code; });
    EXPECT_TRUE(room.await([&] { return refused == ErrorCode::node_exists; }));
    EXPECT_FALSE(same.is_mine("x"));
}

}  // namespace
}  // namespace quorate::testing
