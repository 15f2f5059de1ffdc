// quorate member and quorate run: options, signals, and the session.
#include <signal.h>
#include <unistd.h>

#include <charconv>
#include <iostream>
#include <string>
#include <system_error>

#include "apps/common/allowed_descriptors.h"
#include "apps/common/encoding.h"
#include "apps/common/ending_signals.h"
#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/member/member_options.h"
#include "apps/member/member_session.h"
#include "apps/run/guard.h"
#include "apps/run/run_session.h"

namespace quorate::apps {

namespace {

/// Each other member that it talks to takes two of them, and the usual limit is 1024.
constexpr unsigned long wanted_descriptors = 16'384;

/// `make(coordinator, signals)` makes the session.
template <class Make>
int run_session(const std::string& subcommand, const std::string& name, const Make& make) {
    const Descriptor signals(take_over_signals({SIGINT, SIGTERM, SIGHUP, SIGUSR1}));
    if (const auto problem = allow_descriptors(wanted_descriptors)) {
        complain(subcommand, *problem);
        return exit_internal;
    }
    Coordinator coordinator{CoordinatorOptions{.component = name}};
    auto session = make(coordinator, signals.get());
    if (const auto problem = session.join()) {
        complain(subcommand, problem->message);
        return exit_code_of(*problem);
    }
    return session.run();
}

int run_program(RunCommandOptions options) {
    options.program.inheritance = Inheritance::capture();
    signal(SIGCHLD, SIG_DFL);  // an ignored SIGCHLD would discard exit statuses
    if (options.only_cleans_up) {
        clean_up(options.program);
        return exit_ok;
    }
    const std::string& program = options.program.command.front();
    if (!is_runnable(program)) {
        complain("run", "PROGRAM " + quoted(program) + " is no file that can be run");
        return exit_usage;
    }
    return run_session("run", options.member.name, [&](Coordinator& coordinator, int signals) {
        return RunSession(options, coordinator, signals);
    });
}

}  // namespace

int member_command(const Arguments& arguments) {
    const auto parsed = parse_member_options(arguments);
    if (const auto* bad = std::get_if<BadUsage>(&parsed)) {
        complain("member", bad->sentence);
        return exit_usage;
    }
    if (const auto* options = std::get_if<MemberCommandOptions>(&parsed)) {
        return run_session("member", options->name, [&](Coordinator& coordinator, int signals) {
            return MemberSession(*options, coordinator, signals,
                                 [&] { return parse_member_options(arguments); });
        });
    }
    std::cout << help_text(member_manual());
    return exit_ok;
}

int run_command(const Arguments& arguments) try {
    if (arguments.size() == 2 && arguments[0] == guard_option) {
        int line = -1;
        std::from_chars(arguments[1].data(), arguments[1].data() + arguments[1].size(), line);
        return be_guard(GuardLine(Descriptor(line)));
    }
    const auto parsed = parse_run_options(arguments);
    if (const auto* bad = std::get_if<BadUsage>(&parsed)) {
        complain("run", bad->sentence);
        return exit_usage;
    }
    if (const auto* options = std::get_if<RunCommandOptions>(&parsed)) return run_program(*options);
    std::cout << help_text(run_manual());
    return exit_ok;
} catch (const std::system_error& refused) {
    complain("run", refused.what());
    return exit_internal;
}

}  // namespace quorate::apps
