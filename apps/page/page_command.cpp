// quorate page: serves a live web page of a group until a signal terminates the process.
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <iostream>

#include "apps/common/allowed_descriptors.h"
#include "apps/common/ending_signals.h"
#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/page/server.h"
#include "apps/page/watch.h"
#include "apps/query/query_options.h"
#include "apps/run/state_directory.h"
#include "support/threaded_file.h"

namespace quorate::apps {

namespace {

/// Serves the page, and exits the process on a signal. Returns only if startup fails.
Result<> serve_page(const InspectCommandOptions& options) {
    const auto listed = support::listed_state_directories();
    const std::string state = listed.empty() ? default_state_directory("page", true) : listed[0];
    pollfd signals{take_over_signals({SIGINT, SIGTERM, SIGHUP}), POLLIN, 0};
    (void)allow_descriptors(4096);  // polling takes a few descriptors per member
    // An invalid option is fatal. An unreachable group is not, because it may start later.
    InspectorOptions probe_options = options.inspector;
    probe_options.search_time = std::chrono::milliseconds(1);
    if (const auto opened = Inspector::open(probe_options);
        !opened && opened.error().code != ErrorCode::no_answer) {
        return opened.error();
    }
    page::Board board;
    const auto server = page::start_server(options.page.address, board, options.page.access);
    if (!server) return server.error();
    const page::Watch watch(options.inspector, board, options.page.shows_data, state);
    // If the URL cannot be printed, return success here: main() reports the write error.
    if (!(std::cout << server->url << '\n' << std::flush)) return Done{};
    while (poll(&signals, 1, -1) <= 0) {
    }
    // Skip the destructors: the state is already saved, and the threads may block for a long time
    // on an unresponsive member.
    _exit(exit_ok);
}

}  // namespace

int page_command(const Arguments& arguments) {
    return run_parsed("page", page_manual, parse_inspect_options("page", arguments),
                      [](const auto& options) { return end_with("page", serve_page(options)); });
}

}  // namespace quorate::apps
