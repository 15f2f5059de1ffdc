// What there is to measure, under which timings, and as which process.
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <map>

#include <sys/prctl.h>

#include "bench/bare/nodes.h"
#include "bench/bench.h"
#include "bench/features/features.h"
#include "bench/measurements.h"
#include "bench/member/lan_worker.h"
#include "bench/member/member_worker.h"
#include "bench/names.h"
#include "bench/network_faults.h"
#include "bench/plant.h"

namespace quorate::bench {

namespace {

const Profile all_profiles[] = {
    {"rt", Timing::rt()},
    {"lan", Timing::lan()},
    {"wan", Timing::wan()},
    {"riaps", Timing::riaps()},
};

constexpr Measurement all_measurements[] = {
    {"send-leader-echo", "round-trip time of a 256-byte message to the leader",
     measure_send_leader_echo},
    {"broadcast", "throughput of 256-byte messages to a group of 5", measure_broadcast},
    {"ordered-commit", "commit latency of one ordered message at a time, 3 members",
     measure_ordered_commit},
    {"ordered-throughput",
     "throughput of ordered messages with 16, 64 and 1000 outstanding, 3 members",
     measure_ordered_throughput},
    {"ordered-durable",
     "throughput of ordered messages synced to disk, with 1, 64 and 1000 outstanding",
     measure_ordered_durable},
    {"with-keys", "encrypted messages compared with plaintext messages", measure_with_keys},
    {"python", "Python components compared with C++: messages, commits, events, idle CPU time",
     measure_python},
    {"features", "every feature and interface at two sizes, ranked by the growth of its cost",
     [](const Profile& profile, const Report& report) { measure_features(profile, {}, report); }},
    {"poll-round", "time from requesting a vote until all 5 members have the result",
     measure_poll_round},
    {"control-loop", "duration of each call in a 1 kHz loop: queries, requests, dispatch(0)",
     measure_control_loop},
    {"action-lateness", "lateness of timed actions at 3 members, 1000 actions",
     measure_action_lateness},
    {"action-spread",
     "skew of timed actions across 5 members whose clocks are hours apart, 1000 actions",
     measure_action_spread},
    {"failover-kill", "failover time after the leader of 3 is killed (SIGKILL), 30 runs",
     measure_failover_kill},
    {"failover-hang", "failover time after the leader of 3 hangs (SIGSTOP), 30 runs",
     measure_failover_hang},
    {"standby", "time without an active program during a failover of quorate run; requires root",
     measure_standby},
    {"network", "lease and latency under loss, blackouts, LAN failure, slow links; requires root",
     [](const Profile& profile, const Report& report) { measure_network(profile, {}, report); }},
    {"election-cold", "time from starting 5 processes until all of them know the leader",
     measure_election_cold},
    {"idle", "CPU time, memory and network frames of an idle member", measure_idle},
    {"members", "time to form, network traffic and CPU time of groups of 3, 10, 50 and 200 members",
     measure_members},
    {"join-leave", "time for a fourth member to join and leave a group of 3, 200 runs",
     measure_join_leave},
    {"raft-core",
     "throughput of the Raft core alone: 3 nodes in one thread, 64 outstanding, 256 bytes",
     measure_raft_core},
    {"catch-up", "catch-up of a lagging follower while the leader is under load, 3 members",
     measure_catch_up},
    {"submit", "throughput of state machine commands with 1 and 64 outstanding, 3 replicas",
     measure_submit},
    {"state-transfer",
     "a new replica receives its state over thin and fast links; the cost of checkpoints",
     measure_state_transfer},
    {"mirror", "a 4 KiB mirror at 1 kHz: call times, memory growth and lag after 100 leader kills",
     measure_mirror},
    {"budget", "a budget: held(), the grant of a free amount, and the bytes of one changed wish",
     measure_budget},
    {"registry-set", "registry writes with 1 and 64 outstanding, 3 members", measure_registry_set},
    {"registry-get", "latency of an in-process registry read", measure_registry_get},
    {"registry-transaction", "latency of a transaction that changes 10 registry nodes",
     measure_registry_transaction},
    {"registry-watch", "time from a registry write until 1000 views are notified",
     measure_registry_watch},
    {"registry-million",
     "creating a million 100-byte nodes: rate, memory and delay of the members' loops",
     measure_registry_million},
    {"registry-zookeeper",
     "registry writes compared with Apache ZooKeeper, which must be installed",
     measure_registry_zookeeper},
    {"serve", "quorate serve compared with Apache ZooKeeper, which must be installed",
     measure_serve},
    {"registry-lock", "time for a lock to pass from one member to the next, 3 members",
     measure_registry_lock},
    {"registry-presence",
     "time from killing a member until its ephemeral node is removed and its lock passes on",
     measure_registry_presence},
    {"wal-append", "appending and syncing 256-byte log entries in batches of 1, 16 and 64",
     measure_wal_append},
    {"recovery", "time to load a log of a million entries from disk", measure_recovery},
};
static_assert(std::ranges::equal(all_measurements, names, {}, &Measurement::name),
              "bench/names.h must list the same benchmarks");

using Worker = void (*)(const std::vector<std::string>&);
const std::map<std::string, Worker>& workers() {
    static const std::map<std::string, Worker> all = {
        {"member", run_member_worker},
        {"lan-member", run_lan_worker},
        {"feature", run_feature_worker},
        {"relay", bare::run_relay},
        {"bouncer", bare::run_bouncer},
        {"floor-leader", bare::run_floor_leader},
        {"mesh", bare::run_mesh},
        {"floor-follower", bare::run_floor_follower},
        {"durable-follower", bare::run_durable_follower},
        {"controller", run_controller},
        {"pulse", bare::run_pulse},
        {"survivor", bare::run_survivor},
        {"victim", bare::run_victim},
        {"greeter", bare::run_greeter},
        {"watcher", bare::run_watcher},
    };
    return all;
}

template <class Named>
const Named* find_in(std::span<const Named> all, std::string_view name) {
    for (const Named& each : all) {
        if (each.name == name) return &each;
    }
    return nullptr;
}

}  // namespace

std::span<const Profile> profiles() {
    return all_profiles;
}
const Profile* find_profile(std::string_view name) {
    return find_in(profiles(), name);
}
std::span<const Measurement> measurements() {
    return all_measurements;
}
const Measurement* find_measurement(std::string_view name) {
    return find_in(measurements(), name);
}

int run_worker(const std::vector<std::string>& arguments) {
    // A stopped process would not see that its standard input has closed.
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    const auto worker = arguments.empty() ? workers().end() : workers().find(arguments.front());
    if (worker == workers().end()) return 64;
    int code = EXIT_SUCCESS;
    try {
        worker->second({arguments.begin() + 1, arguments.end()});
    } catch (const std::exception& problem) {
        std::fprintf(stderr, "quorate bench: worker %s: %s\n", arguments.front().c_str(),
                     problem.what());
        code = EXIT_FAILURE;
    }
    // The threads of the baselines never end by themselves.
    _exit(code);
}

}  // namespace quorate::bench
