// quorate status, members, watch, elections, history, groups: what running members know, asked
// from outside.
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "apps/common/option_words.h"
#include "apps/common/subcommand.h"
#include "apps/common/verdict.h"
#include "apps/query/known_nodes.h"
#include "apps/query/peer_findings.h"
#include "apps/query/query_options.h"
#include "apps/query/query_output.h"
#include "apps/query/query_runner.h"
#include "apps/query/reader_watch.h"
#include "standby/program_status.h"

namespace quorate::apps {

namespace {

void print(const std::vector<Json>& lines) {
    for (const Json& line : lines) std::cout << json_line(line);
}

/// Returns no_answer, which exits with 69, unless the member has joined and has a quorum.
Result<> check_ready(const InspectedStatus& inspected) {
    const GroupStatus& status = inspected.status;
    const bool has_joined = status.state != State::outside &&
                            std::ranges::count(status.members, status.id, &MemberInfo::id) > 0;
    const bool is_leaderless = !status.incarnation;  // such a group never has a quorum
    if (has_joined && (status.quorum || is_leaderless)) return Done{};
    return Error{ErrorCode::no_answer, inspected.name + " is not ready: it has " +
                                           (has_joined ? "no quorum in " : "not joined ") +
                                           inspected.group};
}

/// The roster shows no program once every controller has left. As on the page, the history of
/// switch-overs then identifies a standby group.
health::Background read_background(Inspector& inspector, const GroupStatus& status) {
    if (!status.incarnation || standby::assess(status)) return {};
    const auto read = inspector.registry(standby::switchovers_path);
    return {.has_programs = read && !read->nodes.empty() &&
                            !standby::decode_switchovers(read->nodes.front().data).empty()};
}

/// Polls the member until the reader of standard output is gone. Returns an error only if the first
/// query fails.
Result<> watch_member(Inspector& inspector, const InspectCommandOptions& options) {
    auto answer = inspector.status();
    if (!answer) return answer.error();
    std::string group = answer->group;
    const auto write = [&](Json line, const Json& fields = {}) {
        if (!fields.is_null()) line.update(fields);
        std::cout << format_line(options.json ? Style::json : Style::readable, group, line)
                  << std::flush;
    };
    Json known = describe_status(*answer);
    write({{"event", "watching"}}, known);
    KnownNodes nodes;
    nodes.poll(inspector, answer->status.commit_index);
    while (wait_for_next_poll(options.interval)) {
        const bool was_silent = !answer;
        answer = inspector.status();
        if (!answer && !was_silent)
            write(
                {{"event", "silent"}, {"message", translate_option_names(answer.error().message)}});
        if (!answer) continue;
        Json now = describe_status(*answer);
        if (const Json changes = changes_between(known, now); was_silent || !changes.is_null()) {
            group = answer->group;
            known = std::move(now);
            write({{"event", was_silent ? "answers" : "changed"}}, changes);
        }
        for (const Json& change : nodes.poll(inspector, answer->status.commit_index)) write(change);
    }
    return Done{};
}

/// Returns a function for inspect() that prints the response to `query`.
template <class Response>
auto printing(Result<Response> (Inspector::*query)(),
              std::vector<Json> (*describe)(const Response&),
              std::string (*readable)(const Response&)) {
    return [=](Inspector& inspector, const InspectCommandOptions& options) -> Result<> {
        const Result<Response> answer = (inspector.*query)();
        if (!answer) return answer.error();
        options.json ? print(describe(*answer)) : void(std::cout << readable(*answer));
        return Done{};
    };
}

}  // namespace

int status_command(const Arguments& arguments) {
    return inspect("status", status_manual, arguments,
                   [](Inspector& inspector, const auto& options) -> Result<> {
                       const auto answer = inspector.status();
                       if (!answer) return answer.error();
                       auto findings =
                           health::diagnose(*answer, read_background(inspector, answer->status));
                       if (options.json) {
                           Json line = describe_status(*answer);
                           line.update(describe_verdict(std::move(findings)));
                           std::cout << json_line(line);
                       } else {
                           const Screen screen = Screen::of(STDOUT_FILENO);
                           std::cout << readable_status(*answer, screen);
                           // A probe must not wait for unreachable peers.
                           if (!options.ready)
                               std::cout << diagnose_peers(*answer, options.inspector, findings);
                           std::cout << readable_verdict(std::move(findings), screen);
                       }
                       return options.ready ? check_ready(*answer) : Result<>(Done{});
                   });
}

int members_command(const Arguments& arguments) {
    return inspect("members", members_manual, arguments,
                   [](Inspector& inspector, const auto& options) -> Result<> {
                       const auto answer = inspector.status();
                       if (!answer) return answer.error();
                       if (options.json) {
                           print(describe_members(*answer));
                       } else {
                           std::cout << readable_members(*answer, Screen::of(STDOUT_FILENO));
                           if (is_stale(answer->status))
                               complain("members", std::string("warning: ") + stale_view);
                       }
                       return Done{};
                   });
}

int elections_command(const Arguments& arguments) {
    return inspect("elections", elections_manual, arguments,
                   printing(&Inspector::elections, describe_elections, readable_elections));
}

int polls_command(const Arguments& arguments) {
    return inspect("polls", polls_manual, arguments,
                   printing(&Inspector::polls, describe_polls, readable_polls));
}

int history_command(const Arguments& arguments) {
    return inspect("history", history_manual, arguments,
                   [](Inspector& inspector, const auto& options) -> Result<> {
                       const auto read = inspector.registry(standby::switchovers_path);
                       if (!read) return read.error();
                       const standby::Switchovers history = standby::decode_switchovers(
                           read->nodes.empty() ? "" : read->nodes.front().data);
                       if (!options.json) std::cout << readable_history(history);
                       for (const standby::Switchover& entry : history) {
                           if (options.json) std::cout << json_line(describe(entry));
                       }
                       return Done{};
                   });
}

int watch_command(const Arguments& arguments) {
    return inspect("watch", watch_manual, arguments, watch_member);
}

int groups_command(const Arguments& arguments) {
    return with_inspect_options("groups", groups_manual, arguments, [](const auto& options) {
        const auto found = find_groups(options.inspector);
        if (!found) return end_with("groups", found.error());
        if (options.json) {
            print(describe_groups(*found));
        } else {
            std::cout << readable_groups(*found, options.inspector);
        }
        return int{exit_ok};
    });
}

}  // namespace quorate::apps
