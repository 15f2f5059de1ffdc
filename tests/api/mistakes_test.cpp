// Stray and misconfigured members beside a working group (docs/concepts/guarantees.md, Mistakes).
#include <map>
#include <stdexcept>

#include "room.h"

namespace quorate::testing {
namespace {

/// Hosts that join groups with one name, each with a spec of its own.
struct Site {
    using Hosts = Cluster::Hosts;

    Coordinator& add_host(const CoordinatorOptions& options, const Cluster::Program& program) {
        Coordinator& host = cluster.add(options, program);
        indexes[&host] = cluster.hosts().size() - 1;
        return host;
    }
    Hosts add(std::size_t count, const GroupSpec& spec) {
        Hosts added;
        while (added.size() < count) {
            const std::string name = "host-" + std::to_string(cluster.hosts().size());
            added.emplace_back(add_host({.component = name}, [=, this](Coordinator& host) {
                const MemberOptions member{.data_dir = spec.durable ? "data" : ""};
                (void)host.join_group("plant", "A", spec, member);
                Group& joined = *host.get_group("plant", "A");
                joined.on_refused(
                    [=, this](const Refused& event) { refusals[name] = event.reason; });
                joined.on_group_reset([=, this](const GroupReset&) { ++resets[name]; });
            }));
        }
        return added;
    }
    /// Adds hosts that cannot reach the existing ones.
    Hosts add_apart(std::size_t count, const GroupSpec& spec) {
        const Hosts existing = cluster.hosts();
        Hosts added = add(count, spec);
        cluster.partition(existing, added);
        return added;
    }
    /// Returns the group in the host's latest process, or null if that member has stopped.
    Group* find(const Coordinator& host) const {
        return cluster.hosts()[indexes.at(&host)].get().get_group("plant", "A");
    }
    Group& group(const Coordinator& host) const {
        if (find(host) == nullptr) throw std::logic_error("the member has stopped");
        return *find(host);
    }
    bool is_led(const Hosts& hosts) const {
        return std::ranges::any_of(hosts, [this](const Coordinator& each) {
            return find(each) != nullptr && find(each)->am_leader();
        });
    }
    bool write(const Hosts& hosts, const std::string& path) {
        if (!cluster.run_until([&] { return is_led(hosts); })) return false;
        cluster.run_for(1s);
        Group& first = group(hosts.front());
        return first.await(first.registry().create(path, "")).ok();
    }
    bool all_have(const Hosts& hosts, const std::string& path) const {
        return std::ranges::all_of(hosts, [&](Coordinator& each) {
            return static_cast<bool>(group(each).registry().find(path));
        });
    }
    void power_cycle(const Hosts& hosts) {
        for (Coordinator& each : hosts) cluster.power_off(each);
        for (Coordinator& each : hosts) cluster.restart(each);
    }

