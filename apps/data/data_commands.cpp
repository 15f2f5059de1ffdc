// quorate inspect, repair and recover: the subcommands that work directly on a durable member's
// data directory. repair and recover require the member to be stopped.
#include <unistd.h>

#include <filesystem>
#include <iostream>

#include "apps/common/command_line.h"
#include "apps/common/level_output.h"
#include "apps/common/machine_output.h"
#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/data/backup_commands.h"
#include "apps/query/query_output.h"
#include "quorate/quorate.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

struct DataOptions {
    std::string directory;
    bool json = false;
    bool yes = false;
    bool undo = false;
    std::string input = {};
};

/// The option that only one subcommand accepts.
enum class ExtraOption : std::uint8_t { none, undo, input };

/// Returns the options --help and --data-dir, plus --json, --yes and `extra` if requested.
OptionGroups data_options(bool json, bool yes, ExtraOption extra = ExtraOption::none) {
    OptionGroups all;
    po::options_description& options = all.add("Options");
    options.add_options()("help,h", "print this help and exit");
    options.add_options()("data-dir", po::value<std::string>(),
                          extra == ExtraOption::input ? "the member's data directory"
                                                      : "the member's data directory (required)");
    if (extra == ExtraOption::input) {
        options.add_options()("input", po::value<std::string>()->value_name("FILE"),
                              "a backup file (- for standard input), instead of --data-dir");
    }
    if (json)
        options.add_options()("json", po::bool_switch(), "print the result as one JSON object");
    if (yes) options.add_options()("yes", po::bool_switch(), "do not ask for confirmation");
    if (extra == ExtraOption::undo) {
        options.add_options()(
            "undo", po::bool_switch(),
            "bring the newest set-aside files back, and set the present ones aside");
    }
    return all;
}

std::variant<DataOptions, HelpWanted, BadUsage> parse(const Arguments& arguments,
                                                      ExtraOption extra) {
    return parse_options<DataOptions>(
        arguments, data_options(true, true, extra).together(),
        [](const po::variables_map& map) -> std::variant<DataOptions, HelpWanted, BadUsage> {
            if (map.count("input") > 0) {
                const auto& input = map["input"].as<std::string>();
                if (input.empty() || map.count("data-dir") > 0)
                    return BadUsage{"--input needs the path of a backup file, and no --data-dir"};
                return DataOptions{.directory = {}, .json = map["json"].as<bool>(), .input = input};
            }
            if (map.count("data-dir") == 0 || map["data-dir"].as<std::string>().empty()) {
                return BadUsage{
                    "--data-dir is required: give the path of the member's data directory"};
            }
            return DataOptions{map["data-dir"].as<std::string>(), map["json"].as<bool>(),
                               map["yes"].as<bool>(),
                               map.count("undo") > 0 && map["undo"].as<bool>()};
        });
}

Json describe(const KeptData& kept) {
    Json files = Json::array();
    for (const KeptFile& file : kept.files) {
        files.push_back({{"name", file.name},
                         {"bytes", file.bytes},
                         {"first_index", file.first_index},
                         {"last_index", file.last_index},
                         {"term", file.term}});
        if (file.damage) files.back()["damage"] = file.damage->message;
    }
    Json line{{"group", kept.group},
              {"id", kept.id.hex()},
              {"members", kept.members},
              {"machines", describe_machines(kept.machines)},
              {"runs", kept.runs},
              {"in_use", kept.in_use},
              {"stopped", kept.stopped},
              {"term", kept.term},
              {"vote", kept.vote ? Json(kept.vote.hex()) : Json()},
              {"state_index", kept.state_index},
              {"state_bytes", kept.state_bytes},
              {"last_index", kept.last_index},
              {"told_index", kept.told_index},
              {"files", std::move(files)}};
    add_protocol_level(line, kept);
    if (kept.damage) line["damage"] = kept.damage->message;
    return line;
}

