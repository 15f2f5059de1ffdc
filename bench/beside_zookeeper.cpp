// Comparisons with Apache ZooKeeper: registry-zookeeper (a group's registry, data in memory) and
// serve (`quorate serve`, data on disk).
#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/rated.h"
#include "bench/zookeeper_servers.h"

namespace quorate::bench {

namespace {

using Whose = ZooKeeperServers::Whose;

constexpr int bursts = 8;

void measure(Ensemble& members, ZooKeeperServers& zookeeper, std::uint64_t outstanding,
             const std::string& name, const Report& report) {
    const std::string loop = std::to_string(outstanding) + " 250 100";
    Rated ours;
    Rated theirs;
    for (int i = 0; i < 3 * bursts; ++i) {  // a Java server takes seconds to warm up
        members.await_settled();
        members.leading().say("set " + loop + " 1");
        const std::string told = members.leading().expect("ordered", burst_bound);
        const Rated beside = zookeeper.fastest("set " + loop);
        if (i < 2 * bursts || told == "none") continue;
        ours.take(told);
        theirs.add(beside);
    }
    Figure figure{.name = name, .baseline = "Apache ZooKeeper with its data in /dev/shm"};
    describe(ours, theirs, figure);
    report(figure);
}

/// Runs the same client load against both ensembles in alternation, and reports the result.
void measure(ZooKeeperServers& ours, ZooKeeperServers& theirs, const std::string& verb,
             std::uint64_t outstanding, const Report& report) {
    const std::string command = verb + ' ' + std::to_string(outstanding) + " 250 256";
    Rated mine;
    Rated beside;
    for (int i = 0; i < 3 * bursts; ++i) {
        const Rated one = ours.fastest(command);
        const Rated other = theirs.fastest(command);
        if (i < 2 * bursts) continue;
        mine.add(one);
        beside.add(other);
    }
    Figure figure{
        .name = "serve-" + verb + (outstanding > 1 ? '/' + std::to_string(outstanding) : ""),
        .baseline = "Apache ZooKeeper with the same client"};
    describe(mine, beside, figure);
    report(figure);
}

}  // namespace

void measure_serve(const Profile& /*profile*/, const Report& report) {
    ZooKeeperServers ours(Whose::ours, "/var/tmp");
    ZooKeeperServers theirs(Whose::apaches, "/var/tmp");
    for (const char* verb : {"set", "get"}) {
        for (const std::uint64_t outstanding : {1u, 64u, 1000u}) {
            measure(ours, theirs, verb, outstanding, report);
        }
    }
    Figure memory{.name = "serve-memory", .baseline = "Apache ZooKeeper", .samples = 1};
    memory.resident_kib = ours.resident_kib();
    memory.baseline_resident_kib = theirs.resident_kib();
    report(memory);
    constexpr int rounds = 3;
    Samples gaps;
    Samples their_gaps;
    for (int i = 0; i < rounds; ++i) {
        gaps.add(ours.kill_leader());
        their_gaps.add(theirs.kill_leader());
    }
    Figure failover{.name = "serve-failover", .baseline = "Apache ZooKeeper"};
    gaps.describe(failover);
    failover.baseline_p50_us = their_gaps.median_us();
    report(failover);
}

void measure_registry_zookeeper(const Profile& profile, const Report& report) {
    ZooKeeperServers zookeeper(Whose::apaches, "/dev/shm");
    Ensemble members(3, profile.timing);
    measure(members, zookeeper, 1, "registry-zookeeper", report);
    measure(members, zookeeper, 64, "registry-zookeeper/64", report);
}

}  // namespace quorate::bench
