// submit and state-transfer: a group of 3 in which every member runs a replica of a state machine.
#include <algorithm>
#include <cstdio>
#include <sstream>
#include <thread>

#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/process_cost.h"
#include "bench/rated.h"
#include "bench/stamped.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

void start_replicas(Ensemble& members) {
    members.await_settled();
    for (std::size_t i = 0; i < members.size(); ++i) {
        members.member(i).say("replicate");
        members.member(i).expect("current", burst_bound);
    }
}

/// A worker's response to the command `counts`.
struct Counts {
    double completed = 0;
    double failed = 0;
    double term = 0;
    double at_ns = 0;

    explicit Counts(Process& worker) {
        worker.say("counts");
        std::istringstream(worker.expect("counts", burst_bound)) >> completed >> failed >> term >>
            at_ns;
    }
    double rate_since(const Counts& earlier) const {
        return (completed - earlier.completed) * 1e9 / (at_ns - earlier.at_ns);
    }
};

/// The results of all rounds with one state size and load.
struct Transfers {
    Samples took;
    std::vector<double> rates_before;
    std::vector<double> rates_during;
    double newcomer_kib = 0;  ///< the new member's peak memory beyond its state, over all rounds
    double leader_kib = 0;    ///< the leader's peak memory growth, over all rounds
    double elections = 0;
    double failed = 0;
};

/// Replaces a follower with a new process, waits until its replica has caught up, and adds the
/// measurements to `results`.
void transfer(Ensemble& members, std::uint64_t bytes, int outstanding, Transfers& results) {
    members.await_settled();
    Process& leader = members.leading();
    leader.say("load " + std::to_string(outstanding));
    const Counts loaded(leader);
    std::this_thread::sleep_for(std::chrono::seconds(2));
    const Counts before(leader);
    const double leader_kib = resident_kib(leader.pid());
    reset_peak_resident(leader.pid());

    members.restart(members.followers().front());
    const std::int64_t begin = monotonic_ns();
    Process& newcomer = members.member(members.followers().front());
    newcomer.say("replicate");
    const Stamped current = read_stamped(newcomer.expect("current", burst_bound));
    if (current.number != bytes) {
        throw Failed("the newcomer's state has " + std::to_string(current.number) +
                     " bytes instead of " + std::to_string(bytes));
    }
    results.took.add(current.at_ns - begin);
    results.newcomer_kib = std::max(
        results.newcomer_kib, peak_resident_kib(newcomer.pid()) - static_cast<double>(bytes >> 10));
    results.leader_kib = std::max(results.leader_kib, peak_resident_kib(leader.pid()) - leader_kib);

    const Counts after(leader);
    leader.say("load 0");
    results.rates_before.push_back(before.rate_since(loaded));
    results.rates_during.push_back(after.rate_since(before));
    results.elections += after.term - loaded.term;
    results.failed += after.failed - loaded.failed;
}

void measure_transfers(const Timing& timing, int outstanding, const Report& report) {
    constexpr std::size_t rounds = 5;
    std::optional<double> us_per_mib;  // baseline: transfer time per MiB of the smallest state
    for (const int mib : {64, 128, 256}) {
        const std::uint64_t bytes = static_cast<std::uint64_t>(mib) << 20;
        Ensemble members(3, timing);
        start_replicas(members);
        members.leading().say("grow " + std::to_string(bytes));
        members.leading().expect("grown", burst_bound);
        Transfers results;
        for (std::size_t i = 0; i < rounds; ++i) transfer(members, bytes, outstanding, results);

        const std::string name =
            "state-transfer/" + std::to_string(outstanding) + '/' + std::to_string(mib) + "-mib";
        if (!us_per_mib) us_per_mib = results.took.median_us() / mib;
        Figure time{.name = name,
                    .baseline = "the time for 64 MiB, scaled to this size",
                    .elections = results.elections,
                    .failed_requests = results.failed,
                    .baseline_p50_us = *us_per_mib * mib};
        results.took.describe(time);
        report(time);
        report({.name = name + "/rate",
                .baseline = "the same leader, before the transfer",
                .samples = rounds,
                .per_second = median(results.rates_during),
                .baseline_per_second = median(results.rates_before)});
        for (const auto& [suffix, kib] : {std::pair("/newcomer-memory", results.newcomer_kib),
                                          std::pair("/leader-memory", results.leader_kib)}) {
            report({.name = name + suffix,
                    .baseline = "the size of the state",
                    .samples = rounds,
                    .resident_kib = kib,
                    .baseline_resident_kib = mib * 1024.0});
        }
    }
}

}  // namespace

void measure_submit(const Profile& profile, const Report& report) {
    constexpr int bursts = 25;
    Ensemble members(3, profile.timing);
    start_replicas(members);
    const auto run = [&](const std::string& command) {
        members.await_settled();
        members.leading().say(command);
        return members.leading().expect("ordered", burst_bound);
    };
    // Warm up, because the log causes page faults until its first compaction.
    run("ordered 1000 1500 256");
    for (const std::string outstanding : {"1", "64"}) {
        Rated submitted;
        Rated ordered;
        for (int i = 0; i <= bursts; ++i) {
            const std::string ours = run("submit " + outstanding + " 200 256");
            const std::string theirs = run("ordered " + outstanding + " 200 256");
            if (ours == "none" || theirs == "none") {
                std::fputs("quorate bench: discarding a burst in which a request failed\n", stderr);
            } else if (i > 0) {  // The first burst is the warm-up.
                submitted.take(ours);
                ordered.take(theirs);
            }
        }
        Figure figure{.name = "submit/" + outstanding,
                      .baseline = "send_ordered in the same group"};
        describe(submitted, ordered, figure);
        report(figure);
    }
}

void measure_state_transfer(const Profile& profile, const Report& report) {
    measure_checkpoints(profile, report);
    measure_thin_links(profile, report);
    for (const int outstanding : {1, 64}) measure_transfers(profile.timing, outstanding, report);
}

}  // namespace quorate::bench
