#include "apps/member/member_options.h"

#include "apps/common/command_line.h"
#include "apps/common/cpu_list.h"
#include "apps/common/encoding.h"
#include "apps/common/manual.h"
#include "apps/common/option_values.h"
#include "apps/common/security_options.h"
#include "apps/member/member_commands.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

OptionGroups member_options() {
    OptionGroups all;
    const auto text = [](const char* shown) {
        return po::value<std::string>()->default_value(shown);
    };
    const auto none = [] { return po::value<std::string>(); };
    // clang-format off
    all.add("The group").add_options()
        ("group", none(), "the group, as TYPE.INSTANCE (required)")
        ("name", none(), "the component's name, shown to the others (default: host name and process id)")
        ("kind", text("coordinated"), "coordinated: with a leader; membership (or default): membership and messages alone")
        ("size", text("3"), "how many members the group is deployed with, 1 to 1000")
        ("max-voters", text("7"), "seats: the most Raft voters, 1 to 15, odd")
        ("role", text("member"), "member, observer (no part in founding, no seat) or witness (a seat, no data)");
    all.add("Who leads").add_options()
        ("priority", none(), "the member with the greatest leads, 0 to 255 (default: 0; of quorate run: 1)")
        ("component-timeout", text("0"), "ms without a line on standard input before it hands leadership on; 0: never");
    all.add("How members find each other").add_options()
        ("listen", text("tcp://127.0.0.1:0"), "where to accept peers; port 0 picks one")
        ("advertise", none(), "what the others are told to connect to (default: what was bound)")
        ("seed", po::value<std::vector<std::string>>(), "a member to ask first; may be given many times")
        ("beacon", text("127.255.255.255:17670"), "UDP broadcast or multicast address to meet on, or off")
        ("beacon-interface", none(), "network interface of the beacon, by name (default: that of --listen)")
        ("beacon-hops", text("1"), "how many networks a beacon by multicast may cross, 1 to 255");
    add_security_options(all.add("Keys"));
    all.add("Data that survives a restart").add_options()
        ("data-dir", none(), "keep identity, log and state there: started again with it, it is the same member")
        ("replay-from", none(), "with --data-dir: ordered messages from this index on come again first");
    all.add("Timing").add_options()
        ("profile", text("lan"), "timing: rt, lan, wan or riaps; the four options below win over it")
        ("heartbeat-ms", text("50"), "between the leader's signs of life")
        ("election-min-ms", text("150"), "shortest silence before an election")
        ("election-max-ms", text("300"), "longest silence before an election")
        ("peer-timeout-ms", text("1000"), "silence before a member is evicted")
        ("refound-after-ms", text("10000"), "how long to stay in an incarnation without a quorum, or never");
    all.add("Timed actions and real time").add_options()
        ("clock", text("realtime"), "the clock of timed actions: realtime, tai, monotonic on one host, or group: its own timeline")
        ("clock-error-us", none(), "that clock's error bound, instead of asking the kernel")
        ("rt-policy", none(), "scheduling of the group's threads: other, fifo, rr (default: as started)")
        ("rt-priority", none(), "their real-time priority, 1 to 99; fifo unless --rt-policy says rr")
        ("cpus", none(), "processors they run on, as 0,2-3")
        ("lock-memory", po::bool_switch(), "keep the whole process in memory");
    all.add("What it takes and tells").add_options()
        ("help,h", "print this")
        ("config", none(), "a file of any of these options as name = value lines; the command line wins")
        ("vote", text("ask"), "answer every vote request with yes or no, or only when told: ask")
        ("json", po::bool_switch(), "events and replies as one JSON object per line")
        ("hold", po::bool_switch(), "stay when standard input closes")
        ("metrics", text("off"), "HOST:PORT for Prometheus to ask at, /metrics; port 0 picks one; or off")
        ("log", text("off"), "to standard error: off, error, warning, info, debug, trace, or MODULE=LEVEL,...");
    // clang-format on
    return all;
}

