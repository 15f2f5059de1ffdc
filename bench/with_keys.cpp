// with-keys: measures the overhead of encryption by comparing two groups of 3, one with keys and
// one without.
#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/rated.h"
#include "bench/samples.h"

namespace quorate::bench {

namespace {

constexpr const char* in_clear = "the same without encryption";
constexpr int bursts = 12;

void measure_echo(Ensemble& with_keys, Ensemble& without, const Report& report) {
    const auto run = [](Ensemble& members) {
        members.await_settled();
        members.following().say("echo 500 256");
        return Samples::parse(members.following().expect("samples", burst_bound));
    };
    Samples encrypted;
    Samples plain;
    for (int i = 0; i <= bursts; ++i) {
        const Samples one = run(with_keys);
        const Samples other = run(without);
        if (i == 0) continue;  // The first burst is the warm-up.
        encrypted.add(one);
        plain.add(other);
    }
    Figure figure{.name = "with-keys/echo", .baseline = in_clear};
    encrypted.describe(figure);
    figure.baseline_p50_us = plain.median_us();
    report(figure);
}

void measure_ordered(Ensemble& with_keys, Ensemble& without, int outstanding,
                     const Report& report) {
    const auto run = [&](Ensemble& members) {
        members.await_settled();
        members.leading().say("ordered " + std::to_string(outstanding) + " 500 256");
        return members.leading().expect("ordered", burst_bound);
    };
    Rated encrypted;
    Rated plain;
    for (int i = 0; i <= bursts; ++i) {
        const std::string one = run(with_keys);
        const std::string other = run(without);
        // "none" means that a leader was starved of CPU time and lost leadership.
        if (i == 0 || one == "none" || other == "none") continue;
        encrypted.take(one);
        plain.take(other);
    }
    Figure figure{.name = "with-keys/" + std::to_string(outstanding), .baseline = in_clear};
    describe(encrypted, plain, figure);
    report(figure);
}

}  // namespace

void measure_with_keys(const Profile& profile, const Report& report) {
    Ensemble with_keys(3, profile.timing, MemberMode::with_keys);
    Ensemble without(3, profile.timing);
    measure_echo(with_keys, without, report);
    for (const int outstanding : {1, 64, 1000}) {
        measure_ordered(with_keys, without, outstanding, report);
    }
}

}  // namespace quorate::bench
