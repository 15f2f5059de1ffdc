// quorate member: options, signals, and the session.

#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/member/member_options.h"
#include "apps/member/member_session.h"
#include "apps/member/session_runner.h"

namespace quorate::apps {

int member_command(const Arguments& arguments) {
    const auto parse = [&] { return parse_member_options(arguments); };
    return run_parsed("member", member_manual, parse(), [&](const MemberCommandOptions& options) {
        return run_session("member", options.name, [&](Coordinator& coordinator, int signals) {
            return MemberSession(options, coordinator, signals, parse);
        });
    });
}

}  // namespace quorate::apps
