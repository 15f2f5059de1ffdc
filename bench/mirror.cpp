// mirror: the leader of 3 members publishes 4 KiB at 1 kHz. Measures memory growth, the duration of
// the calls, and how far the successor of a killed leader is behind.
#include <unistd.h>

#include <algorithm>
#include <thread>

#include <sys/mman.h>

#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/member/mirror_worker.h"
#include "bench/process_cost.h"
#include "bench/samples.h"

namespace quorate::bench {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::this_thread::sleep_for;

/// A file in memory that worker processes inherit, and that outlives a killed worker.
struct SharedFile {
    SharedFile() {
        if (descriptor < 0) throw Failed("cannot create a shared file with memfd_create");
    }
    ~SharedFile() { close(descriptor); }
    SharedFile(const SharedFile&) = delete;
    SharedFile& operator=(const SharedFile&) = delete;

    const int descriptor = memfd_create("quorate-bench", 0);
};

struct Results {
    double growth_kib_per_second = 0;
    Samples publish;
    Samples read;
    /// For each leader kill, the number of blocks that the new leader missed, times the cycle time.
    Samples lag;
};

/// Returns the largest growth of any member's resident memory, in KiB per second.
double measure_growth(Ensemble& members) {
    constexpr seconds period(10);
    std::vector<double> before;
    for (std::size_t i = 0; i < members.size(); ++i) {
        before.push_back(resident_kib(members.member(i).pid()));
    }
    sleep_for(period);
    double growth = 0;
    for (std::size_t i = 0; i < members.size(); ++i) {
        growth = std::max(growth, resident_kib(members.member(i).pid()) - before[i]);
    }
    return growth / static_cast<double>(period.count());
}

Results run(const Timing& timing, bool ordered) {
    constexpr int kills = 100;
    const SharedFile record;
    const std::string start =
        "mirror " + std::to_string(record.descriptor) + (ordered ? " 1" : " 0");
    Ensemble members(3, timing);
    for (std::size_t i = 0; i < members.size(); ++i) members.member(i).say(start);
    members.await_settled();
    sleep_for(seconds(2));  // warm-up

    Results results;
    results.growth_kib_per_second = measure_growth(members);
    members.await_settled();
    members.leading().say("time-calls 5000");
    members.following().say("time-calls 5000");
    results.publish = Samples::parse(members.leading().expect("samples", burst_bound));
    results.read = Samples::parse(members.following().expect("samples", burst_bound));

    for (int kill = 0; kill < kills; ++kill) {
        // Vary the delay, so that the kills occur at different phases of the 1 ms cycle.
        sleep_for(milliseconds(200) + mirror_cycle * kill / kills);
        for (std::size_t i = 0; i < members.size(); ++i) members.member(i).forget();
        members.restart(members.leader());
        members.leading().say(start);
        members.await_settled();
        const std::int64_t behind = std::stoll(members.leading().expect("behind", burst_bound));
        results.lag.add(behind * mirror_cycle.count());
    }
    return results;
}

}  // namespace

void measure_mirror(const Profile& profile, const Report& report) {
    const Results ours = run(profile.timing, false);
    const Results ordered = run(profile.timing, true);
    const char* const baseline = "the same blocks sent with send_ordered";
    report({.name = "mirror/growth-per-second",
            .baseline = baseline,
            .samples = 1,
            .resident_kib = ours.growth_kib_per_second,
            .baseline_resident_kib = ordered.growth_kib_per_second});

    const auto report_calls = [&](Figure figure, const Samples& calls, const Samples& others) {
        calls.describe(figure);
        figure.p999_us = calls.quantile_us(0.999);
        figure.baseline_p50_us = others.median_us();
        report(figure);
    };
    report_calls({.name = "mirror/publish", .baseline = baseline}, ours.publish, ordered.publish);
    report_calls({.name = "mirror/read", .baseline = "copying the last ordered message"}, ours.read,
                 ordered.read);

    Figure lag{.name = "mirror/takeover-lag", .baseline = "the next result"};
    ours.lag.describe(lag);
    report(lag);
    lag = {.name = "mirror/takeover-lag/ordered", .baseline = "none: this is the baseline"};
    ordered.lag.describe(lag);
    report(lag);
}

}  // namespace quorate::bench
