#include "apps/query/query_options.h"

#include <algorithm>
#include <boost/program_options.hpp>
#include <utility>

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "apps/common/manual.h"
#include "apps/common/option_values.h"
#include "apps/common/table_options.h"
#include "apps/query/member_config.h"
#include "apps/registry/registry_tool.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

constexpr std::uint64_t longest_timeout_ms = 600'000;

OptionGroups inspect_options(const std::string& name) {
    OptionGroups all;
    po::options_description& options = all.add("Options");
    const auto text = [](const char* shown) {
        return po::value<std::string>()->default_value(shown);
    };
    const bool of_all = name == "groups";
    // A member answers continue-alone within about 5 s, whatever the group's timing.
    const bool of_survivor = name == "continue-alone";
    // clang-format off
    options.add_options()
        ("help,h", "print this help and exit")
        ("connect", po::value<std::string>(), of_all ? "same as --seed" : "address of the member to query, as tcp://HOST:PORT")
        ("group", po::value<std::string>(), of_all ? "list only this group, given as TYPE.INSTANCE (default: all groups)" :
            of_survivor ? "the pair, as TYPE.INSTANCE; without --connect, exactly one running member must be discovered\n(default: the oldest group at the --connect address)" :
            "group to query, as TYPE.INSTANCE; without --connect, one of its members is discovered\n(default: the oldest group at the --connect address)")
        ("config", po::value<std::string>(), "a member's configuration file, which supplies the group, addresses and keys; the command line overrides it")
        ("timeout-ms", text(of_survivor ? "7000" : "2000"), "time to wait for a response, in ms, 1 to 600000");
    if (name == "page") {
        page::add_page_options(all.add("Web server"));
    } else {
        options.add_options()
            ("listen", po::value<std::string>(), "address to receive responses on, as tcp://HOST:PORT; the member must be able to reach it\n(default: the local address that routes to the member)")
            ("json", po::bool_switch(), "print one JSON object per line");
    }
    if (name == "status") {
        options.add_options()
            ("ready", po::bool_switch(), "exit with 69 unless the member has joined and has a quorum; for readiness probes");
    }
    if (name == "registry" || name == "history") {
        options.add_options()
            ("stale", po::bool_switch(), "read the member's own copy, which may be outdated, and needs no quorum");
    }
    if (name == "switchover") {
        options.add_options()
            ("to", po::value<std::string>(), "name of the member to make active (default: a ready standby)");
    }
    if (name == "maintenance") {
        options.add_options()
            ("absent", po::bool_switch(), "accept a NAME that is not in the group now, such as a machine that is switched off");
    }
    if (name == "switchover" || name == "maintenance") {
        options.add_options()
            ("wait-ms", text("120000"), "time to wait for the order to take effect, in ms, 1 to 600000");
    }
    // clang-format on
    if (name == "watch" || name == "registry") {
        options.add_options()("interval-ms", text("200"),
                              "watch: polling interval in ms, 50 to 600000");
    }
    if (name == "registry") {
        // clang-format off
        options.add_options()
            ("output,o", text("table"), "output format: table or json")
            ("version", po::value<std::string>(), "set, rm without --recursive: fail unless the node has this version, 0 to 4294967295 (default: any)")
            ("sequential", po::bool_switch(), "create: append a sequence number to the node's name")
            ("parents", po::bool_switch(), "create: also create missing parents")
            ("recursive", po::bool_switch(), "rm: also remove all descendants")
            ("trim", po::bool_switch(), "import: remove non-ephemeral nodes that are below an imported node but not in the input\ncopy: remove nodes that exist only in TO, and overwrite those that are newer in TO")
            ("dry-run", po::bool_switch(), "import, copy, rm --recursive: print the changes without applying them");
        // clang-format on
    }
    po::options_description& discovery =
        all.add(of_all ? "Discovery" : "Discovery (without --connect)");
    // clang-format off
    add_table_option(discovery, "beacon", "UDP broadcast or multicast address of the members' beacon, as HOST:PORT, or off");
    add_table_option(discovery, "beacon-interface", "name of the network interface for the beacon (default: all)");
    add_table_option(discovery, "seed", "address of a possible member, as tcp://HOST:PORT; may be repeated");
    discovery.add_options()("search-ms", text("3500"), "maximum time to listen for the beacon, in ms, 1 to 600000");
    // clang-format on
    add_table_section(all.add("Security"), "Security");
    if (name == "registry") add_copy_options(all.add("Options for copy only"));
    return all;
}

