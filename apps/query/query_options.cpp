#include "apps/query/query_options.h"

#include <algorithm>
#include <boost/program_options.hpp>
#include <charconv>
#include <utility>

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "apps/common/manual.h"
#include "apps/common/option_values.h"
#include "apps/common/security_options.h"
#include "apps/page/server.h"
#include "apps/registry/registry_tool.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

constexpr std::int64_t longest_timeout_ms = 600'000;

OptionGroups inspect_options(const std::string& name) {
    OptionGroups all;
    po::options_description& options = all.add("Whom to ask, and how");
    const auto text = [](const char* shown) {
        return po::value<std::string>()->default_value(shown);
    };
    const bool of_all = name == "groups";
    // clang-format off
    options.add_options()
        ("help,h", "print this")
        ("connect", po::value<std::string>(), of_all ? "the same as --seed" : "the member's endpoint, tcp://HOST:PORT")
        ("group", po::value<std::string>(), of_all ? "that group alone, as TYPE.INSTANCE (default: all)" :
         "the group, as TYPE.INSTANCE; without --connect, a member of it is looked for\n(default: the oldest at the endpoint)")
        ("timeout-ms", text("2000"), "how long to wait for an answer, 1 to 600000");
    if (name == "page") {
        all.add("The page").add_options()
            ("listen", text(page::default_address), "where it is served, HOST:PORT; port 0 picks one");
    } else {
        options.add_options()
            ("listen", po::value<std::string>(), "where to hear the answer; the member must reach it\n(default: this machine's address towards the member)")
            ("json", po::bool_switch(), "JSON objects, one a line");
    }
    // clang-format on
    if (name == "watch" || name == "registry") {
        options.add_options()("interval-ms", text("200"), "between two looks, 50 to 600000");
    }
    if (name == "registry") {
        // clang-format off
        options.add_options()
            ("output,o", text("table"), "table, or json")
            ("version", po::value<std::string>(), "set, rm: only if the node has that one (default: any)")
            ("sequential", po::bool_switch(), "create: a number behind the name")
            ("parents", po::bool_switch(), "create: those that are missing, too")
            ("recursive", po::bool_switch(), "rm: with everything below it")
            ("trim", po::bool_switch(), "import: removes what the input doesn't have, below the nodes that it has\ncopy: removes what only TO has, and overwrites what is newer there")
            ("dry-run", po::bool_switch(), "import, copy, rm --recursive: says what it would do, and changes nothing");
        // clang-format on
    }
    // clang-format off
    all.add(of_all ? "Where to look" : "Where to look, without --connect").add_options()
        ("beacon", text("127.255.255.255:17670"), "the members' beacon: a UDP broadcast or multicast address, or off")
        ("beacon-interface", po::value<std::string>(), "network interface of the beacon, by name (default: all)")
        ("seed", po::value<std::vector<std::string>>(), "where a member may be, tcp://HOST:PORT; may be given many times")
        ("search-ms", text("3500"), "how long to listen to the beacon at most, 1 to 600000");
    // clang-format on
    add_security_options(all.add("Keys"));
    if (name == "registry") add_copy_options(all.add("Of copy alone"));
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

Duration milliseconds_in(const po::variables_map& map, const std::string& option,
                         std::int64_t least) {
    const std::string text = map[option].as<std::string>();
    std::int64_t number = 0;
    const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (problem != std::errc() || end != text.data() + text.size() || number < least ||
        number > longest_timeout_ms) {
        throw Unusable{"--" + option + " takes a whole number from " + std::to_string(least) +
                       " to " + std::to_string(longest_timeout_ms) + ", not " + quoted(text)};
    }
    return std::chrono::milliseconds(number);
}

struct OptionOfSome {
    const char* option;
    std::vector<std::string> words;  ///< of `registry`, that look at it
};
const std::vector<OptionOfSome>& options_of_some() {
    static const std::vector<OptionOfSome> all{{"interval-ms", {"watch"}},
                                               {"version", {"set", "rm"}},
                                               {"sequential", {"create"}},
                                               {"parents", {"create"}},
                                               {"recursive", {"rm"}},
                                               {"trim", {"import"}},
                                               {"dry-run", {"import", "rm --recursive"}}};
    return all;
}

/// Whoever gives an option counts on what it says: one that would do nothing is refused.
void refuse_what_does_not_fit(const po::variables_map& map, const std::string& word) {
    const bool recursive = word == "rm" && map["recursive"].as<bool>();
    for (const auto& [option, words] : options_of_some()) {
        const po::variable_value& value = map[option];
        if (value.empty() || value.defaulted()) continue;
        const bool with_that = recursive && option != std::string_view("recursive");
        const std::string wanted = with_that ? "rm --recursive" : word;
        if (std::find(words.begin(), words.end(), wanted) != words.end()) continue;
        std::string others = words.front();
        for (std::size_t i = 1; i < words.size(); ++i) others += " and " + words[i];
        throw Unusable{"--" + std::string(option) + " is for " + others + ", not for " + wanted};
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
        throw Unusable{"--" + option + (is_of_copy ? " is for copy, not for " : " is not for ") +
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
    if (map.count("version") == 0) return;
    const std::string text = map["version"].as<std::string>();
    std::uint32_t version = 0;
    const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), version);
    if (problem != std::errc() || end != text.data() + text.size()) {
        throw Unusable{"--version takes a node's version, a number from 0, not " + quoted(text)};
    }
    options.version = version;
}

void take_where_to_look(const po::variables_map& map, InspectorOptions& inspector) {
    inspector.beacon = map["beacon"].as<std::string>();
    if (inspector.beacon.empty()) throw Unusable{"--beacon takes HOST:PORT or off"};
    if (inspector.beacon == "off") inspector.beacon.clear();
    if (map.count("beacon-interface") > 0) {
        inspector.beacon_interface = map["beacon-interface"].as<std::string>();
    }
    if (map.count("seed") > 0) inspector.seeds = map["seed"].as<std::vector<std::string>>();
    inspector.search_time = milliseconds_in(map, "search-ms", 1);
}

/// One member is asked: it is named, or looked for.
void check_whom_to_ask(const po::variables_map& map) {
    if (map.count("connect") == 0) {
        if (map.count("group") > 0) return;
        throw Unusable{
            "--connect or --group is required: the endpoint of a running member, tcp://HOST:PORT, "
            "or the group to look for, TYPE.INSTANCE (`quorate groups` lists them)"};
    }
    for (const std::string option : {"beacon", "beacon-interface", "seed", "search-ms"}) {
        if (map[option].empty() || map[option].defaulted()) continue;
        throw Unusable{"--" + option + " is for finding a member, and --connect names one"};
    }
}

InspectCommandOptions check_any(const po::variables_map& map) {
    InspectCommandOptions options;
    if (map.count("connect") > 0) options.inspector.endpoint = map["connect"].as<std::string>();
    if (map.count("listen") > 0) options.inspector.listen = map["listen"].as<std::string>();
    if (map.count("group") > 0) options.inspector.group = map["group"].as<std::string>();
    take_where_to_look(map, options.inspector);
    options.inspector.timeout = milliseconds_in(map, "timeout-ms", 1);
    if (map.count("interval-ms") > 0) options.interval = milliseconds_in(map, "interval-ms", 50);
    options.json = map.count("json") > 0 && map["json"].as<bool>();
    if (map.count("output") > 0) check_registry(map, options);
    if (auto problem = load_security(map, options.inspector.security)) throw Unusable{*problem};
    return options;
}

InspectCommandOptions check(const po::variables_map& map) {
    check_whom_to_ask(map);
    return check_any(map);
}

/// Its --listen is for browsers. It asks many members, and hears each at a port of its own.
InspectCommandOptions check_page(const po::variables_map& map) {
    InspectCommandOptions options = check(map);
    options.page_address = std::exchange(options.inspector.listen, "");
    return options;
}

}  // namespace

