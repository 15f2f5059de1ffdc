// quorate member: options, signals, and the session.

#include <iostream>

#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/member/member_options.h"
#include "apps/member/member_session.h"
#include "apps/member/session_runner.h"

namespace quorate::apps {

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

}  // namespace quorate::apps
