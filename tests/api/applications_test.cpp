// MemberOptions::application, which keeps apart applications that use one group name.
#include <algorithm>
#include <deque>
#include <set>

#include "room.h"

namespace quorate::testing {
namespace {

/// Members of the group feeder.A. Each one's name starts with that of its application, or with "-".
class SharedNetwork {
public:
    struct Member {
        Coordinator* host = nullptr;
        Group* group = nullptr;
        std::string endpoint = {};
        std::set<std::string> heard = {};
        int disturbances = 0;  ///< refusals, evictions, resets and splits
    };

    SharedNetwork(std::uint64_t seed, GroupSpec spec, bool uses_beacon = true)
        : cluster{{.seed = seed}}, spec_(spec), uses_beacon_(uses_beacon) {
        cluster.every(200ms, [this] {
            for (const Member& member : members) {
                if (member.host != nullptr && applications_in(member).size() > 1)
                    throw Failure("a roster has members of two applications");
            }
        });
    }

    /// Without a beacon, all earlier members are the new one's seeds.
    Member& start(const std::string& application) {
        CoordinatorOptions options;
        options.component = application + "-" + std::to_string(members.size());
        options.application = application;
        if (!uses_beacon_) options.beacon = "";
        for (const Member& earlier : members) {
            if (!uses_beacon_) options.seeds.push_back(earlier.endpoint);
        }
        Coordinator& host = cluster.add(options);
        Group& group = host.join_group("feeder", "A", spec_);
        Member& member = members.emplace_back(Member{&host, &group});
        group.on_started([&member](const Started& started) { member.endpoint = started.endpoint; });
        group.on_message([&member](const Message& got) { member.heard.emplace(got.data.view()); });
        const auto count = [&member](const auto&) { ++member.disturbances; };
        group.on_refused(count);
        group.on_evicted(count);
        group.on_group_reset(count);
        group.on_split(count);
        if (!uses_beacon_) {
            EXPECT_TRUE(cluster.run_until([&] { return !member.endpoint.empty(); }));
        }
        return member;
    }
    void stop(Member& member) { cluster.stop(*std::exchange(member.host, nullptr)); }

    static std::set<std::string> applications_in(const Member& member) {
        std::set<std::string> found;
        for (const MemberInfo& each : member.group->members())
            found.insert(each.name.substr(0, each.name.find('-')));
        found.erase("");
        return found;
    }
    bool reaches_size(const Member& member, std::size_t size) {
        return cluster.run_until([&] { return member.group->size() == size; }, 60s);
    }

    std::deque<Member> members;
    Cluster cluster;

private:
    GroupSpec spec_;
    bool uses_beacon_;
};

/// The parameters are the kind of the group, and whether the members use a beacon instead of seeds.
class TwoApplications : public ::testing::TestWithParam<std::tuple<Kind, bool>> {
protected:
    static GroupSpec spec(std::uint32_t size) {
        return {.size = size, .kind = std::get<Kind>(GetParam())};
    }
    static bool uses_beacon() { return std::get<bool>(GetParam()); }
};

TEST_P(TwoApplications, FormTwoGroupsInAnyOrderOfStarts) {
    std::string order = "PPSS";
    std::uint64_t seed = 0;
    do {
        for (const Duration pause : {0s, 5s}) {
            SharedNetwork network(++seed, spec(2), uses_beacon());
            for (const char application : order) {
                network.start({application});
                network.cluster.run_for(pause);
            }
            for (const auto& member : network.members)
                ASSERT_TRUE(network.reaches_size(member, 2)) << order;
            network.cluster.run_for(5s);
            for (std::size_t i = 0; i < order.size(); ++i)
                network.members[i].group->send(order.substr(i, 1));
            network.cluster.run_for(5s);
            for (std::size_t i = 0; i < order.size(); ++i) {
                EXPECT_EQ(network.members[i].heard, std::set{order.substr(i, 1)}) << order;
                EXPECT_EQ(network.members[i].disturbances, 0) << order;
                EXPECT_EQ(network.members[i].group->status().other_leader, "") << order;
            }
        }
    } while (std::ranges::next_permutation(order).found);
}

TEST_P(TwoApplications, AreNotBridgedByNamelessMembers) {
    std::string order = "--PPSS";
    std::uint64_t seed = 0;
    do {
        if (++seed % 11 != 1) continue;  // a sample of the 90 orders
        // The size leaves room for a member of the wrong application.
        SharedNetwork network(seed, spec(5), uses_beacon());
        for (const char application : order) {
            network.start(application == '-' ? "" : std::string{application});
            network.cluster.run_for(seed % 2 == 0 ? 0s : 3s);
        }
        network.start("P");
        network.start("S");
        const auto has_everybody_a_group = [&] {
            return std::ranges::all_of(network.members, [](const auto& member) {
                return member.group->size() >= 3 &&
                       SharedNetwork::applications_in(member).size() == 1;
            });
        };
        ASSERT_TRUE(network.cluster.run_until(has_everybody_a_group, 60s)) << order;
        network.cluster.run_for(5s);
    } while (std::ranges::next_permutation(order).found);
}

INSTANTIATE_TEST_SUITE_P(Each, TwoApplications,
                         ::testing::Combine(::testing::Values(Kind::coordinated, Kind::membership),
                                            ::testing::Bool()));

TEST(Applications, ANamelessGroupAdmitsOnlyOneOfTwoThatArriveTogetherUnderAnyLeader) {
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
        SharedNetwork network(seed, {.size = 5});
        for (int i = 0; i < 3; ++i) network.start("");
        ASSERT_TRUE(network.reaches_size(network.members[0], 3));
        network.cluster.run_for(3s);
        network.start("P");
        network.start("S");
        ASSERT_TRUE(network.reaches_size(network.members[0], 4));
        for (std::size_t i = 0; i < 3; ++i) {
            const Group& next = *network.members[i].group;
            for (const auto& member : network.members) {
                if (member.group->am_leader()) member.group->transfer_leadership(next.id());
            }
            network.cluster.run_for(3s);
            EXPECT_TRUE(next.am_leader());
            EXPECT_EQ(network.members[i].group->size(), 4u);
            EXPECT_EQ(network.members[i].disturbances, 0);
        }
    }
}

TEST(Applications, ANamelessMemberAcceptsAnotherApplicationOnceTheFirstHasGone) {
    SharedNetwork network(1, {.size = 3});
    const auto& nameless = network.start("");
    network.start("");
    auto& simulation = network.start("S");
    ASSERT_TRUE(network.reaches_size(nameless, 3));
    const auto& plant = network.start("P");
    network.cluster.run_for(10s);
    EXPECT_EQ(plant.group->size(), 0u);

    network.stop(simulation);
    EXPECT_TRUE(network.reaches_size(plant, 3));
    EXPECT_EQ(plant.disturbances, 0);
}

TEST(Applications, RejectsANameThatIsTooLongOrNotPrintable) {
    EXPECT_FALSE(find_problem(MemberOptions{.application = std::string(64, 'a')}));
    for (const std::string& name : {std::string(65, 'a'), std::string("a\nb")}) {
        const auto problem = find_problem(MemberOptions{.application = name});
        ASSERT_TRUE(problem);
        EXPECT_NE(problem->message.find("MemberOptions::application"), std::string::npos);
    }
}

}  // namespace
}  // namespace quorate::testing