/// Takes the words off that are no options, before anybody reads them: data may be anything.
std::vector<std::string> take_words(Arguments& arguments,
                                    const po::options_description& described) {
    std::vector<std::string> words;
    Arguments options;
    for (std::size_t i = 0; i < arguments.size(); ++i) {
        const std::string& argument = arguments[i];
        if (argument == "--") {
            words.insert(words.end(), arguments.begin() + static_cast<std::ptrdiff_t>(i) + 1,
                         arguments.end());
            break;
        }
        // What begins with one hyphen is -h or -o; a number may, too.
        const bool long_option = argument.starts_with("--");
        if (!long_option && argument != "-h" && argument != "-o") {
            words.push_back(argument);
            continue;
        }
        options.push_back(argument);
        const po::option_description* option =
            long_option ? described.find_nothrow(argument.substr(2), false) : nullptr;
        const bool has_value =
            argument == "-o" || (option != nullptr && option->semantic()->max_tokens() > 0);
        if (has_value && i + 1 < arguments.size()) options.push_back(arguments[++i]);
    }
    arguments = std::move(options);
    return words;
}

struct OptionOfSome {
    const char* option;
    std::vector<std::string> words;  ///< of `registry`, that look at it
};
const std::vector<OptionOfSome>& options_of_some() {
    static const std::vector<OptionOfSome> all{
        {"interval-ms", {"watch"}},
        {"version", {"set", "rm"}},
        {"sequential", {"create"}},
        {"parents", {"create"}},
        {"recursive", {"rm"}},
        {"stale", {"ls", "get", "stat", "tree", "watch", "export", "import", "rm --recursive"}},
        {"trim", {"import", "copy"}},
        {"dry-run", {"import", "copy", "rm --recursive"}}};
    return all;
}

/// Whoever gives an option counts on what it says: one that would do nothing is refused.
void refuse_what_does_not_fit(const po::variables_map& map, const std::string& word) {
    const bool recursive = word == "rm" && map["recursive"].as<bool>();
    for (const auto& [option, words] : options_of_some()) {
        if (!Values{map}.is_given(option)) continue;
        const bool with_that = recursive && option != std::string_view("recursive");
        const std::string wanted = with_that ? "rm --recursive" : word;
        if (std::find(words.begin(), words.end(), wanted) != words.end()) continue;
        std::string others = words.front();
        for (std::size_t i = 1; i < words.size(); ++i) {
            others += (i + 1 < words.size() ? ", " : " and ") + words[i];
        }
        throw Unusable{"--" + std::string(option) + " applies only to " + others + ", not to " +
                       wanted};
    }
}

/// `copy` shares few options with the others.
void refuse_what_is_of_the_other_kind(const po::variables_map& map, const std::string& word) {
    po::options_description of_copy;
    add_copy_options(of_copy);
    for (const auto& [option, value] : map) {
        const bool is_shared =
            option == "json" || option == "output" || option == "trim" || option == "dry-run";
        const bool is_of_copy = of_copy.find_nothrow(option, false) != nullptr;
        if (value.defaulted() || is_shared || is_of_copy == (word == "copy")) continue;
        throw Unusable{"--" + option +
                       (is_of_copy ? " applies only to copy, not to " : " does not apply to ") +
                       word};
    }
}

