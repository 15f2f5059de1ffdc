// Checks that docs/reference/command_line.md documents exactly what the program offers.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <utility>

#include "apps/common/event_output.h"
#include "apps/common/subcommand.h"
#include "apps/member/member_commands.h"
#include "apps/registry/registry_tool.h"
#include "apps/subcommands.h"
#include "group_of_members.h"
#include "support/option_text.h"

namespace quorate::blackbox {
namespace {

using Words = std::set<std::string>;
using Row = std::vector<std::string>;

/// Splits a Markdown table row into cells. An escaped pipe does not end a cell.
Row cells_of(const std::string& line) {
    Row row;
    std::string cell;
    for (std::size_t i = 1; i < line.size(); ++i) {
        if (line[i] == '\\' && line[i + 1] == '|') {
            cell += line[++i];
        } else if (line[i] == '|') {
            row.push_back(std::exchange(cell, ""));
        } else {
            cell += line[i];
        }
    }
    return row;
}

/// Returns the table rows of the section `heading`, without header rows.
std::vector<Row> rows_below(const std::string& heading, const char* file = COMMAND_LINE_PAGE) {
    std::ifstream page(file);
    std::vector<Row> rows;
    bool inside = false;
    for (std::string line; std::getline(page, line);) {
        if (line.starts_with('#')) inside = line.substr(line.find(' ') + 1) == heading;
        if (inside && line.starts_with("| `")) rows.push_back(cells_of(line));
    }
    EXPECT_FALSE(rows.empty()) << heading;
    return rows;
}

/// Returns the code spans in `cell`.
Words code_in(const std::string& cell) {
    static const std::regex code("`([^`]+)`");
    Words words;
    for (std::sregex_iterator i(cell.begin(), cell.end(), code), end; i != end; ++i) {
        words.insert((*i)[1]);
    }
    return words;
}
std::string first_code(const Row& row) {
    const Words words = code_in(row.front());
    return words.empty() ? "" : *words.begin();
}
Words first_cells(const std::string& heading) {
    Words words;
    for (const Row& row : rows_below(heading)) words.insert(first_code(row));
    return words;
}

/// Maps each option's name to its default value.
using Options = std::map<std::string, std::string>;

/// Returns the rows of `quorate member`, including its limits, whose page has the fields' names.
std::vector<Row> rows_of_member() {
    std::vector<Row> rows = rows_below("quorate member");
    for (const Row& row : rows_below("Configurable limits", LIMITS_PAGE))
        rows.push_back({"`--" + support::plain_option_name(first_code(row)) + "`", row.at(2)});
    return rows;
}

Options documented_options(const std::string& heading) {
    Options options;
    for (const Row& row : heading == "quorate member" ? rows_of_member() : rows_below(heading)) {
        const Words value = code_in(row.at(1));
        for (const std::string& name : code_in(row.front()))
            options[name] = value.empty() ? "" : *value.begin();
    }
    return options;
}

Options options_of(const std::string& subcommand) {
    const std::string help = run({subcommand, "--help"}).output;
    static const std::regex option(
        R"(\n  (?:-\w \[ )?(--[a-z-]+)(?: \])?(?: arg| \[=arg\(=\w+\)\])?(?: \(=([^)]*)\))?)");
    Options options;
    for (std::sregex_iterator i(help.begin(), help.end(), option), end; i != end; ++i) {
        options[(*i)[1]] = (*i)[2];
    }
    EXPECT_EQ(options.erase("--help"), 1U) << "the page states that every subcommand has it";
    return options;
}

TEST(Reference, documents_every_subcommand) {
    const std::string help = run({"--help"}).output;
    static const std::regex subcommand(R"(\n  ([a-z][a-z-]*)  )");
    Words all;
    for (std::sregex_iterator i(help.begin(), help.end(), subcommand), end; i != end; ++i) {
        all.insert((*i)[1]);
    }
    EXPECT_EQ(first_cells("Subcommands"), all);
}

/// Returns the lines of `text` after the first `marker`, up to the next line that matches `end`.
/// Returns an empty string if `text` does not contain `marker`.
std::string section_after(const std::string& text, const std::string& marker,
                          const std::regex& end) {
    const std::size_t position = text.find(marker);
    if (position == std::string::npos) return "";
    std::istringstream lines(text.substr(position + marker.size()));
    std::string section;
    for (std::string line; std::getline(lines, line) && !std::regex_match(line, end);) {
        section += line + '\n';
    }
    return section;
}

TEST(Reference, every_subcommand_has_its_own_description_and_an_example) {
    const std::regex blank_line("");
    const std::regex heading(R"(\S.*:)");
    std::map<std::string, std::string> subcommand_by_description;
    for (const apps::Subcommand& subcommand : apps::subcommands()) {
        const std::string name(subcommand.name);
        const std::string help = run({name, "--help"}).output;
        SCOPED_TRACE(help);

        // The description starts with the paragraph that follows the usage lines.
        const std::string description = section_after(help, "\n\n", blank_line);
        EXPECT_TRUE(description.ends_with(".\n")) << name << " has no description";
        const auto [first, is_unique] = subcommand_by_description.emplace(description, name);
        EXPECT_TRUE(is_unique) << name << " has the same description as " << first->second;

        // The word boundary keeps `quorate members` from counting as an example of `member`.
        const std::string examples = section_after(help, "\nExamples:\n", heading);
        EXPECT_TRUE(std::regex_search(examples, std::regex("quorate " + name + "\\b")))
            << name << " has no example that runs it";
    }
    EXPECT_FALSE(subcommand_by_description.empty());
}

TEST(Reference, documents_every_exit_status) {
    Words all;
    for (const auto& status : apps::exit_statuses) all.insert(std::to_string(status.code));
    EXPECT_EQ(first_cells("Exit status"), all);
}

TEST(Reference, documents_every_option_and_its_default) {
    const Options member = options_of("member");
    EXPECT_EQ(documented_options("quorate member"), member);
    EXPECT_EQ(documented_options("quorate demo"), options_of("demo"));
    EXPECT_EQ(documented_options("quorate bench"), options_of("bench"));
    for (const std::string subcommand : {"doctor", "run"}) {
        Options more = options_of(subcommand);
        for (const auto& [option, value] : member) EXPECT_EQ(more.erase(option), 1u) << option;
        EXPECT_EQ(documented_options("quorate " + subcommand), more);
    }
    Options asking = options_of("watch");
    EXPECT_EQ(documented_options("quorate status, members, watch, elections"), asking);
    asking.erase("--interval-ms");
    for (const char* name : {"members", "elections", "polls", "groups"})
        EXPECT_EQ(options_of(name), asking);
    Options status = documented_options("Readiness");
    status.insert(asking.begin(), asking.end());
    EXPECT_EQ(options_of("status"), status);
    for (const std::string name : {"page", "switchover", "maintenance", "history"}) {
        Options all = documented_options("quorate " + name);
        all.insert(asking.begin(), asking.end());
        if (name == "page") all.erase("--json");
        EXPECT_EQ(options_of(name), all);
    }
    Options of_survivor = documented_options("quorate continue-alone");
    of_survivor.insert(asking.begin(), asking.end());
    EXPECT_EQ(options_of("continue-alone"), of_survivor);
    Options registry = options_of("registry");
    registry.erase("--interval-ms");
    for (const auto& [option, value] : asking) EXPECT_EQ(registry.erase(option), 1u) << option;
    EXPECT_EQ(documented_options("quorate registry"), registry);
}

template <std::size_t... I>
std::vector<Event> one_of_each(std::index_sequence<I...>) {
    return {Event(std::in_place_index<I>)...};
}

/// Runs a member to collect the fields of the events that only the executable emits.
void take_events_of_the_executable(std::map<std::string, Words>& all) {
    Words awaited{"metrics", "registry", "node", "lock_granted", "lock_lost"};
    Process process(member_arguments("alone", {"--size", "1", "--metrics", "127.0.0.1:0"}));
    process.write("view /a\nlock /b\n");
    // An ephemeral node cannot have children, so this lock fails with lock_lost.
    process.write("announce /c\nlock /c/d\n");
    process.await([&](const Json& json) {
        const std::string event = json["event"];
        if (awaited.erase(event) == 1) {
            for (const auto& [field, value] : json.items()) all[event].insert(field);
            for (const char* common : {"event", "t_ns", "group"}) all[event].erase(common);
        }
        return awaited.empty();
    });
    EXPECT_EQ(awaited, Words{}) << "these did not come";
}

TEST(Reference, documents_every_event_with_its_fields) {
    std::vector<Event> events = one_of_each(std::make_index_sequence<std::variant_size_v<Event>>());
    // Add variants that include the optional fields.
    Message message;
    message.ordered = message.from_leader = true;
    MessageToMember direct;
    direct.from_leader = true;
    VoteRequest action;
    action.subject = Subject::action;
    VoteRequest proposal;
    proposal.machine = "ledger";
    VoteResult unsynchronised;
    unsynchronised.unsynchronised = {MemberId{}};
    unsynchronised.undecided = {"anna"};
    unsynchronised.min_yes_unreachable = true;
    events.insert(events.end(), {message, direct, action, proposal, unsynchronised});
    std::map<std::string, Words> all;
    for (const Event& event : events) {
        const auto described = apps::describe_event(event);
        if (!described) continue;
        Words& fields = all[(*described)["event"]];
        for (const auto& [field, value] : described->items()) {
            if (field != "event") fields.insert(field);
        }
    }
    take_events_of_the_executable(all);
    const apps::Json failure = apps::describe_failure({}, "", "");
    for (const auto& [field, value] : failure.items()) {
        if (field != "event") all["reply"].insert(field);
    }
    std::map<std::string, Words> documented;
    for (const Row& row : rows_below("Events")) documented[first_code(row)] = code_in(row.at(1));
    EXPECT_EQ(documented, all);
}

TEST(Reference, documents_every_registry_operation) {
    Words all;
    std::istringstream help(apps::registry_help());
    for (std::string line; std::getline(help, line);) {
        const std::string form = line.substr(2);  // skip the indent; two spaces end the synopsis
        all.insert(form.substr(0, form.find("  ")));
    }
    EXPECT_EQ(first_cells("Registry operations"), all);
}

Words fields_of(const Json& object) {
    Words fields;
    for (const auto& [field, value] : object.items()) fields.insert(field);
    return fields;
}
Words fields_below(const std::string& heading) {
    Words fields;
    for (const Row& row : rows_below(heading)) fields.merge(code_in(row.front()));
    return fields;
}

TEST(Reference, documents_every_output_field_of_quorate_inspect) {
    const auto folder =
        std::filesystem::temp_directory_path() / ("quorate-reference-" + std::to_string(getpid()));
    {
        Process alone(member_arguments("alone", {"--size", "1", "--data-dir", folder}));
        EXPECT_FALSE(alone.await_event("leader_elected").is_null());
        alone.kill();
    }
    for (const auto& file : std::filesystem::directory_iterator(folder)) {
        if (!file.path().filename().string().starts_with("log-")) continue;
        std::fstream(file.path(), std::ios::in | std::ios::out | std::ios::binary).write("?", 1);
    }
    const Ended ended = run({"inspect", "--data-dir", folder, "--json"});
    std::filesystem::remove_all(folder);
    EXPECT_EQ(ended.status, 73) << ended.errors;
    const Json told = Json::parse(ended.output);
    EXPECT_EQ(fields_below("Output of inspect"), fields_of(told));
    Words of_a_file;
    for (const Json& file : told["files"]) of_a_file.merge(fields_of(file));
    EXPECT_EQ(fields_below("File fields of inspect"), of_a_file);
}

TEST(Reference, documents_every_output_field_for_a_backup) {
    const Ended ended = run({"inspect", "--input", SAMPLE_BACKUP, "--json"});
    ASSERT_EQ(ended.status, 0) << ended.errors;
    EXPECT_EQ(fields_below("Fields of a backup"), fields_of(Json::parse(ended.output)));
}

TEST(Reference, documents_every_error_code) {
    Words all;
    for (int code = 0; code <= static_cast<int>(ErrorCode::unusable_data); ++code) {
        const auto error = static_cast<ErrorCode>(code);
        // These errors are reported by an exit status, never in a reply.
        if (error == ErrorCode::no_answer || error == ErrorCode::not_permitted ||
            error == ErrorCode::unusable_data) {
            continue;
        }
        all.insert(std::string(apps::error_word(error)));
    }
    std::ostringstream page;
    page << std::ifstream(COMMAND_LINE_PAGE).rdbuf();
    EXPECT_EQ(code_in(section_after(page.str(), "### Errors\n", std::regex("#.*"))), all);
}

TEST(Reference, documents_every_command_with_its_reply_fields) {
    std::map<std::string, Words> documented;
    Words forms;
    for (const Row& row : rows_below("Commands")) {
        const std::string form = first_code(row);
        forms.insert(form);
        documented[form.substr(0, form.find(' '))] = code_in(row.at(2));
    }
    documented["status"] = fields_below("Fields of status");

    GroupOfMembers group(1, {"--clock", "monotonic"});
    Words real_forms;
    const Json help = group[0].ask("help");
    for (const Json& each : help["commands"]) {
        const std::string arguments = each["arguments"];
        real_forms.insert(each["command"].get<std::string>() + (arguments.empty() ? "" : " ") +
                          arguments);
    }
    EXPECT_EQ(forms, real_forms);

    std::map<std::string, Words> replies;
    const auto take_from = [&](Member& member, const std::string& line) {
        const Json reply = member.ask(line);
        EXPECT_EQ(reply["ok"], true) << line << ": " << reply;
        Words& fields = replies[reply.value("command", "")];
        for (const auto& [field, value] : reply.items()) fields.insert(field);
        for (const char* common : {"event", "t_ns", "group", "command", "seq", "ok"}) {
            EXPECT_EQ(fields.erase(common), 1u) << reply;
        }
        return reply;
    };
    const auto take = [&](const std::string& line) { return take_from(group[0], line); };
    for (const char* line :
         {"send x", "send-ordered x", "send-leader x", "send-member m0 x", "status", "help", "sync",
          "resize 1", "retime 50 200 300 1000", "transfer m0"}) {
        take(line);
    }
    group[0].process.await_event("message_to_member");
    take("reply x");
    take("request-vote majority 20000 t");
    group[0].process.await_event("vote_requested");
    take("vote yes");
    group[0].write_command("ask m0 20000 t");
    const std::uint64_t asked = group[0].commands;
    const Json question = group[0].process.await_event("question");
    group[0].write_command("answer " + question["question"].get<std::string>().substr(0, 12) +
                           " t");
    // The replies to `ask` and `answer` arrive in either order.
    std::map<std::uint64_t, Json> both;
    group[0].process.await([&](const Json& json) {
        if (json["event"] == "reply") both[json["seq"]] = json;
        return both.size() == 2;
    });
    EXPECT_EQ(both[asked]["data"], "t") << both[asked];
    EXPECT_EQ(both[asked + 1]["ok"], true) << both[asked + 1];
    replies["answer"] = {};
    replies["ask"] = {"data"};
    for (const char* line : {"publish t x", "subscribe t", "set-property zone north", "create /a 1",
                             "get /a", "set --version 0 /a 2", "view /a", "unview /a",
                             R"(transaction [{"do": "check", "path": "/a", "version": 1}])",
                             "remove /a", "announce /b 1", "withdraw /b", "lock /c", "unlock /c"}) {
        take(line);
    }
    const Json action = take("request-action majority 20000 60000 t");
    take("cancel " + action["poll"].get<std::string>().substr(0, 12));
    take("ready on");
    GroupOfMembers pair(2, {"--pair"});
    ASSERT_EQ(pair[0].ask("sync")["ok"], true);
    pair[1].process.kill();
    take_from(pair[0], "continue-alone");
    take("leave");
    EXPECT_EQ(documented, replies);
}

}  // namespace
}  // namespace quorate::blackbox
