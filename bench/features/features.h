// The benchmark `features`: times each feature through each interface at two sizes, and ranks the
// results by how much more the cost grows than the work (bench/README.md).
//
// To add a feature, give it a row in table.cpp, and an operation of the same name in each interface
// that has it: through_*.cpp and python/quorate/_bench_features.py.
#pragma once

#include <iosfwd>
#include <string>
#include <vector>

#include "bench/bench.h"

namespace quorate::bench {

/// Reports one figure per INTERFACE/FEATURE/VARIED, worst first. Its quantities are `size`,
/// `cost_us`, `work_growth` and `excess`, and the baseline of the first two is the usual size.
///
/// Unless `only` is empty, a figure's name must contain all parts of one of its elements, such as
/// "vote" or "python/nodes". Throws std::invalid_argument if no name does. Throws Failed if a
/// measurement failed, but first reports the others.
void measure_features(const Profile& profile, const std::vector<std::string>& only,
                      const Report& report);

/// Returns a Report that prints the figures of measure_features() as a table.
Report feature_table(std::ostream& output);

/// The process that takes one measurement. Its arguments are PROFILE INTERFACE ROW SIZE, and it
/// prints "cost NANOSECONDS" or "failed REASON".
void run_feature_worker(const std::vector<std::string>& arguments);

}  // namespace quorate::bench
