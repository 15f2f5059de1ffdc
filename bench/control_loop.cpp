// control-loop: measures the duration of each C++ and C API call in a 1 kHz loop on the leader of a
// group of 3.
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

    const auto report_row = [&](const std::string& row, const char* baseline,
                                std::optional<double> baseline_us) {
        const Samples samples = Samples::parse(loop.expect(row, burst_bound));
        Figure figure{.name = (real_time ? "control-loop/" : "control-loop/no-rt/") + row,
                      .baseline = baseline,
                      .baseline_p50_us = baseline_us};
        samples.describe(figure);
        figure.p999_us = samples.quantile_us(0.999);
        report(figure);
        return figure.p50_us;
    };
    const auto empty_us = report_row("empty", "none: this is the baseline", std::nullopt);
    for (const std::string_view call : std::span(loop_calls).subspan(1)) {
        const auto cpp_us = report_row(std::string(call), "an empty loop body", empty_us);
        report_row("c/" + std::string(call), "the same call in C++", cpp_us);
    }
}

}  // namespace quorate::bench
