// registry-million: creates a million nodes of 100 bytes in a group of 3. Measures the rate, the
// memory use and the delay of the members' loops, also while a restarted member receives the
// snapshot.
#include <algorithm>

#include "bench/bare_sleeper.h"
#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/process_cost.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

constexpr std::uint64_t nodes = 1'000'000;
constexpr const char* baseline = "none";

std::int64_t number_told(Process& member, const std::string& command, const char* word) {
    member.say(command);
    return std::stoll(member.expect(word, burst_bound));
}

/// Queries the maximum delay of the member's event loop, and adds it to `samples`.
void add_lateness(Process& member, Samples& samples) {
    samples.add(number_told(member, "late", "late"));
}

void report_samples(const std::string& name, const Samples& samples, const Report& report) {
    Figure figure{.name = name, .baseline = baseline};
    samples.describe(figure);
    report(figure);
}

void report_lateness(const std::string& name, const Samples& samples, BareSleeper& sleeper,
                     const Report& report) {
    Figure figure{.name = name, .baseline = sleeper.what()};
    samples.describe(figure);
    figure.baseline_p50_us = static_cast<double>(sleeper.latest()) / 1e3;
    report(figure);
}

/// Runs one variant of the benchmark. With `fifo`, the members' loops run under SCHED_FIFO, so
/// their delays come from their own work and not from CPU contention. `a_second` is the number of
/// nodes to create per second, or 0 for no limit.
void measure(const std::string& name, const Profile& profile, const Report& report, bool fifo,
             std::uint64_t a_second) {
    Ensemble members(3, profile.timing, fifo ? MemberMode::loop_fifo : MemberMode::usual);
    members.await_settled();
    const std::size_t leader = members.leader();
    BareSleeper sleeper(fifo);
    const std::string filling =
        "fill " + std::to_string(nodes) + " 100 " + std::to_string(a_second);
    const std::int64_t elapsed = number_told(members.leading(), filling, "elapsed");
    members.await_settled();
    Figure filled{.name = name, .baseline = baseline, .samples = 1};
    filled.per_second = static_cast<double>(nodes) * 1e9 / static_cast<double>(elapsed);
    filled.resident_kib = 0;
    Samples late;
    for (std::size_t i = 0; i < members.size(); ++i) {
        filled.resident_kib = std::max(*filled.resident_kib, resident_kib(members.member(i).pid()));
        add_lateness(members.member(i), late);
    }
    report(filled);
    report_lateness(name + "/late", late, sleeper, report);

    const std::size_t newcomer = members.followers().front();
    members.restart(newcomer);
    const std::int64_t begin = monotonic_ns();
    while (number_told(members.member(newcomer), "nodes", "nodes") < 1000) continue;
    Samples given;
    given.add(monotonic_ns() - begin);
    members.await_settled();
    report_samples(name + "/given", given, report);
    Samples late_meanwhile;
    for (std::size_t i = 0; i < members.size(); ++i) {
        add_lateness(members.member(i), late_meanwhile);
    }
    report_lateness(name + "/given-late", late_meanwhile, sleeper, report);
    if (members.leader() != leader) throw Failed("the leader changed during the benchmark");
}

}  // namespace

void measure_registry_million(const Profile& profile, const Report& report) {
    constexpr std::uint64_t quarter = 50'000;  // nodes per second: a quarter of two CPUs' capacity
    measure("registry-million", profile, report, false, 0);
    measure("registry-million/paced", profile, report, false, quarter);
    measure("registry-million/fifo", profile, report, true, 0);
}

}  // namespace quorate::bench
