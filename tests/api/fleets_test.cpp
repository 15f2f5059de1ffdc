// Groups of more than seven members, shifts, spares, replacements and updates.
#include "table_group.h"

namespace quorate::testing {
namespace {

struct FleetGroup : TableGroup {
    using TableGroup::TableGroup;

    std::size_t voters() {
        cluster.run_for(3s);
        const GroupStatus status = cluster.run_until_leader().get_group("plant", "A")->status();
        return static_cast<std::size_t>(std::ranges::count_if(status.members, &MemberInfo::voter));
    }
    std::size_t leaders() const {
        return static_cast<std::size_t>(
            std::ranges::count_if(cluster.hosts(), [](Coordinator& each) {
                const Group* member = each.get_group("plant", "A");
                return member != nullptr && member->am_leader();
            }));
    }
    void partition_at(std::ptrdiff_t border) {
        const Cluster::Hosts all = cluster.hosts();
        cluster.partition({all.begin(), all.begin() + border}, {all.begin() + border, all.end()});
    }
    bool create(std::size_t i, const std::string& path) const {
        return group(i).await(group(i).registry().create(path, "")).ok();
    }
    bool has(std::size_t i, const std::string& path) const {
        return static_cast<bool>(group(i).registry().find(path));
    }
    void restart_each() {
        for (std::size_t i = 0; i < spec.size; ++i) {
            stop(i);
            start(i);
            cluster.run_for(1s);
        }
    }
};

TEST(Fleets, OnlyTheMajorityOfAllMembersHasALeader) {
    for (const std::uint32_t size : {8, 12, 20}) {
        FleetGroup fleet(size);
        fleet.start_all();
        EXPECT_EQ(fleet.voters(), size);
        ASSERT_TRUE(fleet.create(0, "/job"));
        fleet.cluster.elect(fleet.host(0));
        fleet.partition_at(size / 2 - 1);
        fleet.cluster.run_for(3s);
        EXPECT_FALSE(fleet.group(0).has_quorum());
        EXPECT_TRUE(fleet.create(size - 1, "/next"));
        fleet.start(size - 1);
        EXPECT_FALSE(fleet.cluster.run_until([&] { return fleet.leaders() > 1; }, 3s));
        fleet.cluster.heal();
        EXPECT_TRUE(fleet.await([&] { return fleet.has(0, "/job") && fleet.has(0, "/next"); }));
    }
}

TEST(Fleets, ADurableGroupMovesBetweenSevenSeatsAndAllByRollingRestarts) {
    FleetGroup fleet(12);
    fleet.spec.durable = true;
    fleet.spec.max_voters = 7;
    fleet.start_all();
    ASSERT_TRUE(fleet.create(0, "/job"));
    EXPECT_EQ(fleet.voters(), 7U);
    fleet.spec.max_voters = GroupSpec{}.max_voters;
    fleet.restart_each();
    EXPECT_EQ(fleet.voters(), 12U);
    fleet.spec.max_voters = 7;
    fleet.restart_each();
    EXPECT_EQ(fleet.voters(), 7U);
    EXPECT_TRUE(fleet.has(11, "/job"));
}

TEST(Fleets, FourMembersGrowToTwentyInOneStep) {
    FleetGroup fleet(4);
    fleet.start_all();
    ASSERT_TRUE(fleet.group(0).await(fleet.group(0).resize(20)));
    fleet.spec.size = 20;
    fleet.adjust = [](CoordinatorOptions& options) { options.join_only = true; };
    for (std::size_t i = 4; i < 20; ++i) fleet.start(i);
    EXPECT_EQ(fleet.voters(), 20U);
    EXPECT_EQ(fleet.group(0).status().may_fail, 9U);
}

TEST(Fleets, BlankMachinesWaitBesideDataEvenAfterItsHolderHasStopped) {
    FleetGroup fleet(3);
    fleet.spec.durable = true;
    fleet.start_all();
    ASSERT_TRUE(fleet.create(0, "/job"));
    for (const std::size_t i : {1, 2}) fleet.cluster.power_off(fleet.host(i));
    fleet.cluster.run_for(3s);
    for (const std::size_t i : {1, 2}) fleet.cluster.restart(fleet.host(i), Disk::erased);
    fleet.cluster.run_for(15s);
    const std::string problem = fleet.group(1).status().join_problem;
    EXPECT_TRUE(problem.starts_with("host-0 at ")) << problem;
    EXPECT_NE(problem.find("quorate recover"), std::string::npos) << problem;
    fleet.stop(0);
    fleet.cluster.run_for(30s);
    EXPECT_EQ(fleet.leaders(), 0U);

    fleet.cluster.restart(fleet.host(0), Disk::erased);
    EXPECT_EQ(fleet.voters(), 3U);
    EXPECT_EQ(fleet.group(1).status().join_problem, "");
}

TEST(Fleets, JoinOnlyMembersDoNotCountTowardsAFounding) {
    FleetGroup fleet(3);
    fleet.adjust = [](CoordinatorOptions& options) {
        options.join_only = options.component == "host-0";
    };
    fleet.start(0);
    fleet.start(1);
    fleet.cluster.run_for(15s);
    EXPECT_EQ(fleet.leaders(), 0U);
    EXPECT_NE(fleet.group(0).status().join_problem.find("join_only"), std::string::npos);
    fleet.start(2);
    EXPECT_EQ(fleet.voters(), 3U);
}

TEST(Fleets, TheSurvivorOfASplitGetsHigherTokensAndADurableLoserStops) {
    for (const bool durable : {false, true}) {
        FleetGroup fleet(3);
        fleet.spec.durable = durable;
        fleet.start_all();
        Lock ours(fleet.group(0).registry(), "/corridor");
        ours.acquire();
        fleet.cluster.run_for(5s);
        std::vector<std::string> refusals;
        for (const std::size_t i : {3, 4}) {
            fleet.start(i).on_refused(
                [&](const Refused& event) { refusals.push_back(event.reason); });
        }
        fleet.partition_at(3);
        Lock theirs(fleet.group(3).registry(), "/corridor");
        theirs.acquire();
        ASSERT_TRUE(fleet.await([&] { return theirs.held(); }));
        const std::uint64_t token = theirs.token();
        const std::uint64_t epoch = fleet.group(3).status().epoch;
        ASSERT_GT(token, ours.token());

        fleet.cluster.heal();
        fleet.cluster.run_for(10s);
        ASSERT_EQ(fleet.leaders(), 1U);
        EXPECT_GT(fleet.cluster.leader()->get_group("plant", "A")->fencing_token()->epoch, epoch);
        EXPECT_GT(ours.token(), token);
        EXPECT_FALSE(theirs.held());
        EXPECT_EQ(refusals.size(), durable ? 2U : 0U);
        for (const std::string& reason : refusals) {
            EXPECT_NE(reason.find("quorate repair"), std::string::npos) << reason;
        }
        if (!durable) continue;
        fleet.start(1);
        fleet.cluster.run_for(1s);
        EXPECT_GT(fleet.group(1).status().epoch, epoch);
    }
}

TEST(Fleets, RestartsDoNotReviveTheDurableLoserOfASplit) {
    for (const bool auto_repair : {false, true}) {
        FleetGroup fleet(3);
        fleet.spec.durable = true;
        fleet.adjust = [=](CoordinatorOptions& options) { options.auto_repair = auto_repair; };
        fleet.start_all();
        ASSERT_TRUE(fleet.create(0, "/ours"));
        fleet.cluster.run_for(5s);
        for (const std::size_t i : {3, 4}) fleet.start(i);
        fleet.partition_at(3);
        ASSERT_TRUE(fleet.await([&] { return fleet.leaders() == 2; }));
        ASSERT_TRUE(fleet.create(3, "/theirs"));
        fleet.cluster.heal();
        fleet.cluster.run_for(10s);

        fleet.partition_at(3);
        int refusals = 0;
        for (const std::size_t i : {3, 4})
            fleet.start(i).on_refused([&](const Refused&) { ++refusals; });
        EXPECT_FALSE(fleet.cluster.run_until([&] { return fleet.leaders() > 1; }, 10s));
        EXPECT_EQ(refusals, 2);
        EXPECT_TRUE(fleet.create(0, "/next"));
    }
}

TEST(Fleets, SurvivorsOfTheNightKeepTheStateInAnyOrderOfStarts) {
    for (const Duration gap : {0ms, 100ms, 1000ms}) {
        for (const auto end : {&Cluster::power_off, &Cluster::crash}) {
            FleetGroup fleet(5);
            fleet.start_all();
            ASSERT_TRUE(fleet.create(0, "/job"));
            for (const std::size_t i : {2, 3, 4}) (fleet.cluster.*end)(fleet.host(i));
            fleet.cluster.run_for(15s);
            for (const std::size_t i : {2, 3, 4}) {
                fleet.start(i);
                fleet.cluster.run_for(gap);
            }
            EXPECT_EQ(fleet.voters(), 5U);
            EXPECT_TRUE(fleet.has(4, "/job"));
        }
    }
}

TEST(Fleets, AMemberThatASpareHasReplacedRejoinsWhenThereIsAVacancy) {
    for (const bool durable : {false, true}) {
        FleetGroup fleet(3);
        fleet.spec.durable = durable;
        fleet.start_all();
        fleet.start(3);
        fleet.cluster.isolate(fleet.host(0));
        fleet.cluster.run_for(5s);
        fleet.cluster.heal();
        fleet.cluster.run_for(15s);
        EXPECT_NE(fleet.group(0).status().join_problem.find("group_full"), std::string::npos);
        fleet.cluster.power_off(fleet.host(3));
        EXPECT_EQ(fleet.voters(), 3U);
        EXPECT_TRUE(fleet.create(0, "/job"));
    }
}

TEST(Fleets, AMemberWithoutAQuorumReportsNoCurrentReplica) {
    FleetGroup fleet(3);
    fleet.start_replicas();
    const auto current = [&] {
        fleet.cluster.run_for(3s);
        return std::ranges::count_if(fleet.group(0).metrics().machines.at(0).replicas,
                                     &ReplicaStatus::current);
    };
    EXPECT_EQ(current(), 3);
    fleet.cluster.isolate(fleet.host(0));
    EXPECT_EQ(current(), 0);
}

TEST(Fleets, ADurableMemberThatRestartsAloneNeverReportsAQuorum) {
    FleetGroup fleet(3);
    fleet.spec.durable = true;
    fleet.start_all();
    ASSERT_TRUE(fleet.create(0, "/job"));
    for (const std::size_t i : {0, 1, 2}) fleet.cluster.power_off(fleet.host(i));
    const Group& alone = fleet.start(0);
    EXPECT_FALSE(fleet.cluster.run_until(
        [&] {
            const GroupStatus status = alone.status();
            return alone.has_quorum() || alone.metrics().quorum || status.may_fail > 0 ||
                   std::ranges::count_if(status.members, &MemberInfo::alive) > 1;
        },
        3s));
}

/// Counts its commands. Each version has its own snapshot format, and cannot read a later one.
struct VersionedCounter : StateMachine {
    VersionedCounter(Group& group, std::uint32_t its_version)
        : version(its_version), replica(group, "jobs", *this, {.version = version}) {}
    std::string apply(std::string_view, const CommandInfo&) override {
        return std::to_string(++count);
    }
    std::string snapshot() const override { return std::to_string(100 * count + version); }
    void restore(std::string_view bytes) override {
        const auto value = static_cast<std::uint32_t>(std::stoul(std::string(bytes)));
        if (value % 100 > version) throw std::runtime_error("a newer format");
        count = value / 100;
    }
    std::uint32_t version;
    std::uint32_t count = 0;
    Replicated replica;
};

TEST(Fleets, AnUpdatedReplicaThatStartsFirstDoesNotExcludeTheOthers) {
    FleetGroup fleet(3);
    fleet.start_all();
    VersionedCounter updated(fleet.group(0), 2);
    fleet.cluster.run_for(1s);
    ASSERT_TRUE(fleet.group(0).await(updated.replica.submit("add")));
    fleet.cluster.run_for(6s);
    VersionedCounter old(fleet.group(1), 1);
    EXPECT_TRUE(fleet.await([&] { return old.replica.is_current() && old.count == 1; }));
    EXPECT_TRUE(fleet.await([&] { return updated.replica.common_version() == 1; }))
        << "the third member needs no replica";
}

TEST(Fleets, AnOldReplicaWorksAfterBeingAbsentDuringAnUpdate) {
    for (const bool durable : {false, true}) {
        FleetGroup fleet(3);
        fleet.spec.durable = durable;
        fleet.start_all();
        std::array<std::optional<VersionedCounter>, 3> counters;
        for (const std::size_t i : {0, 1, 2}) counters[i].emplace(fleet.group(i), 1);
        fleet.cluster.run_for(2s);
        fleet.cluster.power_off(fleet.host(2));
        for (const std::size_t i : {0, 1}) counters[i].emplace(fleet.group(i), 2);
        fleet.cluster.run_for(5s);
        ASSERT_TRUE(fleet.group(0).await(counters[0]->replica.submit("add")));
        fleet.cluster.run_for(60s);
        EXPECT_EQ(counters[0]->replica.common_version(), 1U);
        EXPECT_EQ(fleet.group(0).metrics().machines.at(0).common_version, 1U);

        counters[2].emplace(fleet.start(2), 1);
        EXPECT_TRUE(fleet.await(
            [&] { return counters[2]->replica.is_current() && counters[2]->count == 1; }));
        counters[2].emplace(fleet.start(2), 2);
        EXPECT_TRUE(fleet.await([&] {
            return counters[0]->replica.common_version() == 2 &&
                   fleet.group(0).metrics().machines.at(0).command_bytes == 0;
        }));
    }
}

TEST(Fleets, EachStoppedOldReplicaHasTenSecondsToReturn) {
    FleetGroup fleet(3);
    fleet.start_all();
    std::array<std::optional<VersionedCounter>, 3> counters;
    for (const std::size_t i : {0, 1, 2}) counters[i].emplace(fleet.group(i), i == 0 ? 2 : 1);
    fleet.cluster.run_for(2s);
    for (const std::size_t i : {2, 1}) {
        counters[i].reset();
        fleet.cluster.run_for(9s);
        EXPECT_EQ(counters[0]->replica.common_version(), 1U);
    }
    EXPECT_TRUE(fleet.await([&] { return counters[0]->replica.common_version() == 2; }));
}

TEST(Fleets, TimeWithoutALeaderDoesNotShortenTheWaitForAnOldReplica) {
    FleetGroup fleet(2);
    fleet.start_all();
    VersionedCounter updated(fleet.group(0), 2);
    std::optional<VersionedCounter> old(std::in_place, fleet.group(1), 1);
    fleet.cluster.run_for(2s);
    old.reset();
    fleet.cluster.run_for(1s);
    fleet.partition_at(1);
    fleet.cluster.run_for(15s);
    fleet.cluster.heal();
    fleet.cluster.run_for(5s);
    EXPECT_EQ(updated.replica.common_version(), 1U);
    ASSERT_TRUE(fleet.group(0).await(updated.replica.submit("add")));
    old.emplace(fleet.group(1), 1);
    EXPECT_TRUE(fleet.await([&] { return old->replica.is_current() && old->count == 1; }));
}

}  // namespace
}  // namespace quorate::testing
