#include "apps/run/run_options.h"

#include <algorithm>

#include "apps/common/manual.h"

namespace quorate::apps {

namespace {

OptionGroups run_options() {
    namespace po = boost::program_options;
    OptionGroups all = member_manual().options;
    const auto none = [] { return po::value<std::string>(); };
    // clang-format off
    all.add("The program").add_options()
        ("warm", po::bool_switch(), "it runs at every member, and reads \"active EPOCH TERM\" and \"standby\" from $QUORATE_FD")
        ("alive-within", none(), "ms: it says WATCHDOG=1 that often, by sd_notify(3), or is killed")
        ("start-within", none(), "ms until it first says so (default: --alive-within)")
        ("stop-within", none(), "ms before the lease's end that it gets SIGTERM (default: 33 with the profile lan)")
        ("on-active", none(), "a shell command before it becomes active")
        ("on-standby", none(), "a shell command at start, and after it has ended or stands by")
        ("clean-up", po::bool_switch(), "only run --on-standby and exit, without joining; PROGRAM is not needed");
    // clang-format on
    return all;
}

/// Returns the shell command given to `option`, or std::nullopt if there is none, and replaces it
/// by ":" in `arguments`. A shell command may contain %word%, which must not reach Boost (see
/// command_line.h).
std::optional<std::string> take_command(Arguments& arguments, const std::string& option) {
    for (std::size_t i = 0; i < arguments.size(); ++i) {
        if (arguments[i] == option && i + 1 < arguments.size() &&
            !arguments[i + 1].starts_with("--")) {
            return std::exchange(arguments[i + 1], ":");
        }
        if (arguments[i].starts_with(option + '=')) {
            return std::exchange(arguments[i], option + "=:").substr(option.size() + 1);
        }
    }
    return std::nullopt;
}

void take_stop_times(const Values& values, const Timing& timing, RunCommandOptions& options) {
    if (values.has("stop-within")) options.stop_within = milliseconds_in(values, "stop-within");
    const StopTimes times = stop_times_by(timing, options.stop_within);
    ProgramPlan& plan = options.program;
    plan.stop_within = times.stop_within;
    plan.kill_within = times.kill_within;
    plan.exit_within = options.stop_within.value_or(std::chrono::seconds(1));
    if (options.stop_within) {
        const std::string advice = "this timing leaves " +
                                   std::to_string(plan.stop_within.count() / 1'000'000) +
                                   " ms; a greater --election-min-ms leaves more";
        if (plan.exit_within >= timing.election_min)
            refuse("stop-within", "is longer than a lease: " + advice);
        if (plan.stop_within < plan.exit_within)
            options.warning = "--stop-within is shortened: " + advice;
    }
}

void take_program(const Values& values, ProgramPlan& plan) {
    plan.warm = values.map["warm"].as<bool>();
    if (values.has("on-active")) plan.on_active = values.text("on-active");
    if (values.has("on-standby")) plan.on_standby = values.text("on-standby");
    if (values.has("alive-within"))
        plan.start_within = plan.alive_within = milliseconds_in(values, "alive-within");
    if (!values.has("start-within")) return;
    if (!values.has("alive-within")) refuse("start-within", "is for programs with --alive-within");
    plan.start_within = milliseconds_in(values, "start-within");
}

void fit_member(const Values& values, GroupOptions& group) {
    if (group.spec.kind != Kind::coordinated)
        refuse("kind", "must be coordinated: no other group has a lease");
    MemberOptions& member = group.member;
    if (member.role != Role::member) {
        refuse("role",
               "must be member: no other ever has the lease; start this one by quorate member");
    }
    member.keeps_lease = true;
    if (!values.has("priority")) member.priority = priority_of_run;
    // The member's component is the RunSession. If the session hangs, the guard stops the program,
    // so another member must take over leadership.
    if (member.component_timeout == Duration::zero())
        member.component_timeout = group.spec.timing.election_max;
}

}  // namespace

StopTimes stop_times_by(const Timing& timing, std::optional<Duration> asked_for) {
    // `spare` is the time left on a lease when a heartbeat renews it. The program gets part of that
    // time to stop; the rest is a margin for late renewals.
    const Duration spare = timing.election_min - timing.heartbeat;
    const Duration stop_within = asked_for ? std::min(*asked_for, spare * 6 / 10) : spare / 3;
    return {stop_within, std::min(spare / 10, stop_within / 3)};
}

std::variant<RunCommandOptions, HelpWanted, BadUsage> parse_run_options(
    const Arguments& arguments) {
    const auto dashes = std::find(arguments.begin(), arguments.end(), "--");
    const bool asks_for_help = std::any_of(arguments.begin(), dashes, [](const std::string& word) {
        return word == "--help" || word == "-h";
    });
    if (asks_for_help) return HelpWanted{};
    RunCommandOptions options;
    options.only_cleans_up = std::find(arguments.begin(), dashes, "--clean-up") != dashes;
    if (arguments.end() - dashes < 2 && !options.only_cleans_up) {
        return BadUsage{
            "PROGRAM is missing: quorate run --group TYPE.INSTANCE [OPTION...] -- PROGRAM "
            "[ARGUMENT...]"};
    }
    if (dashes != arguments.end()) options.program.command.assign(dashes + 1, arguments.end());
    Arguments own(arguments.begin(), dashes);
    const auto on_active = take_command(own, "--on-active");
    const auto on_standby = take_command(own, "--on-standby");
    MemberUsage usage = parse_member_options(
        own, run_options().together(), [&](const Values& values, GroupOptions& group) {
            if (values.map["clean-up"].as<bool>() && !options.only_cleans_up)
                refuse("clean-up",
                       "is for the command line only: in a file it would prevent every start");
            fit_member(values, group);
            take_program(values, options.program);
            take_stop_times(values, group.spec.timing, options);
        });
    if (const auto* bad = std::get_if<BadUsage>(&usage)) return *bad;
    if (std::holds_alternative<HelpWanted>(usage)) return HelpWanted{};
    options.member = std::get<MemberCommandOptions>(std::move(usage));
    if (options.member.groups.size() > 1)
        return BadUsage{"--group has to choose one of the file's groups"};
    options.program.group = options.member.groups.front().name();
    if (on_active) options.program.on_active = *on_active;
    if (on_standby) options.program.on_standby = *on_standby;
    return options;
}

Manual run_manual() {
    return {.usage = {"run --group TYPE.INSTANCE [OPTION...] -- PROGRAM [ARGUMENT...]",
                      "run --config FILE [OPTION...] -- PROGRAM [ARGUMENT...]",
                      "run --config FILE --clean-up"},
            .about =
                "Joins a group, and runs PROGRAM while this member holds the lease. PROGRAM is\n"
                "gone before another member can hold it; a warm one stays if it has read\n"
                "\"standby\", so it has to read in the thread that acts. When PROGRAM ends, the\n"
                "lease is handed on at once. SIGINT, SIGTERM and SIGHUP stop both. Standard\n"
                "input is PROGRAM's: --component-timeout watches quorate run itself, and 0\n"
                "stands for --election-max-ms.\n",
            .options = run_options(),
            .chapters =
                {{"The environment of PROGRAM",
                  "  QUORATE_GROUP, QUORATE_MEMBER  the group, and this member's id\n"
                  "  QUORATE_ENDPOINT               for quorate registry --connect\n"
                  "  QUORATE_EPOCH, QUORATE_TERM    the fencing token; without --warm\n"
                  "  QUORATE_FD                     the descriptor to read from; with --warm\n"}},
            .ends_with = member_manual().ends_with};
}

}  // namespace quorate::apps
