// quorate page: serves a live page of a group until a signal ends it.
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

namespace quorate::apps {

namespace {

/// Returns only if it can't begin.
Result<> serve_page(const InspectCommandOptions& options) {
    pollfd signals{take_over_signals({SIGINT, SIGTERM, SIGHUP}), POLLIN, 0};
    (void)allow_descriptors(4096);  // some for each member
    // A wrong option ends it. A group that isn't there doesn't: it may come later than its page.
    InspectorOptions trial = options.inspector;
    trial.search_time = std::chrono::milliseconds(1);
    if (const auto opened = Inspector::open(trial);
        !opened && opened.error().code != ErrorCode::no_answer) {
        return opened.error();
    }
    page::Board board;
    const auto server = page::Server::start(options.page_address, board);
    if (!server) return server.error();
    const page::Watch watch(options.inspector, board);
    if (!(std::cout << (*server)->url() << '\n' << std::flush)) return Done{};  // main() says why
    while (poll(&signals, 1, -1) <= 0) {
    }
    // Nothing is to be kept, and the threads may wait long for a member that doesn't answer.
    _exit(exit_ok);
}

}  // namespace

int page_command(const Arguments& arguments) {
    const auto parsed = parse_inspect_options("page", arguments);
    if (const auto* bad = std::get_if<BadUsage>(&parsed)) {
        complain("page", bad->sentence);
        return exit_usage;
    }
    const auto* options = std::get_if<InspectCommandOptions>(&parsed);
    if (options == nullptr) {
        std::cout << help_text(page_manual());
        return exit_ok;
    }
    const Result<> done = serve_page(*options);
    if (done) return exit_ok;
    complain("page", done.error().message);
    return exit_code_of(done.error());
}

}  // namespace quorate::apps
