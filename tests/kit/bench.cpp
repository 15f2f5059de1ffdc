// Measures the wall time of simulated runs, teardown included (bench/README.md).
#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "quorate/testing.h"

namespace {

using namespace std::chrono_literals;
using quorate::Coordinator;
using quorate::Group;
using quorate::testing::Cluster;

void add_three(Cluster& cluster, const std::function<void(Coordinator&, Group&)>& start) {
    for (int i = 0; i < 3; ++i) {
        cluster.add({},
                    [start](Coordinator& host) { start(host, host.join_group("feeder", "A")); });
    }
}

void cut_off_during_a_vote(Cluster& cluster) {
    bool asked = false;
    bool approved = false;
    add_three(cluster, [&](Coordinator&, Group& group) {
        group.on_vote_request([&](const quorate::VoteRequest& vote) {
            if (group.am_leader()) return;
            asked = true;
            group.send_vote(vote.poll, true);
        });
        group.on_vote_result([&](const quorate::VoteResult& result) { approved |= result.yes(); });
    });
    Coordinator& leader = cluster.run_until_leader();
    leader.get_group("feeder", "A")->request_vote("open breaker 7");
    if (!cluster.run_until([&] { return asked; })) std::abort();
    cluster.isolate(leader);
    if (!cluster.run_until([&] { return approved; })) std::abort();
}

void idle_minute(Cluster& cluster) {
    add_three(cluster, [](Coordinator&, Group&) {});
    cluster.run_for(1min);
}

void control_loops_under_faults(Cluster& cluster) {
    add_three(cluster, [&](Coordinator& host, Group& group) {
        cluster.every(host, 1ms, [&group] { (void)group.fencing_token(); });
    });
    cluster.run_with_faults(1min, [] { return true; });
}

void measure(const char* name, void (*scenario)(Cluster&)) {
    std::vector<double> times;
    for (std::uint64_t seed = 1; seed <= 21; ++seed) {
        const auto start = std::chrono::steady_clock::now();
        {
            Cluster cluster{{.seed = seed}};
            scenario(cluster);
        }
        times.push_back((std::chrono::steady_clock::now() - start) / 1.0ms);
    }
    std::ranges::sort(times);
    std::printf("%-52s median %6.1f ms, maximum %6.1f ms\n", name, times[times.size() / 2],
                times.back());
}

}  // namespace

int main() {
    measure("the leader is cut off during a vote", cut_off_during_a_vote);
    measure("a minute of three idle members", idle_minute);
    measure("a minute of three 1 kHz loops under random faults", control_loops_under_faults);
}
