// Selects the measurements, runs each in a process of its own, and ranks the results.
#include <algorithm>
#include <cmath>
#include <iomanip>
#include <sstream>

#include "bench/features/features.h"
#include "bench/features/interfaces.h"
#include "bench/features/table.h"
#include "bench/process.h"

namespace quorate::bench {

namespace {

using features::Interface;
using features::Row;

constexpr std::size_t size_factor = 10;

bool has_all_parts(const std::string& name, const std::string& selector) {
    std::istringstream parts(selector);
    for (std::string part; std::getline(parts, part, '/');) {
        if (('/' + name + '/').find('/' + part + '/') == std::string::npos) return false;
    }
    return true;
}

/// Returns the cost of one operation in microseconds. A fresh process keeps the heap of one
/// measurement from affecting the next.
double cost_in_worker(const Profile& profile, const Interface& through, const Row& row,
                      std::size_t size) {
    Process worker({"--worker", "feature", std::string(profile.name), std::string(through.name),
                    std::to_string(&row - features::table().data()), std::to_string(size)});
    const std::string line = worker.next_line(10 * features::wait_limit);
    const std::string rest = line.substr(line.find(' ') + 1);
    if (!line.starts_with("cost ")) throw Failed(rest);
    return std::stod(rest) / 1000;
}

Figure compare_sizes(const std::string& name, const Profile& profile, const Interface& through,
                     const Row& row) {
    const double usual = cost_in_worker(profile, through, row, row.usual);
    const double large = cost_in_worker(profile, through, row, size_factor * row.usual);
    const auto size = static_cast<double>(row.usual);
    return {.name = "features/" + name,
            .baseline = "the same at a tenth of the size",
            .samples = 1,
            .quantities = {{"size", size_factor * size, size},
                           {"cost_us", large, usual},
                           {"work_growth", row.work_growth},
                           {"excess", large / usual / row.work_growth}}};
}

}  // namespace

void measure_features(const Profile& profile, const std::vector<std::string>& only,
                      const Report& report) {
    std::vector<Figure> figures;
    std::string failures;
    for (const Row& row : features::table()) {
        for (const Interface& through : features::interfaces) {
            const std::string name = std::string(through.name) + '/' + std::string(row.feature) +
                                     '/' + std::string(row.varied.name);
            const auto selects = [&](const std::string& each) { return has_all_parts(name, each); };
            if (!only.empty() && std::ranges::none_of(only, selects)) continue;
            if (!through.has(row.feature)) continue;
            try {
                figures.push_back(compare_sizes(name, profile, through, row));
            } catch (const Failed& failed) {
                failures += (failures.empty() ? "" : "; ") + name + ": " + failed.what();
            }
        }
    }
    if (figures.empty() && failures.empty()) {
        throw std::invalid_argument(
            "--only selects no measurement: expected parts of a name INTERFACE/FEATURE/VARIED, "
            "such as vote, python or cpp/send/members");
    }
    std::ranges::stable_sort(figures, std::greater<>(),
                             [](const Figure& each) { return each.quantities.back().value; });
    for (const Figure& each : figures) report(each);
    if (!failures.empty()) throw Failed(failures);
}

Report feature_table(std::ostream& output) {
    return [&output, has_heading = false](const Figure& figure) mutable {
        const auto print = [&](const auto& name, const auto&... columns) {
            output << std::left << std::setw(42) << name << std::right << std::fixed
                   << std::setprecision(2);
            ((output << std::setw(12) << columns), ...);
            output << std::endl;
        };
        if (!std::exchange(has_heading, true)) {
            print("interface/feature/varied", "size", "cost us", "at 10x", "work", "excess");
        }
        const std::vector<Quantity>& values = figure.quantities;
        print(figure.name.substr(figure.name.find('/') + 1), std::lround(*values[0].baseline),
              *values[1].baseline, values[1].value, std::lround(values[2].value), values[3].value);
    };
}

}  // namespace quorate::bench
