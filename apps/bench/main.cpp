// quorate-bench: which measurement, under which timing, and how its figures are written.
#include <algorithm>
#include <boost/program_options.hpp>
#include <cmath>
#include <iomanip>
#include <iostream>
#include <nlohmann/json.hpp>
#include <sstream>

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "apps/common/manual.h"
#include "apps/common/program_main.h"
#include "apps/common/subcommand.h"
#include "bench/bench.h"
#include "bench/features/features.h"
#include "bench/network_faults.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

template <class Named>
std::string names_of(std::span<const Named> all) {
    std::string text;
    for (const Named& each : all) text += (text.empty() ? "" : ", ") + std::string(each.name);
    return text;
}

void print_list() {
    std::size_t longest = 0;
    for (const bench::Measurement& each : bench::measurements()) {
        longest = std::max(longest, each.name.size());
    }
    for (const bench::Measurement& each : bench::measurements()) {
        std::cout << std::left << std::setw(static_cast<int>(longest) + 2) << each.name
                  << each.summary << '\n';
    }
}

double rounded(double value) {
    return std::round(value * 1000) / 1000;
}

void print_json(const bench::Figure& figure) {
    nlohmann::ordered_json line;
    line["name"] = figure.name;
    line["samples"] = figure.samples;
    const auto add = [&](const char* field, std::optional<double> value) {
        if (value) line[field] = rounded(*value);
    };
    add("p50_us", figure.p50_us);
    add("p99_us", figure.p99_us);
    add("p999_us", figure.p999_us);
    add("max_us", figure.max_us);
    add("per_second", figure.per_second);
    add("resident_kib", figure.resident_kib);
    add("step_ns", figure.step_ns);
    add("allocations_per_entry", figure.allocations_per_entry);
    add("payload_allocations_per_entry", figure.payload_allocations_per_entry);
    add("baseline_allocations_per_entry", figure.baseline_allocations_per_entry);
    add("evicted", figure.evicted);
    add("by_state", figure.by_state);
    add("elections", figure.elections);
    add("failed_requests", figure.failed_requests);
    add("baseline_p50_us", figure.baseline_p50_us);
    add("baseline_per_second", figure.baseline_per_second);
    add("baseline_resident_kib", figure.baseline_resident_kib);
    add("ratio", figure.ratio());
    for (const bench::Quantity& each : figure.quantities) {
        add(each.name.c_str(), each.value);
        add(("baseline_" + each.name).c_str(), each.baseline);
    }
    std::cout << line.dump() << std::endl;
}

void print_row(const bench::Figure& figure) {
    std::ostringstream row;
    row << std::fixed << figure.name << " (" << figure.samples << " samples)\n";
    const auto add = [&](const char* label, std::optional<double> value, int digits) {
        if (value) {
            row << "  " << label << ' ' << std::setw(11) << std::setprecision(digits) << *value;
        }
    };
    const int time_digits = figure.p999_us ? 3 : 1;  // single calls take nanoseconds
    add("p50 us", figure.p50_us, time_digits);
    add("p99 us", figure.p99_us, time_digits);
    add("p99.9 us", figure.p999_us, time_digits);
    add("max us", figure.max_us, time_digits);
    add("per second", figure.per_second, 0);
    add("KiB", figure.resident_kib, 0);
    add("evicted", figure.evicted, 0);
    add("by snapshot", figure.by_state, 0);
    add("elections", figure.elections, 0);
    add("failed requests", figure.failed_requests, 0);
    add("ns per step", figure.step_ns, 1);
    add("allocations per entry", figure.allocations_per_entry, 3);
    add("payload allocations per entry", figure.payload_allocations_per_entry, 3);
    row << '\n';
    add("p50 us", figure.baseline_p50_us, time_digits);
    add("per second", figure.baseline_per_second, 0);
    add("KiB", figure.baseline_resident_kib, 0);
    add("allocations per entry", figure.baseline_allocations_per_entry, 3);
    row << "   baseline: " << figure.baseline << '\n';
    add("ratio ", figure.ratio(), 2);
    for (const bench::Quantity& each : figure.quantities) {
        row << "\n  " << std::left << std::setw(20) << each.name << std::right << std::defaultfloat
            << std::setprecision(9) << std::setw(11) << rounded(each.value);
        if (each.baseline) add("baseline", rounded(*each.baseline), 9);
    }
    std::cout << row.str() << std::endl;
}

