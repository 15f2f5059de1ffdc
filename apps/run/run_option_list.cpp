#include "apps/run/run_option_list.h"

namespace quorate::apps {

void add_run_options(OptionGroups& all) {
    namespace po = boost::program_options;
    const auto none = [] { return po::value<std::string>(); };
    const auto text = [](const char* shown) {
        return po::value<std::string>()->default_value(shown);
    };
    // clang-format off
    all.add("The program").add_options()
        ("warm", po::bool_switch(), "keep PROGRAM running on every member; it reads the lines \"active EPOCH TERM\" and \"standby\" from descriptor $QUORATE_FD, and is ready once it has read the first line")
        ("alive-within", none(), "kill PROGRAM unless it sends WATCHDOG=1 with sd_notify(3) at least this often, in ms, 1 ms to 1 year (default: no watchdog)")
        ("start-within", none(), "time allowed for PROGRAM's first WATCHDOG=1 or READY=1, in ms, 1 ms to 1 year (default: --alive-within)")
        ("stop-within", none(), "send SIGTERM (with --warm, the line \"standby\") to PROGRAM this many ms before an unrenewed lease expires; at least 1 and less than --election-min-ms; a value too long for the group's timing is shortened with a warning (default: 33 with --profile lan)")
        ("shutdown-within", none(), "time for PROGRAM to exit in a planned stop, while the lease is renewed, in ms, 1 ms to 1 year (default: 5000, or --stop-within if that is longer)")
        ("kill-mode", text("group"), "group: send SIGTERM to PROGRAM's process group; main: only to its main process; SIGKILL always reaches all processes")
        ("once", po::bool_switch(), "exit with PROGRAM's status after it has run and exited on this member");
    all.add("Taking over").add_options()
        ("health-check", none(), "shell command to run periodically; while it fails, this member does not take over, and stops an active PROGRAM")
        ("health-interval", none(), "interval of --health-check, in ms, 1 ms to 1 year; a check fails if it takes longer than both this and 2 s (default: 1000)")
        ("preempt-after", text("0"), "displace a member of lower --priority only after this one has been ready and connected for this many ms, 0 to 86400000");
    all.add("Two machines").add_options()
        ("fence", none(), "with --pair: shell command to run when the other member falls silent; it must exit with status 0 only once that machine is off, and this member then continues alone; it is repeated if it fails, and killed after --fence-delay at the latest")
        ("fence-delay", none(), "length of each member's turn to run --fence, of which the active member has the first, in ms, 1 ms to 1 year; must be at least twice the command's run time, so that a cut cable leaves one machine running (default: 2000)");
    all.add("Hooks").add_options()
        ("on-active", none(), "shell command to run before PROGRAM becomes active; the member gives up the lease if it fails or times out")
        ("on-standby", none(), "shell command to run at startup, and whenever PROGRAM stops being active")
        ("on-redundancy-lost", none(), "shell command to run when, for 2 s, no program has been active, no standby has been ready or no member may fail")
        ("on-redundancy-restored", none(), "shell command to run when the redundancy has been back for 2 s")
        ("hook-timeout", text("10000"), "kill a hook after this many ms, 1 ms to 1 year; if given, it also limits --fence")
        ("clean-up", po::bool_switch(), "run only the --on-standby command and exit, without joining the group; PROGRAM is not needed");
    // clang-format on
}

}  // namespace quorate::apps
