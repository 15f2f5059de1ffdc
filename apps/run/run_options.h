// Parses the options of `quorate run`: those of `quorate member`, plus the program and its hooks.
#pragma once

#include "apps/member/member_options.h"
#include "apps/run/guard_channel.h"

namespace quorate::apps {

/// The values of ProgramPlan::stop_within and ProgramPlan::kill_within that fit a group's timing.
struct StopTimes {
    Duration stop_within{};
    Duration kill_within{};
};
StopTimes stop_times_by(const Timing& timing, std::optional<Duration> asked_for);

struct RunCommandOptions {
    MemberCommandOptions member;  ///< contains exactly one group
    ProgramPlan program;
    std::string warning;                  ///< printed at startup if an option was adjusted
    std::string fence_problem;            ///< the result of check_fence()
    std::optional<Duration> stop_within;  ///< --stop-within as given, before any shortening
    Duration preempt_after{};
    bool once = false;
    bool only_cleans_up = false;  ///< --clean-up was given; PROGRAM is optional
};
std::variant<RunCommandOptions, HelpWanted, BadUsage> parse_run_options(const Arguments& arguments);

}  // namespace quorate::apps