InspectCommandOptions check_copy(const po::variables_map& map,
                                 const std::vector<std::string>& words) {
    if (const auto problem = find_problem_in(words)) throw Unusable{*problem};
    refuse_what_is_of_the_other_kind(map, words.front());
    CopyCommandOptions copy = take_copy_options(map, words);
    copy.json = choice_in(Values{map}, "output") == "json" || map["json"].as<bool>();
    InspectCommandOptions options;
    options.copy = std::move(copy);
    return options;
}

void check_registry(const po::variables_map& map, InspectCommandOptions& options) {
    options.json |= choice_in(Values{map}, "output") == "json";
    options.sequential = map["sequential"].as<bool>();
    options.make_parents = map["parents"].as<bool>();
    options.recursive = map["recursive"].as<bool>();
    options.trim = map["trim"].as<bool>();
    options.dry_run = map["dry-run"].as<bool>();
    if (map.count("version") > 0)
        options.version = static_cast<std::int64_t>(number_in({map}, "version", 0, 4'294'967'295));
}

/// One member is asked: it is named, or looked for.
void check_whom_to_ask(const po::variables_map& map) {
    if (map.count("connect") == 0) {
        if (map.count("group") > 0) return;
        throw Unusable{
            "--connect or --group is required: give a running member's address (tcp://HOST:PORT) "
            "or a group's name (TYPE.INSTANCE), which `quorate groups` lists, or a member's "
            "configuration file with --config"};
    }
    for (const std::string option : {"beacon", "beacon-interface", "seed", "search-ms"}) {
        if (!Values{map}.is_given(option)) continue;
        throw Unusable{"--" + option +
                       " is a discovery option and cannot be combined with --connect"};
    }
}

InspectCommandOptions check_any(const po::variables_map& map) {
    const Values values{map};
    const auto time_in = [&](const char* option, std::uint64_t least = 1) {
        return milliseconds_in(values, option, least, longest_timeout_ms);
    };
    GroupSpec unused;
    MemberOptions member;
    take_table_options(values, unused, member);
    InspectCommandOptions options;
    InspectorOptions& inspector = options.inspector;
    if (values.has("connect")) inspector.endpoint = values.text("connect");
    if (values.has("listen")) inspector.listen = values.text("listen");
    if (values.has("group")) inspector.group = values.text("group");
    inspector.beacon = member.beacon;
    inspector.beacon_interface = member.beacon_interface;
    inspector.seeds = member.seeds;
    inspector.security = member.security;
    inspector.search_time = time_in("search-ms");
    inspector.timeout = time_in("timeout-ms");
    inspector.stale = values.is_on("stale");
    if (values.has("interval-ms")) options.interval = time_in("interval-ms", 50);
    options.json = values.is_on("json");
    if (values.has("output")) check_registry(map, options);
    if (values.has("wait-ms")) options.wait = time_in("wait-ms");
    options.absent = values.is_on("absent");
    options.ready = values.is_on("ready");
    if (values.has("to")) {
        options.to = values.text("to");
        if (options.to.empty()) refuse("to", "must not be empty: expected a member's name");
    }
    return options;
}

InspectCommandOptions check(po::variables_map map) {
    const std::string own_endpoint = map.count("config") > 0 ? add_member_config(map) : "";
    check_whom_to_ask(map);
    InspectCommandOptions options = check_any(map);
    options.own_endpoint = own_endpoint;
    return options;
}

InspectCommandOptions check_continue_alone(const po::variables_map& map) {
    InspectCommandOptions options = check(map);
    if (map.count("config") == 0 || map.count("connect") > 0) return options;
    // The order must never reach another member in place of the configured one.
    if (options.own_endpoint.empty()) {
        throw Unusable{
            "--config identifies the survivor only if the file has `listen` with a fixed port, and "
            "no --seed is given: use --connect"};
    }
    return options;
}

/// `status` and `watch` show one member's view, and report when that is stale.
InspectCommandOptions check_own_view(const po::variables_map& map) {
    InspectCommandOptions options = check(map);
    options.inspector.stale = true;
    return options;
}

InspectCommandOptions check_groups(po::variables_map map) {
    if (map.count("config") > 0) add_member_config(map);
    return check_any(map);
}

InspectCommandOptions check_maintenance(const po::variables_map& map,
                                        const std::vector<std::string>& words) {
    if (words.size() != 2 || (words[0] != "on" && words[0] != "off") || words[1].empty())
        throw Unusable{"expected on or off, and a member's name: quorate maintenance on|off NAME"};
    constexpr std::size_t longest_name = 256;  // 64 characters of UTF-8
    if (!is_utf8(words[1]) || words[1].size() > longest_name)
        throw Unusable{"NAME is not a member's name: expected 1 to 64 characters in UTF-8"};
    InspectCommandOptions options = check(map);
    options.words = words;
    return options;
}

/// Its --listen is for browsers. It asks many members, and hears each at a port of its own.
InspectCommandOptions check_page(const po::variables_map& map) {
    InspectCommandOptions options = check(map);
    options.inspector.listen.clear();
    options.page = page::take_page_options(map);
    return options;
}

}  // namespace

std::variant<InspectCommandOptions, HelpWanted, BadUsage> parse_inspect_options(
    const std::string& name, const Arguments& arguments) {
    const po::options_description described = inspect_options(name).together();
    Arguments options = arguments;
    std::vector<std::string> words;
    if (name == "registry" || name == "maintenance") {
        words = take_words(options, described);
        if (const auto problem = find_password_option(options)) return BadUsage{*problem};
    }
    const auto check_all = [&](const po::variables_map& map) {
        if (name == "groups") return check_groups(map);
        if (name == "page") return check_page(map);
        if (name == "continue-alone") return check_continue_alone(map);
        if (name == "status" || name == "watch") return check_own_view(map);
        if (name == "maintenance") return check_maintenance(map, words);
        if (name != "registry") return check(map);
        if (!words.empty() && words.front() == "copy") return check_copy(map, words);
        InspectCommandOptions checked = check(map);
        if (const auto problem = find_problem_in(words)) throw Unusable{*problem};
        refuse_what_does_not_fit(map, words.front());
        refuse_what_is_of_the_other_kind(map, words.front());
        checked.words = words;
        return checked;
    };
    return parse_options<InspectCommandOptions>(options, described, check_all);
}

namespace {

constexpr const char* start_example_member =
    "  # Start a member in the background (stop it later with kill $!):\n"
    "  quorate member --group plant.A --size 1 --hold >/dev/null & sleep 3\n";

Manual query_manual(const std::string& name, const std::string& about,
                    const std::string& examples) {
    return {
        .usage = {name + " --connect tcp://HOST:PORT [OPTION...]",
                  name + " --group TYPE.INSTANCE [OPTION...]", name + " --config FILE [OPTION...]"},
        .about = about,
        .options = inspect_options(name),
        .chapters = {{"Examples", start_example_member + examples}},
        .ends_with = {exit_ok, exit_usage, exit_no_answer, exit_output}};
}

}  // namespace

Manual status_manual() {
    return query_manual(
        "status",
        "Prints a running member's view of its group: the member's Raft state, the\n"
        "leader, the term, the commit index, whether the group has a quorum, and how many\n"
        "members may fail. For members under quorate run, it also prints the state of\n"
        "each program. With --config, it prefers the member that the file configures.\n"
        "\n"
        "It lists the network paths to the member's peers, with their state, round-trip\n"
        "time and loss. Without --json, it also queries the peers for their faulty paths.\n"
        "\n"
        "With --ready, it queries no peers, and no other member in place of the one that\n"
        "--config names. A member of a leaderless group is ready once it has joined.\n",
        "  # Discover a member of the group, and print its status:\n"
        "  quorate status --group plant.A\n"
        "  # Exit with 0 only if that member is ready:\n"
        "  quorate status --ready --group plant.A\n");
}
Manual members_manual() {
    return query_manual(
        "members",
        "Lists the members of a group as one running member sees them. Each line has a\n"
        "member's id, name, role and address, and marks voters, the leader, and members\n"
        "that have gone silent. For a member under quorate run, it adds the program's\n"
        "state, restart count and last exit.\n",
        "  # List the members of the group:\n"
        "  quorate members --group plant.A\n");
}
Manual watch_manual() {
    return query_manual(
        "watch",
        "Polls a running member and prints a line whenever its status (apart from the\n"
        "commit index), its group's membership or a registry node has changed. It runs\n"
        "until it is interrupted. A change that is undone between two polls may be\n"
        "missed.\n",
        "  # Print changes as JSON until Ctrl-C is pressed:\n"
        "  quorate watch --group plant.A --json\n");
}
Manual elections_manual() {
    return query_manual(
        "elections",
        "Lists the recent elections that a running member has seen, oldest first, with\n"
        "the cause, the winner, the duration and the votes of each.\n",
        "  # List the elections that this member has seen:\n"
        "  quorate elections --group plant.A\n");
}

Manual polls_manual() {
    return query_manual(
        "polls",
        "Lists the recent votes and timed actions that a running member has seen, oldest\n"
        "first, with the requester, ballots and outcome of each.\n",
        "  # Show who requested each vote, and who objected:\n"
        "  quorate polls --group plant.A\n");
}

namespace {

constexpr const char* start_example_pair =
    "  # Start a pair in the background (stop it later with kill %1 %2):\n"
    "  quorate run --group pump.A --size 2 --name anna -- sleep 3600 >/dev/null &\n"
    "  quorate run --group pump.A --size 2 --name bert -- sleep 3600 >/dev/null &\n"
    "  sleep 3\n";

Manual standby_manual(const std::string& name, const std::string& words, const std::string& about,
                      const std::string& examples) {
    return {.usage = {name + words + " --connect tcp://HOST:PORT [OPTION...]",
                      name + words + " --group TYPE.INSTANCE [OPTION...]",
                      name + words + " --config FILE [OPTION...]"},
            .about = about,
            .options = inspect_options(name),
            .chapters = {{"Examples", start_example_pair + examples}},
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_no_answer, exit_output}};
}

}  // namespace

