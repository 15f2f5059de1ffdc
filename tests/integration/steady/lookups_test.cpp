// The cost of a lookup follows its answer. The tests count allocations and string comparisons.
#include "allocations.h"
#include "c/handles.h"
#include "quorate/recipes/adverts.h"
#include "quorate/recipes/hash_ring.h"
#include "quorate/recipes/links.h"
#include "quorate/recipes/partition.h"
#include "tests/api/room.h"

namespace {
std::uint64_t comparisons = 0;
}

// The linker redirects the calls of memcmp() and bcmp(), with which strings are compared.
extern "C" int __real_memcmp(const void* one, const void* other, std::size_t size);
extern "C" int __wrap_memcmp(const void* one, const void* other, std::size_t size) {
    ++comparisons;
    return __real_memcmp(one, other, size);
}
extern "C" int __wrap_bcmp(const void* one, const void* other, std::size_t size) {
    return __wrap_memcmp(one, other, size);
}

namespace quorate::testing {
namespace {

struct Cost {
    std::uint64_t allocations;
    std::uint64_t comparisons;
};

/// Returns the cost of a second call, because the first may build an index.
Cost cost_of(const std::function<void()>& lookup) {
    lookup();
    const Cost before{steady::allocations(), comparisons};
    const steady::Counting counting;
    lookup();
    return {steady::allocations() - before.allocations, comparisons - before.comparisons};
}

/// Returns names of equal length, which a comparison cannot tell apart by their lengths.
std::string numbered(int number) {
    return "name-" + std::to_string(10'000 + number);
}

/// Twelve members, of which member M advertises numbered(M)/10 to numbered(M)/24.
struct Advertisers : Room {
    static constexpr const char* address = "a-host-with-a-long-name:8080";
    Advertisers() : Room(12) {
        for (int member = 0; member < 12; ++member) {
            for (int i = 10; i < 25; ++i)
                advertise((*this)[member].group, numbered(member) + '/' + std::to_string(i),
                          address);
        }
        EXPECT_TRUE(await([&] { return discover_all((*this)[0].group).size() == 180; }));
    }
};

TEST(LookupCost, DiscoveryVisitsOnlyTheMatchingAdverts) {
    Advertisers room;
    const Group& group = room[0].group;
    const Cost one =
        cost_of([&] { EXPECT_EQ(discover(group, numbered(7) + "/20")->from, room[7].group.id()); });
    EXPECT_LE(one.allocations, 10u);
    EXPECT_LE(one.comparisons, 40u);
    const Cost fifteen =
        cost_of([&] { EXPECT_EQ(discover_group(group, numbered(7)).size(), 15u); });
    EXPECT_LE(fifteen.allocations, 45u);
    EXPECT_LE(fifteen.comparisons, 40u);
    EXPECT_FALSE(discover(group, numbered(7) + "/2")) << "only a prefix of other names";

    advertise(room[7].group, numbered(7) + "/20", "");
    EXPECT_TRUE(room.await([&] { return !discover(group, numbered(7) + "/20"); }));
}

TEST(LookupCost, PropertyAndLeaseQueriesInCDoNotCopyTheRoster) {
    Advertisers room;
    Group& leader = room.leader().group;
    const std::string name = "advert:" + numbered(7) + "/20";
    char value[64];
    std::size_t size = 0;
    const auto read = [&](MemberId member) {
        return quorate_property(c::to_c(leader), c::to_c(member), name.c_str(), value, sizeof value,
                                &size);
    };
    EXPECT_EQ(cost_of([&] { EXPECT_EQ(read(room[7].group.id()), QUORATE_OK); }).allocations, 0u);
    EXPECT_EQ(std::string(value, size), Advertisers::address);
    EXPECT_EQ(read(room[6].group.id()), QUORATE_OK);
    EXPECT_EQ(size, 0u);
    EXPECT_EQ(read(MemberId{}), QUORATE_UNKNOWN_MEMBER);

    std::int64_t until = 0;
    EXPECT_EQ(cost_of([&] { quorate_lease_until(c::to_c(leader), &until); }).allocations, 0u);
    EXPECT_EQ(Duration(until), leader.status().lease_until.time_since_epoch());
    EXPECT_EQ(quorate_lease_until(c::to_c(room.follower().group), &until), QUORATE_NOT_LEADER);
}

TEST(LookupCost, PropertyLinksParseEachNodeOnce) {
    Room room(1);
    Group& group = room[0].group;
    // Each property links to /alias/values, where /alias is a link in a large node too.
    const auto cost_with = [&](int links) {
        const std::string path = '/' + numbered(links);
        std::string settings = R"({"alias ->": "real")";
        std::string values = R"({"other": 0)";
        for (int i = 0; i < links; ++i) {
            settings += ",\"" + numbered(i) + R"( =>": "alias/values")";
            values += ",\"" + numbered(i) + "\":" + std::to_string(i);
        }
        EXPECT_TRUE(group.await(group.registry().commit(
            Transaction{}
                .create(path, settings + '}')
                .create(path + "/real/values", values + '}', {.make_parents = true}))));
        return cost_of([&] { EXPECT_EQ(properties_of(group.registry(), path)[numbered(6)], "6"); });
    };
    EXPECT_LE(cost_with(280).allocations, 40 * cost_with(7).allocations);
}

TEST(LookupCost, PartitionComparesOnlyTheItemInQuestion) {
    Room room(1);
    std::vector<std::string> items;
    for (int i = 0; i < 300; ++i) items.push_back(numbered(i));
    const Partition partition(room[0].group.registry(), "/shards", items);
    ASSERT_TRUE(room.await([&] { return partition.mine().size() == items.size(); }));
    const Cost cost = cost_of([&] { EXPECT_TRUE(partition.owns(items.back())); });
    EXPECT_GT(cost.comparisons, 0u) << "the comparisons are not counted";
    EXPECT_LE(cost.comparisons, 3u);
    EXPECT_FALSE(partition.owns(numbered(300)));
}

TEST(LookupCost, HashRingReadsItsMembersOnlyAfterAChange) {
    Room room(1);
    Group& group = room[0].group;
    Transaction members;
    for (int i = 0; i < 70; ++i)
        members.create("/ring/" + numbered(i), "1", {.make_parents = true});
    ASSERT_TRUE(group.await(group.registry().commit(members)));
    const HashRing ring(group.registry(), "/ring");
    EXPECT_EQ(cost_of([&] { ring.owner_of("key"); }).allocations, 0u);

    const std::vector<std::string> owners = ring.owners_of("key", 2);
    EXPECT_EQ(ring.owner_of("key"), owners.at(0));
    ASSERT_TRUE(group.await(group.registry().remove("/ring/" + owners.at(0))));
    EXPECT_EQ(ring.owner_of("key"), owners.at(1)) << "no dispatch is needed";

    const auto keys_of_second = [&] {
        int keys = 0;
        for (int i = 0; i < 200; ++i) keys += ring.owner_of(numbered(i)) == owners.at(1) ? 1 : 0;
        return keys;
    };
    room.cluster.run_for(1s);
    ASSERT_LT(keys_of_second(), 20);
    ASSERT_TRUE(group.registry().set("/ring/" + owners.at(1), "100"));
    room.cluster.run_for(1s);
    EXPECT_GT(keys_of_second(), 90);
}

}  // namespace
}  // namespace quorate::testing
