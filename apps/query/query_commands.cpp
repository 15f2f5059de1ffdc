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

/// Looks again and again: a member keeps nothing of who watches it.
class Watcher {
public:
    Watcher(Inspector& inspector, const InspectCommandOptions& options)
        : inspector_(inspector), options_(options) {}

    /// Until the reader of standard output is gone. An error if nobody answers the first time.
    Result<> run() {
        auto first = inspector_.status();
        if (!first) return first.error();
        tell("watching", describe_status(*first), *first);
        nodes_.poll(inspector_, first->status.commit_index);
        while (wait_for_next_poll(options_.interval)) look();
        return Done{};
    }

private:
    void look() {
        auto answer = inspector_.status();
        if (!answer) {
            if (!silent_)
                write({{"event", "silent"},
                       {"message", translate_option_names(answer.error().message)}});
            silent_ = true;
            return;
        }
        const Json now = describe_status(*answer);
        const Json changes = changes_between(known_, now);
        if (silent_ || !changes.is_null()) {
            tell(silent_ ? "answers" : "changed", changes, *answer);
        }
        silent_ = false;
        for (const Json& change : nodes_.poll(inspector_, answer->status.commit_index)) {
            write(change);
        }
    }
    void tell(const char* event, const Json& fields, const InspectedStatus& answer) {
        group_ = answer.group;
        known_ = describe_status(answer);
        Json line{{"event", event}};
        if (!fields.is_null()) line.update(fields);
        write(line);
    }
    void write(const Json& line) {
        std::cout << format_line(options_.json ? Style::json : Style::readable, group_, line)
                  << std::flush;
    }

    Inspector& inspector_;
    const InspectCommandOptions& options_;
    std::string group_;
    Json known_;
    KnownNodes nodes_;
    bool silent_ = false;
};

}  // namespace

int status_command(const Arguments& arguments) {
    return inspect("status", status_manual, arguments,
                   [](Inspector& inspector, const auto& options) -> Result<> {
                       const auto answer = inspector.status();
                       if (!answer) return answer.error();
                       if (options.json) {
                           std::cout << json_line(describe_status(*answer));
                       } else {
                           const Screen screen = Screen::of(STDOUT_FILENO);
                           std::cout << readable_status(*answer, screen);
                           auto findings = health::diagnose(*answer);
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
                   [](Inspector& inspector, const auto& options) -> Result<> {
                       const auto answer = inspector.elections();
                       if (!answer) return answer.error();
                       if (options.json) {
                           print(describe_elections(*answer));
                       } else {
                           std::cout << readable_elections(*answer);
                       }
                       return Done{};
                   });
}

int polls_command(const Arguments& arguments) {
    return inspect("polls", polls_manual, arguments,
                   [](Inspector& inspector, const auto& options) -> Result<> {
                       const auto answer = inspector.polls();
                       if (!answer) return answer.error();
                       if (options.json) {
                           print(describe_polls(*answer));
                       } else {
                           std::cout << readable_polls(*answer);
                       }
                       return Done{};
                   });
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
    return inspect("watch", watch_manual, arguments, [](Inspector& inspector, const auto& options) {
        return Watcher(inspector, options).run();
    });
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