Manual history_manual() {
    return standby_manual(
        "history", "",
        "Lists the switch-overs between the members under quorate run, oldest first, with\n"
        "the cause of each: start, crash, hang, exit, unhealthy, planned, preempted,\n"
        "partition or unknown. The group keeps 64 entries, and merges a crash loop.\n",
        "  # List the switch-overs:\n"
        "  quorate history --group pump.A\n");
}

Manual switchover_manual() {
    return standby_manual(
        "switchover", " [--to NAME]",
        "Moves the active program of a group under quorate run to a ready standby. The\n"
        "active member stops its program as planned, and stays in the group as a standby.\n"
        "No member preempts the new active member, whatever its priority.\n"
        "\n"
        "Exits with 0 once the program has been active there for a second, or with 1 if\n"
        "the standby is not ready or its program fails.\n"
        "\n"
        "If no member runs under quorate run or has called set_ready(), moves the lease\n"
        "instead, even from a component that hangs. Priorities then still apply.\n",
        "  # Make bert active:\n"
        "  quorate switchover --to bert --group pump.A\n");
}

Manual maintenance_manual() {
    Manual manual = standby_manual(
        "maintenance", " on|off NAME",
        "While maintenance is on, the member NAME under quorate run never becomes active,\n"
        "but still votes. If it is active, it first hands over as planned. NAME must be\n"
        "unique, and must not be a default name with a process id. The member stores the\n"
        "order in its --data-dir or state directory, so that it outlasts a restart of all\n"
        "members. If it cannot, the command prints a warning.\n"
        "\n"
        "Exits with 0 once the order is in effect, or with 1 if it is refused.\n",
        "  # Take anna out of service, and put it back:\n"
        "  quorate maintenance on anna --group pump.A\n"
        "  quorate maintenance off anna --group pump.A\n");
    manual.words = {"on", "off"};
    return manual;
}

