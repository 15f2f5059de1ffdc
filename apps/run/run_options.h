// The options of `quorate run`: those of a member, and what it runs.
#pragma once

#include "apps/member/member_options.h"
#include "apps/run/guard_line.h"

namespace quorate::apps {

/// Without --priority. It is above that of `quorate member`, which runs no program.
inline constexpr std::uint8_t priority_of_run = 1;

/// ProgramPlan's, as far as a timing leaves room for them.
struct StopTimes {
    Duration stop_within{};
    Duration kill_within{};
};
StopTimes stop_times_by(const Timing& timing, std::optional<Duration> asked_for);

struct RunCommandOptions {
    MemberCommandOptions member;  ///< with one group
    ProgramPlan program;
    std::string warning;                  ///< what is not as it was asked for
    std::optional<Duration> stop_within;  ///< as it was asked for
    bool only_cleans_up = false;          ///< --clean-up: there may be no program
};
std::variant<RunCommandOptions, HelpWanted, BadUsage> parse_run_options(const Arguments& arguments);

}  // namespace quorate::apps
