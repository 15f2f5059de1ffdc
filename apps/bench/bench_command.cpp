// The subcommand `quorate bench` executes a separate program, quorate-bench (main.cpp), so that the
// `quorate` executable need not contain the benchmarks.
#include <unistd.h>

#include <boost/program_options.hpp>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <system_error>

#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "bench/names.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

OptionGroups bench_options() {
    OptionGroups options;
    options.add("Options").add_options()("help,h", "print this help and exit")(
        "list", "list the benchmarks and exit")("profile",
                                                po::value<std::string>()->default_value("lan"),
                                                "timing preset: rt, lan, wan or riaps")(
        "json", po::bool_switch(), "print one JSON object per line");
    options.add("Options of the features benchmark")
        .add_options()(
            "only", po::value<std::vector<std::string>>(),
            "measure only the results whose name has these parts, such as vote, python or "
            "cpp/send/members; may be repeated");
    auto add = options.add("Options of the network benchmark").add_options();
    add("fault", po::value<std::vector<std::string>>(),
        "loss-PERCENT, blackout-MS, rt-one-down, lan-failure, slow-links, saturated-links or "
        "slow-follower; or link-ROUND_TRIP-JITTER-KBIT-LOSS, or sweep for twelve such links; may "
        "be repeated (default: nine standard faults and sweep)");
    add("keys", po::value<std::string>()->default_value("both"), "encryption: on, off or both");
    add("tcp-only", po::bool_switch(), "block UDP, to measure without datagrams");
    add("seconds", po::value<int>()->default_value(20), "length of each run, 1 to 3600");
    return options;
}

}  // namespace

Manual bench_manual() {
    Manual manual{
        .usage = {"bench NAME [--profile rt|lan|wan|riaps] [--json]",
                  "bench features [--only PARTS]...", "bench network [OPTION...]", "bench --list"},
        .about =
            "Runs the benchmark NAME on this machine, measures a baseline in the same run,\n"
            "and prints both results and their ratio. The benchmarks are in the program\n"
            "quorate-bench, which must be in the same directory as quorate.\n",
        .options = bench_options(),
        .chapters = {{"Examples",
                      "  # List the benchmarks:\n"
                      "  quorate bench --list\n"
                      "  # Measure the commit latency of a group of three:\n"
                      "  quorate bench ordered-commit\n"}},
        .ends_with = {exit_ok, exit_usage, exit_internal, exit_output}};
    manual.words.assign(std::begin(bench::names), std::end(bench::names));
    return manual;
}

int bench_command(const Arguments& arguments) {
    if (arguments == Arguments{"--help"} || arguments == Arguments{"-h"}) {
        std::cout << help_text(bench_manual());
        return exit_ok;
    }
    std::string program =
        std::filesystem::read_symlink("/proc/self/exe").replace_filename("quorate-bench");
    std::vector<char*> argv{program.data()};
    for (const std::string& argument : arguments)
        argv.push_back(const_cast<char*>(argument.c_str()));
    argv.push_back(nullptr);
    execv(program.c_str(), argv.data());
    const std::string reason = std::generic_category().message(errno);
    complain("bench",
             "cannot run " + std::string(program) + ": " + reason +
                 "; install it beside quorate, or build it: cmake --build --preset release "
                 "--target quorate_bench_cli");
    return exit_internal;
}

}  // namespace quorate::apps