Manual continue_alone_manual() {
    Manual manual = standby_manual(
        "continue-alone", "",
        "States that the other machine of a pair (--pair) is off. The addressed member\n"
        "waits until the other's lease has ended, and then continues alone with every\n"
        "acknowledged write. The other member rejoins by itself. Switch that machine off\n"
        "first: if it still runs, both members can be active.\n"
        "\n"
        "Address the survivor with --connect or with its configuration file. --group\n"
        "suffices only if exactly one member is running.\n"
        "\n"
        "Exits with 0 once the member holds the lease alone. Exits with 1 if it still\n"
        "hears the other member, or has not been a voter beside it since its own start.\n"
        "A restarted member without --data-dir instead founds the pair alone, with an\n"
        "empty state.\n",
        "");
    manual.chapters = {
        {"Examples",
         "  # Start a pair in the background (stop it later with kill %1):\n"
         "  quorate member --group pump.B --pair --name anna --hold >/dev/null &\n"
         "  quorate member --group pump.B --pair --name bert --hold >/dev/null & sleep 3\n"
         "  # Kill bert, and let anna continue:\n"
         "  kill -9 $!\n"
         "  quorate continue-alone --group pump.B\n"}};
    return manual;
}

Manual groups_manual() {
    return {.usage = {"groups [OPTION...]"},
            .about =
                "Lists the running groups and their members. It discovers them by listening to\n"
                "the beacon, which requires no keys, and by querying any --seed addresses.\n",
            .options = inspect_options("groups"),
            .chapters = {{"Examples",
                          "  # List the groups that use the default beacon on this machine:\n"
                          "  quorate groups\n"}},
            .ends_with = {exit_ok, exit_usage, exit_no_answer, exit_output}};
}

