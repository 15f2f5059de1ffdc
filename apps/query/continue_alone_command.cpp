// quorate continue-alone: states that the other machine of a pair is off, so that the surviving
// member continues without it.
#include <iostream>
#include <map>

#include "apps/query/query_output.h"
#include "apps/query/query_runner.h"

namespace quorate::apps {

namespace {

/// Returns the address of the member that must continue. Unlike a query, the order must not go to
/// an arbitrary member, so a search succeeds only if it finds exactly one.
Result<std::string> find_survivor(const InspectCommandOptions& options) {
    if (!options.inspector.endpoint.empty()) return options.inspector.endpoint;
    if (!options.own_endpoint.empty()) return options.own_endpoint;
    const auto groups = find_groups(options.inspector);
    if (!groups) return groups.error();
    std::map<std::string, std::string> names_by_endpoint;
    for (const FoundGroup& group : *groups) {
        for (const MemberInfo& member : group.members) {
            if (member.role != Role::observer) names_by_endpoint[member.endpoint] = member.name;
        }
    }
    if (names_by_endpoint.size() == 1) return names_by_endpoint.begin()->first;
    if (names_by_endpoint.empty()) {
        return Error{ErrorCode::no_answer, "found no running member of " + options.inspector.group +
                                               ": name the survivor with --connect or --config"};
    }
    std::string found;
    for (const auto& [endpoint, name] : names_by_endpoint)
        found.append(found.empty() ? "" : ", ").append(name).append(" at ").append(endpoint);
    return Error{ErrorCode::bad_argument,
                 "several members of " + options.inspector.group + " are running (" + found +
                     "): switch the other machine off, and name the survivor with --connect or "
                     "--config"};
}

int order_to_continue_alone(const InspectCommandOptions& options) {
    const std::string command = "continue-alone";
    const auto survivor = find_survivor(options);
    if (!survivor) return end_with(command, survivor.error());
    InspectorOptions target = options.inspector;
    target.endpoint = *survivor;
    target.seeds.clear();
    const auto inspector = Inspector::open(target);
    if (!inspector) return end_with(command, inspector.error());
    const auto member = (*inspector)->status();
    if (!member) return end_with(command, member.error());
    const auto done = (*inspector)->continue_alone();
    if (!done) return end_with(command, done.error());
    const std::string who = member->name + " of " + member->group;
    if (const std::optional<Error>& refusal = done->error) {
        complain(command, who + ": " + refusal->message);
        return refusal->code == ErrorCode::bad_argument ? exit_usage : exit_not_seen;
    }
    const bool founded = !member->status.incarnation;
    if (options.json) {
        std::cout << json_line(
            {{"group", member->group}, {"name", member->name}, {"founded", founded}});
    } else {
        std::cout << who
                  << (founded ? " has founded the pair alone: its state is empty\n"
                              : " continues alone\n");
    }
    return exit_ok;
}

}  // namespace

int continue_alone_command(const Arguments& arguments) {
    return with_inspect_options("continue-alone", continue_alone_manual, arguments,
                                order_to_continue_alone);
}

}  // namespace quorate::apps
