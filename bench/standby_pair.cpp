// The last part of `standby`: measures how long no controller is active after one machine of a pair
// stops or loses its power. Both run `quorate run --pair --fence`.
#include <csignal>

#include "bench/fenced_pair.h"
#include "bench/measurements.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

using namespace std::chrono_literals;

constexpr int rounds = 15;
constexpr std::chrono::milliseconds fence_delay = 2s;  // the default of --fence-delay

struct Fault {
    const char* name;
    bool hits_active;
    bool cuts_power;
};
constexpr Fault faults[] = {{"clean stop of the standby", false, false},
                            {"clean stop of the active", true, false},
                            {"power cut of the standby", false, true},
                            {"power cut of the active", true, true}};

Figure measure_fault(const Fault& fault, const Profile& profile, bool warm) {
    const std::string options = "--profile " + std::string(profile.name) +
                                (profile.name == "rt" ? " --rt-priority 50" : "") +
                                " --fence-delay " + std::to_string(fence_delay.count()) +
                                (warm ? " --warm" : "");
    FencedPair pair(program_beside("quorate"));
    Plant& plant = pair.plant();
    for (const std::size_t host : {0, 1}) pair.start(host, options);
    // On a busy machine, a member can stall for long enough to be fenced.
    const auto restart_stopped = [&] {
        for (const std::size_t host : {0, 1}) {
            if (!pair.runs(host)) pair.start(host, options);
        }
    };
    Samples gaps;
    Samples fences;
    std::size_t activations = 0;
    for (int i = 0; i < rounds; ++i) {
        // Spread the faults over the time between two heartbeats.
        const Duration calm = 300ms + profile.timing.heartbeat * i / rounds;
        const std::size_t active = pair.await_redundancy(calm, restart_stopped).host;
        const std::size_t host = fault.hits_active ? active : 1 - active;
        const std::size_t known = plant.turns().size();
        plant.take_longest_gap();
        if (fault.cuts_power) {
            pair.cut_power(host);
        } else {
            plant.member(host).signal(SIGTERM);
        }
        plant.await_end(host);
        if (fault.cuts_power || fault.hits_active) plant.await_turn(known);
        // Wait until a lease from before the fault would have expired.
        const std::int64_t end = monotonic_ns() + profile.timing.election_max.count();
        Plant::await("output from the survivor",
                     [&] { return plant.turns().back().last_ns >= end; });
        gaps.add(plant.take_longest_gap());
        activations += plant.turns().size() - known;
        const std::int64_t began = monotonic_ns();
        pair.fence(host);
        fences.add(monotonic_ns() - began);
        plant.network().heal();
    }
    Figure figure{"standby pair, " + std::string(fault.name) + (warm ? ", warm" : ", cold"),
                  "none: keepalived does not fence"};
    gaps.describe(figure);
    figure.quantities = {{"activations", static_cast<double>(activations)}};
    if (fault.cuts_power) {
        figure.quantities.push_back({"fence_delay_ms", static_cast<double>(fence_delay.count())});
        figure.quantities.push_back({"fence_run_ms", fences.median_us() / 1000});
    }
    return figure;
}

}  // namespace

void measure_standby_pair(const Profile& profile, const Report& report) {
    for (const Fault& fault : faults) {
        for (const bool warm : {true, false}) report(measure_fault(fault, profile, warm));
    }
}

}  // namespace quorate::bench