std::variant<InspectCommandOptions, HelpWanted, BadUsage> parse_inspect_options(
    const std::string& name, const Arguments& arguments) {
    const po::options_description described = inspect_options(name).together();
    if (name == "groups")
        return parse_options<InspectCommandOptions>(arguments, described, check_any);
    if (name == "page")
        return parse_options<InspectCommandOptions>(arguments, described, check_page);
    if (name != "registry")
        return parse_options<InspectCommandOptions>(arguments, described, check);
    Arguments options = arguments;
    const std::vector<std::string> words = take_words(options, described);
    const auto check_all = [&words](const po::variables_map& map) {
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

Manual manual_of_question(const std::string& name) {
    return {.usage = {name + " --connect tcp://HOST:PORT [OPTION...]",
                      name + " --group TYPE.INSTANCE [OPTION...]"},
            .about = "Asks a running member, through its ordinary port, what it knows.\n",
            .options = inspect_options(name),
            .ends_with = {exit_ok, exit_usage, exit_no_answer, exit_output}};
}

}  // namespace

Manual status_manual() {
    return manual_of_question("status");
}
Manual members_manual() {
    return manual_of_question("members");
}
Manual watch_manual() {
    return manual_of_question("watch");
}
Manual elections_manual() {
    return manual_of_question("elections");
}

Manual groups_manual() {
    return {.usage = {"groups [OPTION...]"},
            .about =
                "Lists the groups that run here, with their members. It only listens to the\n"
                "beacon, for which it needs no keys, and asks the seeds if there are any.\n",
            .options = inspect_options("groups"),
            .ends_with = {exit_ok, exit_usage, exit_no_answer, exit_output}};
}

Manual page_manual() {
    Manual manual = manual_of_question("page");
    manual.about =
        "Serves a live page of a group at /, and what it shows as JSON at /data, until\n"
        "a signal ends it. It says its address on standard output. It only reads, and\n"
        "goes on with the other members when one dies.\n";
    return manual;
}

Manual registry_manual() {
    return {.usage = {"registry WHAT [PATH [DATA]] --connect tcp://HOST:PORT [OPTION...]",
                      "registry WHAT [PATH [DATA]] --group TYPE.INSTANCE [OPTION...]",
                      "registry copy FROM TO [PATH] [OPTION...]"},
            .about =
                "Does one thing and ends. Behind -- all words are taken as they are.\n"
                "copy asks no member. FROM and TO are HOST:PORT,...[/CHROOT] of Apache's\n"
                "ZooKeeper or of quorate serve. It names each node that it can't make equal,\n"
                "and then ends with 1.\n",
            .options = inspect_options("registry"),
            .chapters = {{"WHAT is one of", registry_help()}},
            .ends_with = {exit_ok, exit_not_seen, exit_usage, exit_no_answer, exit_output},
            .words = registry_words()};
}

}  // namespace quorate::apps