void take_data_directory(const Values& values, GroupOptions& options) {
    if (values.has("data-dir") && values.text("data-dir").empty())
        refuse("data-dir", "takes a path");
    if (values.has("data-dir")) options.member.data_dir = values.text("data-dir");
    options.spec.durable = !options.member.data_dir.empty();
    if (!values.has("replay-from")) return;
    if (!options.spec.durable) refuse("replay-from", "is for members with --data-dir");
    options.member.replay_from =
        static_cast<std::uint64_t>(number_in(values, "replay-from", 1, 1'000'000'000'000'000));
}

void take_group_name(const Values& values, GroupOptions& options) {
    if (!values.has("group")) refuse("group", "is required, as TYPE.INSTANCE");
    const std::string group = values.text("group");
    const std::size_t dot = group.find('.');
    options.type = group.substr(0, dot);
    options.instance = dot == std::string::npos ? "" : group.substr(dot + 1);
    if (find_problem_in_name(options.type) || find_problem_in_name(options.instance)) {
        refuse("group",
               "takes TYPE.INSTANCE, each 1 to 64 letters, digits, _ or -, not " + quoted(group));
    }
}

/// What the library takes or refuses by itself, in sentences that name the options, is not checked
/// here.
template <class Checked>
void check_by_library(const Checked& checked) {
    if (const auto problem = find_problem(checked)) throw Unusable{problem->message};
}

void take_timing(const Values& values, Timing& timing) {
    timing = *find_timing(choice_in(values, "profile"));
    const auto take = [&](const std::string& option, Duration& time) {
        if (!values.map[option].defaulted()) time = milliseconds_in(values, option);
    };
    take("heartbeat-ms", timing.heartbeat);
    take("election-min-ms", timing.election_min);
    take("election-max-ms", timing.election_max);
    take("peer-timeout-ms", timing.peer_timeout);
}

void take_spec(const Values& values, GroupSpec& spec) {
    spec.size = static_cast<std::uint32_t>(number_in(values, "size", 1, 1000));
    spec.max_voters = static_cast<std::uint32_t>(number_in(values, "max-voters", 1, 15));
    const bool leaderless = choice_in(values, "kind") != "coordinated";
    spec.kind = leaderless ? Kind::membership : Kind::coordinated;
    take_timing(values, spec.timing);
    spec.refound_after = std::nullopt;
    if (values.text("refound-after-ms") != "never") {
        spec.refound_after = milliseconds_in(values, "refound-after-ms");
    }
    check_by_library(spec);
}

void take_addresses(const Values& values, MemberOptions& member) {
    member.listen = values.text("listen");
    if (values.has("advertise")) member.advertise = values.text("advertise");
    if (values.has("seed")) member.seeds = values.map["seed"].as<std::vector<std::string>>();
    member.beacon = values.text("beacon");
    if (member.beacon.empty()) refuse("beacon", "takes HOST:PORT or off");
    if (member.beacon == "off") member.beacon.clear();
    member.beacon_hops = static_cast<std::uint32_t>(number_in(values, "beacon-hops", 1, 255));
    if (values.has("beacon-interface")) member.beacon_interface = values.text("beacon-interface");
    check_by_library(member);
}

void take_security(const Values& values, Security& security) {
    if (const auto problem = load_security(values.map, security)) throw Unusable{*problem};
}

void take_clock(const Values& values, MemberOptions& member) {
    const std::string clock = choice_in(values, "clock");
    member.clock = clock == "tai"         ? ActionClock::tai
                   : clock == "monotonic" ? ActionClock::monotonic
                   : clock == "group"     ? ActionClock::group
                                          : ActionClock::realtime;
    if (values.has("clock-error-us")) {
        member.clock_error =
            std::chrono::microseconds(number_in(values, "clock-error-us", 0, 3'600'000'000));
    }
}

void take_leadership(const Values& values, MemberOptions& member) {
    if (values.has("priority")) {
        member.priority = static_cast<std::uint8_t>(number_in(values, "priority", 0, 255));
    }
    member.component_timeout =
        std::chrono::milliseconds(number_in(values, "component-timeout", 0, 86'400'000));
}

void take_log(const Values& values, LogOptions& log) {
    const auto levels = parse_log_levels(values.text("log"));
    if (!levels) refuse("log", "is unusable: " + levels.error().message);
    log.levels = *levels;
}

/// The same for all threads of the group.
void take_real_time(const Values& values, MemberOptions& member) {
    ThreadOptions threads;
    if (values.has("rt-priority")) {
        threads.policy = Scheduling::fifo;
        threads.priority = static_cast<int>(number_in(values, "rt-priority", 1, 99));
    }
    if (values.has("rt-policy")) {
        const std::string policy = choice_in(values, "rt-policy");
        threads.policy = policy == "rr"     ? Scheduling::rr
                         : policy == "fifo" ? Scheduling::fifo
                                            : Scheduling::other;
    }
    if (values.has("cpus")) {
        const auto cpus = parse_cpu_list(values.text("cpus"));
        if (!cpus) {
            refuse("cpus",
                   "takes processors by number, as 0,2-3, not " + quoted(values.text("cpus")));
        }
        threads.cpus = *cpus;
    }
    member.real_time = {.group = threads,
                        .io = threads,
                        .action = threads,
                        .lock_memory = values.map["lock-memory"].as<bool>()};
    check_by_library(member);
}

GroupOptions check_group(const Values& values, bool named = true) {
    GroupOptions options;
    const std::string role = choice_in(values, "role");
    options.member.role = role == "observer"  ? Role::observer
                          : role == "witness" ? Role::witness
                                              : Role::member;
    take_clock(values, options.member);
    take_leadership(values, options.member);
    if (named) take_group_name(values, options);
    take_data_directory(values, options);
    take_spec(values, options.spec);
    take_addresses(values, options.member);
    take_security(values, options.member.security);
    take_real_time(values, options.member);
    take_log(values, options.member.log);
    const std::string vote = choice_in(values, "vote");
    if (vote != "ask") options.vote = vote == "yes";
    return options;
}

/// What no group has for itself.
void take_process(const Values& values, MemberCommandOptions& options) {
    if (values.has("name") && values.text("name").empty()) refuse("name", "must not be empty");
    if (values.has("name")) options.name = values.text("name");
    options.metrics = values.text("metrics");
    if (options.metrics == "off") options.metrics.clear();
    options.json = values.map["json"].as<bool>();
    options.hold = values.map["hold"].as<bool>();
}

/// What holds for each group that is wanted: --group chooses one of several.
std::vector<ConfigFile> parts_of(const ConfigFile& file, const Values& line) {
    const std::vector<std::string> groups = file.groups();
    if (groups.empty()) return {file};
    std::vector<ConfigFile> parts;
    for (const std::string& group : groups) {
        if (!line.has("group") || line.text("group") == group)
            parts.push_back(file.part_for(group));
    }
    if (parts.empty()) refuse("group", "is none that the file has a section for");
    return parts;
}

/// Reads the command line and the file that it names, and lets `take` add to the options what they
/// say: once for each group that the file has a section for, else once.
template <class Options, class Take>
std::variant<Options, HelpWanted, BadUsage> parse(const Arguments& arguments,
                                                  const po::options_description& described,
                                                  const Take& take) {
    return parse_options<Options>(arguments, described, [&](po::variables_map& line) {
        Options options;
        if (line.count("config") == 0) {
            take(options, Values{line}, std::nullopt);
            return options;
        }
        const ConfigFile file(line["config"].as<std::string>(), described);
        for (ConfigFile& part : parts_of(file, Values{line})) {
            po::variables_map both = line;
            try {
                part.store(both, described);
                take(options, Values{both}, part);
            } catch (const Unusable& unusable) {
                throw Unusable{part.locate(unusable.sentence)};
            }
        }
        return options;
    });
}

OptionGroups doctor_options() {
    OptionGroups all = member_options();
    all.add("What has to be there")
        .add_options()("expect", po::value<std::string>()->default_value("0"),
                       "how many others must be heard on the beacon within 5 s, 0 to 1000");
    return all;
}

}  // namespace

MemberUsage parse_member_options(const Arguments& arguments) {
    return parse_member_options(arguments, member_options().together(), [](auto&&...) {});
}

MemberUsage parse_member_options(
    const Arguments& arguments, const po::options_description& described,
    const std::function<void(const Values&, GroupOptions&)>& take_more) {
    const auto take = [&](MemberCommandOptions& options, const Values& values,
                          const std::optional<ConfigFile>& config) {
        options.groups.push_back(check_group(values));
        options.groups.back().config = config;
        take_more(values, options.groups.back());
        take_process(values, options);
        for (GroupOptions& group : options.groups) group.only_one = options.groups.size() == 1;
    };
    return parse<MemberCommandOptions>(arguments, described, take);
}

std::variant<DoctorCommandOptions, HelpWanted, BadUsage> parse_doctor_options(
    const Arguments& arguments) {
    return parse<DoctorCommandOptions>(
        arguments, doctor_options().together(),
        [](DoctorCommandOptions& options, const Values& values, const auto& /*config*/) {
            const bool named = values.has("group");
            const GroupOptions group = check_group(values, named);
            const auto expected = static_cast<std::size_t>(number_in(values, "expect", 0, 1000));
            options.groups.push_back(
                {.group = named ? group.name() : "",
                 .options = {.member = group.member, .expect_others = expected}});
            options.json = values.map["json"].as<bool>();
        });
}

Manual doctor_manual() {
    return {.usage = {"doctor [OPTION...]"},
            .about =
                "Looks whether this machine and its network let a member live by these options, "
                "which\nare those of quorate member. Something may not be well: exit status 1.\n",
            .options = doctor_options(),
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_output}};
}

Manual member_manual() {
    return {
        .usage = {"member --group TYPE.INSTANCE [OPTION...]", "member --config FILE [OPTION...]"},
        .about =
            "Joins a group as one member, or each group that the file has a section for, and "
            "stays\nuntil told to leave, until standard input closes (without --hold), or until "
            "SIGINT,\nSIGTERM or SIGHUP. SIGUSR1 has the file read again. In several groups, "
            "a\ncommand says for which it is: @GROUP status.\n",
        .options = member_options(),
        .chapters = {{"Commands, one a line on standard input", command_help()}},
        .ends_with = {exit_ok, exit_usage, exit_cannot_bind, exit_internal, exit_data_dir,
                      exit_refused}};
}

}  // namespace quorate::apps