void print(const KeptData& kept) {
    std::cout << "group     " << kept.group << '\n'
              << "member    " << (kept.id ? kept.id.hex() : "none (it has not joined a group yet)")
              << '\n'
              << "started   " << kept.runs << " times; "
              << (kept.in_use    ? "running now"
                  : kept.stopped ? "the last run stopped cleanly"
                                 : "the last run did not stop cleanly")
              << '\n'
              << "members  ";
    for (const std::string& name : kept.members) std::cout << ' ' << name;
    for (const MachineStatus& machine : kept.machines)
        std::cout << "\nmachine   " << readable_machine(machine);
    std::cout << "\nterm      " << kept.term
              << (kept.vote ? ", voted for " + kept.vote.hex().substr(0, 8) : ", no vote") << '\n'
              << readable_protocol_level("protocol  ", kept) << "snapshot  up to entry "
              << kept.state_index << ", " << kept.state_bytes << " bytes\n"
              << "log       up to entry " << kept.last_index
              << "; delivered to the component up to entry " << kept.told_index << "\n\n";
    for (const KeptFile& file : kept.files) {
        std::cout << file.name << "  " << file.bytes << " bytes";
        if (file.first_index > 0) {
            std::cout << ", entries " << file.first_index << " to " << file.last_index;
        } else if (file.last_index > 0) {
            std::cout << ", up to entry " << file.last_index;
        }
        if (file.last_index > 0) std::cout << ", last term " << file.term;
        std::cout << '\n';
        if (file.damage) std::cout << "  " << support::escaped(file.damage->message) << '\n';
    }
}

void print_recovery_effects(const KeptData& kept) {
    std::cout << "Recovery starts a new group " << kept.group
              << " from this member's log, up to entry " << kept.last_index << ".\n"
              << "- The registry is kept as of that entry, without its ephemeral nodes.\n"
                 "- Uncommitted entries at the end of the log will now count as committed.\n"
              << "- Any entry that only the other members have will be lost.\n"
                 "- If the other members still have a leader, do not recover: to reset only this\n"
                 "  member, use `quorate repair` instead. Otherwise stop all of them first.\n";
    if (kept.may_lag) {
        std::cout
            << "- This member had left the group or was still catching up, so any write that\n"
               "  the group acknowledged after entry "
            << kept.last_index << " is missing. Prefer a voter's directory.\n";
    }
    if (kept.damage) {
        std::cout << "- This directory is damaged, so only its readable data is used: "
                  << support::escaped(kept.damage->message) << ".\n";
    }
}

/// Prompts for confirmation and returns true if the user types "yes". Returns false if standard
/// input is not a terminal.
bool agrees() {
    if (isatty(STDIN_FILENO) == 0) return false;
    std::cout << "Type yes to recover: " << std::flush;
    std::string answer;
    return std::getline(std::cin, answer) && answer == "yes";
}

std::string describe_moved_files(const std::string& aside) {
    return aside.empty() ? "The directory had no files to set aside.\n"
                         : "The old files were moved to " + support::escaped(aside) + ".\n";
}

int undo_last_repair(const std::string& directory) {
    const auto aside = undo_repair(directory);
    if (!aside) return end_with("repair", aside.error());
    std::cout << "The newest set-aside files are back. The files that they replace were moved to "
              << support::escaped(*aside) << ",\nand another --undo brings those back.\n";
    const auto kept = inspect_data(directory);
    if (!kept) {
        std::cout << "Inspection now reports: " << support::escaped(kept.error().message) << ".\n";
    } else if (kept->id) {
        std::cout << "The directory now holds member " << kept->id.hex().substr(0, 8) << " of "
                  << kept->group << ", with its log up to entry " << kept->last_index << ".\n";
    }
    if (kept && kept->damage)
        std::cout << "Inspection now reports: " << support::escaped(kept->damage->message) << ".\n";
    std::cout << "The member starts as it would have with these files before:\n"
                 "- If they are damaged or were refused, it exits again, or --auto-repair sets "
                 "them aside again.\n"
                 "- If its group has been recovered from another directory since, it exits with "
                 "status 77.\n"
                 "- Without data, it joins a group but founds none.\n";
    return exit_ok;
}

constexpr auto data_statuses = {exit_ok, exit_usage, exit_data_dir, exit_output};

constexpr const char* create_example_directory =
    "  # Create a data directory by running a durable member for three seconds:\n"
    "  sleep 3 | quorate member --group plant.C --size 1 --data-dir example-data\n";

}  // namespace

Manual inspect_manual() {
    return {.usage = {"inspect --data-dir DIR [--json]", "inspect --input FILE [--json]"},
            .about =
                "Prints what a durable member's data directory contains: the member's identity,\n"
                "term, vote, snapshot and log. It changes nothing, and also works while the\n"
                "member is running. If the directory is damaged, it reports the damage and exits\n"
                "with 73.\n"
                "\n"
                "With --input, it verifies and describes a file of `quorate backup` instead.\n",
            .options = data_options(true, false, ExtraOption::input),
            .chapters = {{"Examples", std::string(create_example_directory) +
                                          "  # Inspect it:\n"
                                          "  quorate inspect --data-dir example-data\n"}},
            .ends_with = data_statuses};
}

