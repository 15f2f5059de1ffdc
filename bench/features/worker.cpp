// Measures the cost of one operation at one size.
#include <algorithm>
#include <iostream>

#include "bench/features/features.h"
#include "bench/features/interfaces.h"
#include "bench/features/table.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

/// Returns the median cost of an operation over five bursts, in nanoseconds. The bursts that
/// determine their length are the warm-up.
double median_cost(const features::Stage& stage, const features::Burst& burst, bool is_delay) {
    constexpr std::int64_t burst_cpu_ns = 10'000'000;
    constexpr std::int64_t burst_wall_ns = 100'000'000;
    constexpr std::int64_t sampling_ns = 3'000'000'000;
    std::int64_t cpu = 0;
    std::int64_t wall = 0;
    const auto run = [&](std::size_t count) {
        wall = monotonic_ns();
        cpu = stage.cpu_ns();
        burst(count);
        cpu = stage.cpu_ns() - cpu;
        wall = monotonic_ns() - wall;
    };
    run(1);  // The first operation may include work that is done only once.
    std::size_t count = 1;
    for (run(count); cpu < burst_cpu_ns && wall < burst_wall_ns; run(count)) count *= 2;
    std::vector<double> costs;
    const std::int64_t until = monotonic_ns() + sampling_ns;
    while (costs.size() < 5 && monotonic_ns() < until) {
        run(count);
        costs.push_back(static_cast<double>(is_delay ? wall : cpu) / static_cast<double>(count));
    }
    return median(costs);
}

}  // namespace

void run_feature_worker(const std::vector<std::string>& arguments) {
    const Profile* profile = find_profile(arguments.at(0));
    const auto* through =
        std::ranges::find(features::interfaces, arguments.at(1), &features::Interface::name);
    const std::size_t index = std::stoul(arguments.at(2));
    if (profile == nullptr || through == std::end(features::interfaces) ||
        index >= features::table().size()) {
        throw Failed("expected the arguments PROFILE INTERFACE ROW SIZE");
    }
    const features::Row& row = features::table()[index];
    features::Sizes sizes;
    sizes.*row.varied.field = std::stoul(arguments.at(3));
    features::Stage stage(*profile, sizes);
    std::string result;
    try {
        stage.found();
        if (row.prepare != nullptr) row.prepare(stage);
        const features::Burst burst = through->start(stage, row.feature);
        result = "cost " + std::to_string(median_cost(stage, burst, row.is_delay));
    } catch (const Failed& failed) {
        result = std::string("failed ") + failed.what();
    }
    // The parent kills this process once it has the result, so that the members need not leave.
    stage.end_child();
    std::cout << result << std::endl;
}

}  // namespace quorate::bench