/// Returns the options of the network benchmark, or nothing if none of them is given. Throws
/// std::invalid_argument for an invalid value.
std::optional<bench::NetworkOptions> read_network_options(const po::variables_map& map) {
    const auto is_given = [&](const char* name) {
        return !map[name].empty() && !map[name].defaulted();
    };
    if (!is_given("fault") && !is_given("keys") && !is_given("tcp-only") && !is_given("seconds")) {
        return std::nullopt;
    }
    const std::string keys = map["keys"].as<std::string>();
    if (keys != "on" && keys != "off" && keys != "both") {
        throw std::invalid_argument("--keys must be on, off or both, not " + quoted(keys));
    }
    const int seconds = map["seconds"].as<int>();
    if (seconds < 1 || seconds > 3600) {
        throw std::invalid_argument("--seconds must be 1 to 3600, not " + std::to_string(seconds));
    }
    bench::NetworkOptions options{.tcp_only = map["tcp-only"].as<bool>(),
                                  .length = std::chrono::seconds(seconds)};
    if (is_given("fault")) options.faults = map["fault"].as<std::vector<std::string>>();
    if (keys != "both") options.keys = {keys == "on"};
    return options;
}

int measure(const po::variables_map& map) {
    const std::string name = map.count("name") > 0 ? map["name"].as<std::string>() : "";
    const bench::Measurement* measurement = bench::find_measurement(name);
    if (measurement == nullptr) {
        complain("bench", "NAME must be one of " + names_of(bench::measurements()) + ", not " +
                              quoted(name));
        return exit_usage;
    }
    const std::string timing = map["profile"].as<std::string>();
    const bench::Profile* profile = bench::find_profile(timing);
    if (profile == nullptr) {
        complain("bench", "--profile must be one of " + names_of(bench::profiles()) + ", not " +
                              quoted(timing));
        return exit_usage;
    }
    const bench::Report report = map["json"].as<bool>() ? print_json : print_row;
    try {
        const auto network = read_network_options(map);
        if (map.count("only") > 0 && name != "features") {
            throw std::invalid_argument("only NAME features takes --only");
        }
        if (!network && name == "features") {
            std::vector<std::string> only;
            if (map.count("only") > 0) only = map["only"].as<std::vector<std::string>>();
            bench::measure_features(
                *profile, only, map["json"].as<bool>() ? report : bench::feature_table(std::cout));
        } else if (!network) {
            measurement->run(*profile, report);
        } else if (name == "network") {
            bench::measure_network(*profile, *network, report);
        } else {
            complain("bench", "only NAME network takes --fault, --keys, --tcp-only and --seconds");
            return exit_usage;
        }
    } catch (const std::invalid_argument& invalid) {
        complain("bench", invalid.what());
        return exit_usage;
    } catch (const std::runtime_error& failed) {
        complain("bench", "cannot run benchmark " + name + ": " + failed.what());
        return exit_internal;
    }
    return exit_ok;
}

int run_bench(const Arguments& arguments) {
    // Not for people: what the measurements start of this executable.
    if (!arguments.empty() && arguments.front() == "--worker") {
        return bench::run_worker({arguments.begin() + 1, arguments.end()});
    }
    po::options_description all = bench_manual().options.together();
    all.add_options()("name", po::value<std::string>(), "");
    po::positional_options_description place;
    place.add("name", 1);
    po::variables_map map;
    try {
        map = read_command_line(arguments, all, place);
    } catch (const po::error& error) {
        complain("bench", error.what());
        return exit_usage;
    }
    if (map.count("help") > 0) {
        std::cout << help_text(bench_manual());
        return exit_ok;
    }
    if (map.count("list") > 0) {
        print_list();
        return exit_ok;
    }
    return measure(map);
}

}  // namespace

}  // namespace quorate::apps

int main(int argc, char** argv) {
    return quorate::apps::program_main(argc, argv, quorate::apps::run_bench);
}