Manual repair_manual() {
    return {.usage = {"repair --data-dir DIR [--undo]"},
            .about =
                "Resets a stopped member whose data directory is damaged or is an old copy. It\n"
                "moves the files aside, so that the member starts as a new member and copies the\n"
                "data from the others. It restores no data itself: if no other member has the\n"
                "data, use `quorate recover` instead.\n"
                "\n"
                "With --undo, it brings back the files that repair, recover or --auto-repair set\n"
                "aside last. It sets the present files aside, so a second --undo reverses the\n"
                "first. Files that were damaged or refused are still damaged or refused.\n",
            .options = data_options(false, false, ExtraOption::undo),
            .chapters = {{"Examples", std::string(create_example_directory) +
                                          "  # Move its files aside:\n"
                                          "  quorate repair --data-dir example-data\n"
                                          "  # Bring them back:\n"
                                          "  quorate repair --undo --data-dir example-data\n"}},
            .ends_with = data_statuses};
}

Manual recover_manual() {
    return {.usage = {"recover --data-dir DIR [--yes]"},
            .about =
                "Starts a new group from one stopped member's data, after the group has\n"
                "permanently lost its quorum. Writes that only the other members have are lost.\n"
                "If the others still have a leader, do not recover, unless you mean to discard\n"
                "their history: to reset only this member, use `quorate repair` instead.\n"
                "\n"
                "To recover, stop all members and choose the most complete directory, whose\n"
                "last entry has the highest term, and then the highest index (`quorate inspect`).\n"
                "Afterwards, run `quorate repair` on the others. The command needs confirmation,\n"
                "either on a terminal or with --yes. `quorate repair --undo` reverses it.\n",
            .options = data_options(false, true),
            .chapters = {{"Examples", std::string(create_example_directory) +
                                          "  # Make its data the start of a new group:\n"
                                          "  quorate recover --data-dir example-data\n"}},
            .ends_with = data_statuses};
}

int inspect_command(const Arguments& arguments) {
    const auto inspect = [](const DataOptions& options) -> int {
        if (!options.input.empty()) return inspect_backup_file(options.input, options.json);
        if (std::error_code unknown; std::filesystem::is_regular_file(options.directory, unknown))
            return inspect_backup_file(options.directory, options.json);
        const auto kept = inspect_data(options.directory);
        if (!kept) return end_with("inspect", kept.error());
        if (options.json) {
            std::cout << json_line(describe(*kept));
        } else {
            print(*kept);
        }
        return kept->damage ? end_with("inspect", *kept->damage) : exit_ok;
    };
    return run_parsed("inspect", inspect_manual, parse(arguments, ExtraOption::input), inspect);
}

int repair_command(const Arguments& arguments) {
    const auto repair = [](const DataOptions& options) -> int {
        if (options.undo) return undo_last_repair(options.directory);
        const auto aside = repair_data(options.directory);
        if (!aside) return end_with("repair", aside.error());
        std::cout
            << describe_moved_files(*aside)
            << "The member now has no data. Start it with the same options: it joins as a "
               "new member\nand copies the data from the others. If none of them has the data, "
               "`quorate repair --undo`\nbrings this member's back.\n";
        return exit_ok;
    };
    return run_parsed("repair", repair_manual, parse(arguments, ExtraOption::undo), repair);
}

int recover_command(const Arguments& arguments) {
    const auto recover = [](const DataOptions& options) -> int {
        const auto kept = inspect_data(options.directory);
        // An interrupted recovery can leave the directory without its metadata file, which
        // makes inspect_data() fail. With --yes, continue despite the failure, so that such a
        // recovery can be resumed.
        if (!kept && !options.yes) return end_with("recover", kept.error());
        if (kept) print_recovery_effects(*kept);
        if (!options.yes && !agrees()) {
            complain("recover", "cancelled, and nothing was changed: confirm with --yes");
            return exit_usage;
        }
        const auto aside = recover_data(options.directory);
        if (!aside) return end_with("recover", aside.error());
        std::cout << "Done. " << describe_moved_files(*aside)
                  << "If the other members still have a leader, run `quorate repair --undo` here "
                     "to keep their\nwrites. This member would exit with status 77 beside "
                     "them.\n"
                     "Otherwise start this member first. Then run `quorate repair` on every "
                     "other member before\nyou start it, which discards the writes that only "
                     "that member has.\n";
        return exit_ok;
    };
    return run_parsed("recover", recover_manual, parse(arguments, ExtraOption::none), recover);
}

}  // namespace quorate::apps