Manual page_manual() {
    return query_manual(
        "page",
        "Serves a live, read-only web page for a group at /, and the same data as JSON at\n"
        "/data. It prints the page's URL and runs until SIGINT, SIGTERM or SIGHUP. If\n"
        "the queried member fails, the page uses the other members.\n",
        "  # Serve the page at http://127.0.0.1:8800/:\n"
        "  quorate page --group plant.A\n");
}

Manual registry_manual() {
    const std::string examples =
        "  # Create a node, read it, and print the whole tree:\n"
        "  quorate registry create --parents /config/limit 42 --group plant.A\n"
        "  quorate registry get /config/limit --group plant.A\n"
        "  quorate registry tree --group plant.A\n";
    return {.usage = {"registry OPERATION [PATH [DATA]] --connect tcp://HOST:PORT [OPTION...]",
                      "registry OPERATION [PATH [DATA]] --group TYPE.INSTANCE [OPTION...]",
                      "registry copy FROM TO [PATH] [OPTION...]"},
            .about =
                "Reads or changes a group's registry, a replicated tree of named nodes, through\n"
                "a running member. Arguments after -- are never treated as options.\n"
                "\n"
                "A read returns the current state, or fails if the member has no quorum.\n"
                "\n"
                "copy works between two ZooKeeper ensembles instead. FROM and TO are connect\n"
                "strings (HOST:PORT,...[/CHROOT]) of Apache ZooKeeper or of quorate serve. If\n"
                "some nodes cannot be copied exactly, it lists them and exits with 1.\n",
            .options = inspect_options("registry"),
            .chapters = {{"Operations", registry_help()},
                         {"Examples", start_example_member + examples}},
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_no_answer, exit_output},
            .words = registry_words()};
}

}  // namespace quorate::apps
