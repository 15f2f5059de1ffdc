// quorate demo: parses the options, runs the scenario and chooses the exit status.
#include <signal.h>

#include <system_error>

#include "apps/common/command_line.h"
#include "apps/common/ending_signals.h"
#include "apps/common/manual.h"
#include "apps/common/option_values.h"
#include "apps/common/subcommand.h"
#include "apps/demo/demo.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

struct DemoOptions {
    std::size_t members = 0;
    bool raw = false;
    bool page = false;
    std::string address;
    Duration pause{};
};

OptionGroups demo_options() {
    OptionGroups all;
    all.add("Options").add_options()("help,h", "print this help and exit")(
        "members", po::value<std::string>()->default_value("5"),
        "number of members to start, 3 to 25")(
        "json", po::bool_switch(),
        "print the members' events, one JSON object per line, instead of the narration");
    // clang-format off
    all.add("In a browser").add_options()
        ("page", po::bool_switch(), "also show the group and the narration on a live web page")
        ("listen", po::value<std::string>()->default_value(page::default_address), "with --page: serve the page at this HOST:PORT; port 0 picks a free port")
        ("pause-ms", po::value<std::string>()->default_value("5000"), "with --page: pause after each step, in ms, 0 to 600000");
    // clang-format on
    return all;
}

DemoOptions take_demo_options(const po::variables_map& map) {
    const bool page = map["page"].as<bool>();
    for (const std::string option : {"listen", "pause-ms"}) {
        if (!page && !map[option].defaulted()) throw Unusable{"--" + option + " requires --page"};
    }
    const auto members = static_cast<std::size_t>(number_in({map}, "members", 3, 25));
    return {members, map["json"].as<bool>(), page, map["listen"].as<std::string>(),
            std::chrono::milliseconds(number_in({map}, "pause-ms", 0, 600'000))};
}

int play(const DemoOptions& options) {
    const int signals = take_over_signals({SIGINT, SIGTERM, SIGHUP});
    // Disable automatic reaping, which take_over_signals() enables in PID 1, because the demo needs
    // its members' exit statuses.
    signal(SIGCHLD, SIG_DFL);
    DemoPage page;
    if (options.page) {
        auto server = page::start_server(options.address, page.board);
        if (!server) return end_with("demo", server.error());
        page.server = std::move(*server);
        page.pause = options.pause;
    }
    DemoHarness demo(options.members, signals, options.raw, options.page ? &page : nullptr);
    std::string problem;
    try {
        run_scenario(demo);
    } catch (const StepFailed& step_failed) {
        problem = step_failed.message;
    }
    if (const int failure = demo.finish(); failure != 0) {
        complain("demo",
                 "cannot write to standard output: " + std::generic_category().message(failure));
        return exit_output;
    }
    if (problem.empty()) return exit_ok;
    complain("demo", problem);
    return exit_not_seen;
}

}  // namespace

Manual demo_manual() {
    return {.usage = {"demo [OPTION...]"},
            .about =
                "Starts a group of members as processes on this machine and narrates what they\n"
                "do. The members elect a leader, exchange messages, vote and run a timed action.\n"
                "The demo then kills the leader to show the failover, and restarts it. The exit\n"
                "status is 0 only if every step had the expected result.\n",
            .options = demo_options(),
            .chapters = {{"Examples",
                          "  quorate demo\n"
                          "  quorate demo --members 3 --json\n"
                          "  quorate demo --page    # then open http://127.0.0.1:8800/\n"}},
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_cannot_bind, exit_output}};
}

int demo_command(const Arguments& arguments) {
    const auto parsed =
        parse_options<DemoOptions>(arguments, demo_options().together(), take_demo_options);
    return run_parsed("demo", demo_manual, parsed, play);
}

}  // namespace quorate::apps
