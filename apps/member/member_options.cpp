#include "apps/member/member_options.h"

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "apps/common/manual.h"
#include "apps/common/option_values.h"
#include "apps/common/table_options.h"
#include "apps/member/member_commands.h"
#include "apps/run/run_option_list.h"
#include "support/option_table.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

OptionGroups member_options() {
    OptionGroups all;
    const auto text = [](const char* shown) {
        return po::value<std::string>()->default_value(shown);
    };
    const auto none = [] { return po::value<std::string>(); };
    namespace rows = support::option_rows;
    // clang-format off
    po::options_description& group = all.add(std::string(rows::group));
    group.add_options()
        ("group", none(), "group to join, as TYPE.INSTANCE (required)")
        ("name", none(), "name that other members see, 1 to 64 characters (default: HOST:PORT with a fixed port in --listen, otherwise HOST-PID)");
    add_table_section(group, rows::group);
    for (const std::string_view section : {rows::leadership, rows::network, rows::security, rows::durability,
                                           rows::timing, rows::real_time, rows::limits})
        add_table_section(all.add(std::string(section)), section);
    po::options_description& output = all.add(std::string(rows::output));
    output.add_options()
        ("help,h", "print this help and exit")
        ("config", none(), "file with options (except --config and --help) as name = value lines; the command line overrides it; other commands than quorate run ignore that command's options")
        ("vote", text("ask"), "yes or no: cast this vote in every poll; ask: wait for a vote command")
        ("json", po::bool_switch(), "print one JSON object per line")
        ("hold", po::bool_switch(), "keep running when standard input closes")
        ("metrics", text("off"), "serve Prometheus metrics at /metrics on HOST:PORT, or off; port 0 picks a free port");
    // clang-format on
    add_table_section(output, rows::output);
    return all;
}

void take_group_name(const Values& values, GroupOptions& options) {
    if (!values.has("group"))
        refuse("group", "is required: name the group as TYPE.INSTANCE, such as plant.A");
    const std::string group = values.text("group");
    const std::size_t dot = group.find('.');
    options.type = group.substr(0, dot);
    options.instance = dot == std::string::npos ? "" : group.substr(dot + 1);
    if (find_problem_in_name(options.type) || find_problem_in_name(options.instance)) {
        refuse("group", "must be TYPE.INSTANCE, each part 1 to 64 letters, digits, _ or -, not " +
                            quoted(group));
    }
}

GroupOptions check_group(const Values& values, bool named = true) {
    GroupOptions options;
    if (named) take_group_name(values, options);
    take_table_options(values, options.spec, options.member);
    if (options.member.replay_from && !options.spec.durable)
        refuse("replay-from", "requires --data-dir");
    refuse_problem(find_problem(options.spec));
    refuse_problem(find_problem(options.member));
    options.has_default_log = values.map["log"].defaulted();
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
        const po::options_description in_file = with_run_options(described);
        const ConfigFile file(line["config"].as<std::string>(), in_file);
        for (ConfigFile& part : parts_of(file, Values{line})) {
            po::variables_map both = line;
            try {
                part.store(both, in_file);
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
    all.add("Connectivity check")
        .add_options()(
            "expect", po::value<std::string>()->default_value("0"),
            "number of peers that must be discovered within 5 s, 0 to 1000; a peer is a member or "
            "another run of quorate doctor");
    return all;
}

}  // namespace

std::vector<ConfigFile> parts_of(const ConfigFile& file, const Values& line) {
    const std::vector<std::string> groups = file.groups();
    if (groups.empty()) return {file};
    std::vector<ConfigFile> parts;
    for (const std::string& group : groups) {
        if (!line.has("group") || line.text("group") == group)
            parts.push_back(file.part_for(group));
    }
    if (parts.empty())
        refuse("group", quoted(line.text("group")) + " has no section in the configuration file");
    return parts;
}

po::options_description with_run_options(po::options_description described) {
    OptionGroups of_run;
    add_run_options(of_run);
    if (described.find_nothrow("on-active", false) == nullptr) described.add(of_run.together());
    return described;
}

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
                 .options = {.member = group.member, .expect_others = expected},
                 .spec = group.spec});
            options.json = values.map["json"].as<bool>();
            options.has_config = values.has("config");
            OptionGroups of_run;
            add_run_options(of_run);
            const po::options_description described = of_run.together();
            for (const auto& option : described.options())
                options.is_of_standby |= values.is_given(option->long_name());
        });
}

Manual doctor_manual() {
    return {.usage = {"doctor [OPTION...]", "doctor --config zoo.cfg [--json]"},
            .about =
                "Checks whether this machine and its network can run a member with the given\n"
                "options, and suggests fixes for any problems. It accepts the options of quorate\n"
                "member, but does not require --group. With --config, it also checks the file's\n"
                "options for quorate run. Given a zoo.cfg, it only checks that quorate serve\n"
                "accepts the file. Exits with 1 if a check fails.\n",
            .options = doctor_options(),
            .chapters = {{"Examples",
                          "  # Check the default options:\n"
                          "  quorate doctor\n"
                          "  # Check that real-time scheduling and locked memory are permitted:\n"
                          "  quorate doctor --rt-priority 50 --lock-memory\n"}},
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_output}};
}

Manual member_manual() {
    return {
        .usage = {"member --group TYPE.INSTANCE [OPTION...]", "member --config FILE [OPTION...]"},
        .about =
            "Joins a group as one member, reads commands from standard input, and prints\n"
            "events and replies on standard output. It runs until the leave command, the end\n"
            "of standard input (unless --hold is given), SIGINT, SIGTERM, SIGHUP or a fatal\n"
            "error.\n"
            "\n"
            "With --config and no --group, it joins every group that has a section in FILE.\n"
            "SIGUSR1 reloads the file. If there are several groups, prefix each command with\n"
            "its group: @GROUP status.\n",
        .options = member_options(),
        .chapters = {{"Commands on standard input, one per line", command_help()},
                     {"Examples",
                      "  # Run a group of one member, and type help for the commands:\n"
                      "  quorate member --group plant.A --size 1\n"
                      "  # Run this in three terminals to form a group of three:\n"
                      "  quorate member --group plant.B --size 3\n"}},
        .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_cannot_bind, exit_internal,
                      exit_data_dir, exit_refused}};
}

}  // namespace quorate::apps
