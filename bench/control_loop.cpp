// control-loop: the time of each call that a 1 kHz loop makes at the leader of 3 members.
#include "bench/member/control_loop.h"

#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/samples.h"

namespace quorate::bench {

void measure_control_loop(const Profile& profile, const Report& report) {
    constexpr int cycles = 20'000;
    Ensemble members(3, profile.timing);
    members.await_settled();
    Process& loop = members.leading();
    loop.say("cycles " + std::to_string(cycles));
    const bool real_time = loop.expect("scheduling", burst_bound) == "fifo";

    std::optional<double> empty_us;
    for (const std::string_view call : loop_calls) {
        const Samples samples = Samples::parse(loop.expect(call, burst_bound));
        Figure figure{
            .name = (real_time ? "control-loop/" : "control-loop/no-rt/") + std::string(call),
            .baseline = empty_us ? "an empty loop body" : "none: this is the baseline",
            .baseline_p50_us = empty_us};
        samples.describe(figure);
        figure.p999_us = samples.quantile_us(0.999);
        report(figure);
        if (call == "empty") empty_us = figure.p50_us;
    }
}

}  // namespace quorate::bench