    std::map<std::string, std::string> refusals;
    std::map<std::string, int> resets;
    std::map<const Coordinator*, std::size_t> indexes;  ///< of each host's first Coordinator
    Cluster cluster{{.seed = 1}};
};

TEST(Mistakes, AnOlderGroupOfOneYieldsToTheWorkingGroup) {
    for (const bool durable : {false, true}) {
        for (const bool plant_has_data : {false, true}) {
            Site site;
            const auto laptop = site.add(1, {.size = 1, .durable = durable});
            ASSERT_TRUE(site.write(laptop, "/bench"));
            site.cluster.run_for(20s);
            const auto plant = site.add_apart(3, {.size = 3, .durable = durable});
            ASSERT_TRUE(!plant_has_data || site.write(plant, "/recipe"));
            site.cluster.run_for(3s);
            site.cluster.heal();
            site.cluster.run_for(10s);
            EXPECT_EQ(site.refusals.size(), 1U);
            EXPECT_NE(site.refusals["host-0"].find("size"), std::string::npos);
            site.resets.erase("host-0");
            EXPECT_TRUE(site.resets.empty());
            EXPECT_TRUE(site.is_led(plant));
            EXPECT_EQ(site.all_have(plant, "/recipe"), plant_has_data);
        }
    }
}

TEST(Mistakes, AGroupOfOneThatIsBeingGrownOutranksTheMembersThatShouldJoinIt) {
    Site site;
    GroupSpec spec{.size = 1, .durable = true};
    const Site::Hosts first{site.add_host({}, [&](Coordinator& host) {
        (void)host.join_group("plant", "A", spec, {.data_dir = "data"});
    })};
    ASSERT_TRUE(site.write(first, "/recipe"));
    site.cluster.run_for(10s);
    site.cluster.stop(first[0]);
    spec.size = 3;
    ASSERT_TRUE(site.write(site.add(2, spec), "/started"));
    site.cluster.restart(first[0]);
    site.cluster.run_for(5s);
    EXPECT_TRUE(site.is_led(first));
    EXPECT_EQ(site.refusals.size(), 2U);
}

TEST(Mistakes, AMemberThatIsCutOffDoesNotYieldToAGroupOfOne) {
    for (const bool durable : {false, true}) {
        Site site;
        const auto laptop = site.add(1, {.size = 1, .durable = durable});
        ASSERT_TRUE(site.write(laptop, "/bench"));
        const auto plant = site.add_apart(3, {.size = 3, .durable = durable});
        ASSERT_TRUE(site.write(plant, "/recipe"));
        site.cluster.heal();
        site.cluster.partition({laptop[0], plant[0]}, {plant[1], plant[2]});
        site.cluster.run_for(30s);
        EXPECT_TRUE(site.refusals.empty());
        EXPECT_TRUE(site.resets.empty());
        EXPECT_NE(site.group(plant[0]).status().waiting_for.find("another group"),
                  std::string::npos);
    }
}

TEST(Mistakes, SparesWithAWrongDateYieldEvenIfBothSidesHaveRestarted) {
    for (const Duration step : {-300 * 24h, 300 * 24h}) {
        for (const bool durable : {false, true}) {
            Site site;
            const GroupSpec spec{.size = 3, .durable = durable};
            const auto plant = site.add(3, spec);
            ASSERT_TRUE(site.write(plant, "/recipe"));
            site.cluster.run_for(30s);
            const auto spares = site.add_apart(2, spec);
            for (Coordinator& each : spares) site.cluster.step_clock(each, step);
            ASSERT_TRUE(site.write(spares, "/started"));
            const std::uint64_t their_epoch = site.group(spares[0]).status().epoch;
            ASSERT_EQ(their_epoch < site.group(plant[0]).status().epoch, step < 0s);
            if (durable) {
                site.power_cycle(spares);
                site.cluster.run_for(5s);
                site.power_cycle(plant);
            }
            site.cluster.run_for(2s);
            site.cluster.heal();
            site.cluster.run_for(10s);
            EXPECT_TRUE(site.is_led(plant));
            EXPECT_FALSE(site.is_led(spares));
            EXPECT_TRUE(site.all_have(plant, "/recipe"));
            EXPECT_GT(site.group(plant[0]).status().epoch, their_epoch);
        }
    }
}

TEST(Mistakes, AVolatileGroupKeepsItsAgeThroughARollingRestart) {
    Site site;
    const auto plant = site.add(3, {.size = 3});
    ASSERT_TRUE(site.write(plant, "/recipe"));
    site.cluster.run_for(10s);
    const auto spares = site.add_apart(2, {.size = 3});
    for (Coordinator& each : spares) site.cluster.step_clock(each, -300 * 24h);
    ASSERT_TRUE(site.write(spares, "/started"));
    for (Coordinator& each : plant) {
        site.cluster.stop(each);
        site.cluster.restart(each);
        site.cluster.run_for(3s);
    }
    site.cluster.heal();
    site.cluster.run_for(10s);
    EXPECT_TRUE(site.all_have(plant, "/recipe"));
    EXPECT_FALSE(site.is_led(spares));
}

TEST(Mistakes, ExactlyOneOfTwoGroupsOfNearlyTheSameAgeSurvives) {
    for (Duration gap = 0ms; gap < 20ms; gap += 2ms) {
        Site site;
        site.cluster.set_network({.min_delay = 1ms, .max_delay = 10ms});
        const GroupSpec spec{.size = 3, .durable = true};
        const auto one = site.add(3, spec);
        site.cluster.run_for(gap);
        const auto other = site.add_apart(3, spec);
        ASSERT_TRUE(site.write(one, "/one") && site.write(other, "/other"));
        site.cluster.heal();
        site.cluster.run_for(10s);
        EXPECT_NE(site.is_led(one), site.is_led(other));
        EXPECT_EQ(site.refusals.size(), 3U);
    }
}

TEST(Mistakes, BothSidesReportALeaseHolderWithAnotherSpec) {
    Site site;
    const auto plant = site.add(3, {.size = 3, .durable = true});
    ASSERT_TRUE(site.write(plant, "/recipe"));
    site.cluster.elect(plant[1]);
    const auto stray = site.add_apart(1, {.size = 1});
    ASSERT_TRUE(site.write(stray, "/bench"));
    site.cluster.heal();
    site.cluster.run_for(5s);
    const auto is_reported = [&](Coordinator& host, const std::string& name) {
        return site.group(host).status().other_leader.starts_with(name + " at tcp://") &&
               site.group(host).metrics().other_leader;
    };
    const auto all_report = [&] {
        return is_reported(stray[0], "host-1") &&
               std::ranges::all_of(plant,
                                   [&](Coordinator& each) { return is_reported(each, "host-3"); });
    };
    EXPECT_FALSE(site.cluster.run_until([&] { return !all_report(); }, 30s));

    site.cluster.stop(stray[0]);
    site.cluster.run_for(5s);
    EXPECT_EQ(site.group(plant[0]).status().other_leader, "");
    EXPECT_FALSE(site.group(plant[0]).metrics().other_leader);
}

TEST(Mistakes, ARestartedMemberFindsItsGroupBesideAStrayOne) {
    Site site;
    const auto stray = site.add(1, {.size = 1, .durable = true});
    ASSERT_TRUE(site.write(stray, "/bench"));
    const auto plant = site.add_apart(3, {.size = 3});
    ASSERT_TRUE(site.write(plant, "/recipe"));
    site.cluster.heal();
    for (Coordinator& each : plant) {
        site.cluster.stop(each);
        site.cluster.restart(each);
        site.cluster.run_for(3s);
    }
    EXPECT_TRUE(site.refusals.empty());
    EXPECT_TRUE(site.all_have(plant, "/recipe"));
}

TEST(Mistakes, ObserversThatStartTogetherAllJoinADurableGroup) {
    Site site;
    ASSERT_TRUE(site.write(site.add(1, {.size = 1, .durable = true}), "/recipe"));
    Site::Hosts observers;
    while (observers.size() < 6) {
        observers.emplace_back(site.add_host({}, [](Coordinator& host) {
            (void)host.join_group("plant", "A", {.size = 1}, {.role = Role::observer});
        }));
    }
    EXPECT_TRUE(site.cluster.run_until([&] { return site.all_have(observers, "/recipe"); }));
}

TEST(Mistakes, ARetimedSurvivorRaisesItsEpochAboveTheLosers) {
    Site site;
    const GroupSpec spec{.size = 1, .durable = true};
    const auto plant = site.add(1, spec);
    ASSERT_TRUE(site.write(plant, "/recipe"));
    Group& survivor = site.group(plant[0]);
    ASSERT_TRUE(survivor.await(survivor.retime({50ms, 200ms, 400ms, 1500ms})));
    site.cluster.run_for(5s);
    const auto spare = site.add_apart(1, spec);
    ASSERT_TRUE(site.write(spare, "/other"));
    const std::uint64_t their_epoch = site.group(spare[0]).status().epoch;
    ASSERT_GT(their_epoch, survivor.status().epoch);
    site.cluster.heal();
    site.cluster.run_for(10s);
    EXPECT_TRUE(site.refusals.contains("host-1"));
    EXPECT_GT(survivor.status().epoch, their_epoch);
}

TEST(Mistakes, BlankReplacementsRememberTheDataAfterAPowerCut) {
    Site site;
    const auto plant = site.add(3, {.size = 3, .durable = true});
    ASSERT_TRUE(site.write(plant, "/recipe"));
    const Site::Hosts replaced{plant[1], plant[2]};
    for (Coordinator& each : replaced) site.cluster.power_off(each);
    site.cluster.run_for(3s);
    for (Coordinator& each : replaced) site.cluster.restart(each, Disk::erased);
    site.cluster.run_for(3s);
    site.cluster.power_off(plant[0]);
    site.power_cycle(replaced);
    EXPECT_FALSE(site.cluster.run_until([&] { return site.is_led(replaced); }, 30s));
    const std::string waiting = site.group(plant[1]).status().waiting_for;
    EXPECT_TRUE(waiting.starts_with("host-0 at ")) << waiting;
    EXPECT_EQ(waiting.find("quorate recover"), std::string::npos) << waiting;

    site.cluster.restart(plant[0], Disk::erased);
    EXPECT_TRUE(site.write(plant, "/recipe"));
}

TEST(Mistakes, AMemberWithoutALeaderAlwaysStatesWhatItWaitsFor) {
    for (const bool durable : {false, true}) {
        Site site;
        const GroupSpec spec{.size = 3, .durable = durable};
        Coordinator& first = site.add(1, spec).front();
        const auto status = [&] { return site.group(first).status(); };
        site.cluster.run_for(1s);
        EXPECT_NE(status().waiting_for.find("needs 2, and this member sees 1"), std::string::npos);
        site.cluster.add_invariant(
            "a reason to wait", [&] { return status().leader || !status().waiting_for.empty(); });
        const auto others = site.add(2, spec);
        ASSERT_TRUE(site.write(others, "/recipe"));
        EXPECT_EQ(status().waiting_for, "");
        site.cluster.elect(others[0]);
        site.cluster.partition({first}, {others[0]});
        site.cluster.run_for(5s);
        EXPECT_EQ(status().waiting_for.find("recover"), std::string::npos) << status().waiting_for;
        site.cluster.isolate(first);
        site.cluster.run_for(5s);
        EXPECT_TRUE(status().waiting_for.starts_with("for a quorum")) << status().waiting_for;
    }
}

}  // namespace
}  // namespace quorate::testing
