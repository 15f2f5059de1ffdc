// The results that a worker reports for bursts of requests: each request's latency, and each
// burst's rate in requests per second.
#pragma once

#include <string>
#include <vector>

#include "bench/samples.h"

namespace quorate::bench {

struct Rated {
    Samples samples;
    std::vector<double> rates;

    /// Parses and adds one burst's result, in the format "COUNT ELAPSED_NS LATENCY_NS...".
    void take(const std::string& told) {
        const Samples numbers = Samples::parse(told);
        rates.push_back(static_cast<double>(numbers.at(0)) * 1e9 /
                        static_cast<double>(numbers.at(1)));
        for (std::size_t place = 2; place < numbers.size(); ++place) {
            samples.add(numbers.at(place));
        }
    }
    void add(const Rated& other) {
        samples.add(other.samples);
        rates.insert(rates.end(), other.rates.begin(), other.rates.end());
    }
};

/// Stores the latencies and median rates of `ours` and `baseline` in `figure`.
inline void describe(const Rated& ours, const Rated& baseline, Figure& figure) {
    ours.samples.describe(figure);
    figure.baseline_p50_us = baseline.samples.median_us();
    figure.per_second = median(ours.rates);
    figure.baseline_per_second = median(baseline.rates);
}

}  // namespace quorate::bench
