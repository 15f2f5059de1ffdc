#include "apps/query/query_output.h"

#include <algorithm>
#include <sstream>

#include "apps/common/budget_output.h"
#include "apps/common/clock_output.h"
#include "apps/common/encoding.h"
#include "apps/common/level_output.h"
#include "apps/common/machine_output.h"
#include "apps/common/option_words.h"
#include "apps/common/path_output.h"
#include "apps/common/transfer_output.h"
#include "apps/common/verdict.h"
#include "apps/common/wall_time.h"
#include "support/milliseconds.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace {

std::string short_id(MemberId id) {
    return apps::short_id(id.hex());
}

std::string name_in(const std::vector<MemberInfo>& members, MemberId id) {
    for (const MemberInfo& member : members) {
        if (member.id == id) return member.name;
    }
    return "";
}

/// "m1 (1a2b3c4d)", or the digits alone where the name is not known.
std::string who(const std::string& name, MemberId id) {
    if (!id) return "none";
    return name.empty() ? short_id(id) : name + " (" + short_id(id) + ")";
}

Json describe_vote(const ElectionVote& vote) {
    return {{"voter", vote.voter.hex()},
            {"voter_name", vote.voter_name},
            {"candidate", vote.candidate.hex()},
            {"term", vote.term},
            {"pre_vote", vote.pre_vote},
            {"answer", to_string(vote.answer)},
            {"after_us", vote.after.count() / 1000}};
}

std::string title_of(const ElectionRecord& election) {
    switch (election.outcome) {
        case ElectionOutcome::elected:
            return who(election.leader_name, election.leader) + " was elected";
        case ElectionOutcome::kept:
            return who(election.leader_name, election.leader) + " remained the leader";
        case ElectionOutcome::given_up:
            return "this member left the group's incarnation before a leader was elected";
    }
    return "";
}

std::string_view reason_of(ElectionTrigger trigger) {
    switch (trigger) {
        case ElectionTrigger::unknown:
            return "not observed by this member";
        case ElectionTrigger::timeout:
            return "no heartbeat from the leader within the election timeout (timeout)";
        case ElectionTrigger::leader_dead:
            return "the leader was known to have stopped or crashed (leader_dead)";
        case ElectionTrigger::transfer:
            return "leadership was transferred (transfer)";
        case ElectionTrigger::founding:
            return "the group was founded (founding)";
    }
    return "";
}

std::size_t characters_in(std::string_view utf8) {
    return static_cast<std::size_t>(
        std::ranges::count_if(utf8, [](char byte) { return (byte & 0xc0) != 0x80; }));
}

std::string how_it_is(const FoundGroup& group) {
    if (group.leaderless) return "leaderless (kind membership)";
    if (!group.incarnation) return "waiting for more members";
    if (!group.quorum) return "no quorum";
    if (!group.leader) return "no leader";
    const std::string name = name_in(group.members, group.leader);
    return "led by " + (name.empty() ? short_id(group.leader) : name);
}

/// Returns the state and its details, such as "failed (the program has ended), 1 restart".
std::string readable_program(const standby::ProgramStatus& program, const Screen& screen) {
    using standby::ProgramState;
    const bool is_well =
        program.state == ProgramState::active || program.state == ProgramState::ready;
    const Colour colour = is_well                                 ? Colour::green
                          : program.state == ProgramState::failed ? Colour::red
                                                                  : Colour::yellow;
    return screen.paint(colour, to_string(program.state)) + support::escaped(details_of(program));
}

/// Returns nullopt for a group that has no programs and is no pair.
std::optional<standby::Assessment> assess_redundancy(const GroupStatus& status) {
    auto programs = standby::assess(status);
    if (programs && programs->needs_tie_breaker) programs->problem += " (--tie-breaker)";
    return programs ? programs : standby::assess_pair(status);
}

/// Returns the lines of `quorate status` about the redundancy and the programs, if there are any.
std::string readable_standby(const GroupStatus& status, const Screen& screen) {
    const auto assessed = assess_redundancy(status);
    if (!assessed) return "";
    const Colour colour = assessed->redundancy == standby::Redundancy::good   ? Colour::green
                          : assessed->redundancy == standby::Redundancy::down ? Colour::red
                                                                              : Colour::yellow;
    std::string text =
        "redundancy   " + screen.paint(colour, to_string(assessed->redundancy)) +
        (assessed->problem.empty() ? "" : ": " + support::escaped(assessed->problem)) + '\n';
    for (const MemberInfo& member : status.members) {
        if (const auto program = standby::program_of(member, status))
            text +=
                "program      " + member.name + ": " + readable_program(*program, screen) + '\n';
    }
    return text;
}

}  // namespace

bool is_stale(const GroupStatus& status) {
    return status.incarnation && !status.quorum;
}

std::vector<Json> describe_groups(const std::vector<FoundGroup>& groups) {
    std::vector<Json> all;
    for (const FoundGroup& group : groups) {
        Json members = Json::array();
        for (const MemberInfo& member : group.members) {
            members.push_back({{"id", member.id.hex()},
                               {"name", member.name},
                               {"role", to_string(member.role)},
                               {"endpoint", member.endpoint}});
        }
        all.push_back({{"group", group.group},
                       {"incarnation", id_or_null(group.incarnation)},
                       {"leaderless", group.leaderless},
                       {"quorum", group.quorum},
                       {"leader", id_or_null(group.leader)},
                       {"leader_name", name_in(group.members, group.leader)},
                       {"members", std::move(members)}});
    }
    return all;
}

std::string readable_groups(const std::vector<FoundGroup>& groups, const InspectorOptions& looked) {
    if (groups.empty()) {
        return (looked.group.empty() ? "no groups found" : "group " + looked.group + " not found") +
               (looked.beacon.empty() ? "" : " on the beacon " + looked.beacon) +
               ": pass the members' beacon address with --beacon, or a member's address with "
               "--seed\n";
    }
    std::ostringstream text;
    for (const FoundGroup& group : groups) {
        const std::size_t count = group.members.size();
        text << group.group << "  " << count << (count == 1 ? " member, " : " members, ")
             << how_it_is(group) << '\n';
        std::size_t width = 0;
        for (const MemberInfo& member : group.members)
            width = std::max(width, characters_in(member.name));
        for (const MemberInfo& member : group.members) {
            text << "    " << member.name
                 << std::string(width + 2 - characters_in(member.name), ' ') << member.endpoint;
            if (member.role != Role::member) text << "  " << to_string(member.role);
            text << '\n';
        }
    }
    return text.str();
}

Json describe_status(const InspectedStatus& inspected) {
    Json json{{"group", inspected.group},
              {"name", inspected.name},
              {"endpoint", inspected.status.endpoint}};
    add_status(json, inspected.status);
    json["size"] = inspected.status.size;
    json["pair"] = inspected.status.pair;
    json["stale"] = is_stale(inspected.status);
    json["missing"] = inspected.missing;
    json["missing_members"] = Json::array();
    for (const MissingMember& member : inspected.missing_members) {
        json["missing_members"].push_back(
            {{"name", member.name},
             {"endpoint", member.endpoint},
             {"problem",
              member.problem.empty() ? Json() : Json(translate_option_names(member.problem))}});
    }
    if (!inspected.machines.empty()) json["machines"] = describe_machines(inspected.machines);
    if (!inspected.budgets.empty()) json["budgets"] = describe_budgets(inspected);
    json["leader_name"] = name_in(inspected.status.members, inspected.status.leader);
    if (!inspected.status.beacon_problem.empty()) {
        json["beacon_problem"] = inspected.status.beacon_problem;
    }
    json["paths"] = Json::array();
    for (const PathStatus& path : inspected.paths) json["paths"].push_back(describe_path(path));
    for (const TransferStatus& transfer : inspected.transfers)
        json["transfers"].push_back(describe_transfer(transfer));
    if (!inspected.datagram_problem.empty()) json["datagram_problem"] = inspected.datagram_problem;
    const GroupStatus& status = inspected.status;
    for (std::size_t i = 0; i < status.members.size(); ++i) {
        if (const auto program = standby::program_of(status.members[i], status))
            add_program(json["members"][i], *program);
        if (standby::is_tie_breaker(status.members[i])) json["members"][i]["tie_breaker"] = true;
    }
    if (const auto assessed = assess_redundancy(status)) {
        json["standby"] = {
            {"redundancy", to_string(assessed->redundancy)},
            {"problem", assessed->problem.empty() ? Json() : Json(assessed->problem)},
            {"active", assessed->active.empty() ? Json() : Json(assessed->active)},
            {"ready", assessed->ready}};
    }
    json.update(describe_verdict(health::diagnose(inspected)));
    return json;
}

std::string readable_status(const InspectedStatus& inspected, const Screen& screen) {
    const GroupStatus& status = inspected.status;
    // A group without a leader by design is in no incarnation, and lacks nothing.
    const bool is_leaderless = status.state != State::outside && !status.incarnation;
    const auto judged = [&](bool is_well, const std::string& words) {
        const std::string line = support::escaped(words);
        return is_leaderless ? line : screen.paint(is_well ? Colour::green : Colour::red, line);
    };
    std::ostringstream text;
    text << "group        " << screen.paint(Colour::bold, inspected.group) << '\n'
         << "member       " << who(inspected.name, status.id) << " at " << status.endpoint << '\n'
         << "state        " << to_string(status.state) << (status.lease ? ", holds the lease" : "")
         << '\n'
         << "leader       "
         << judged(static_cast<bool>(status.leader),
                   who(name_in(status.members, status.leader), status.leader))
         << '\n'
         << "term         " << status.term << ", epoch " << status.epoch << '\n'
         << "incarnation  " << (status.incarnation ? status.incarnation.hex() : "none") << '\n'
         << "committed    up to index " << status.commit_index << '\n'
         << readable_protocol_level("protocol     ", status) << "quorum       "
         << judged(status.quorum, status.quorum ? "yes" : "no") << '\n'
         << "may_fail     " << status.may_fail << '\n'
         << "size         " << status.size << (status.pair ? ", a pair" : "") << '\n'
         << "members      " << status.members.size() << '\n';
    if (is_stale(status)) text << "stale        " << judged(false, stale_view) << '\n';
    text << readable_standby(status, screen);
    for (const MemberInfo& member : status.members) {
        if (standby::is_tie_breaker(member)) text << "tie-breaker  " << member.name << '\n';
    }
    if (status.clock_offset)
        text << "clock        " << readable_clock_offset(status) << " from the majority's\n";
    for (const MachineStatus& machine : inspected.machines) {
        text << "machine      " << readable_machine(machine) << '\n';
        for (const ReplicaStatus& replica : machine.replicas)
            text << "  replica    " << support::escaped(readable_replica(replica)) << '\n';
    }
    for (const BudgetStatus& budget : inspected.budgets) {
        text << "budget       " << readable_budget(budget) << '\n';
        for (const health::Holder& holder : health::holders_of(budget, status))
            text << "  holder     " << support::escaped(readable_holder(holder)) << '\n';
    }
    for (const TransferStatus& transfer : inspected.transfers)
        text << "transfer     " << readable_transfer(transfer) << '\n';
    for (const PathStatus& path : inspected.paths)
        text << "path         to " << readable_path(path) << '\n';
    return text.str();
}

std::vector<Json> describe_members(const InspectedStatus& inspected) {
    std::vector<Json> all;
    for (const MemberInfo& member : inspected.status.members) {
        all.push_back({{"group", inspected.group},
                       {"id", member.id.hex()},
                       {"name", member.name},
                       {"role", to_string(member.role)},
                       {"voter", member.voter},
                       {"alive", member.alive},
                       {"leader", member.id == inspected.status.leader},
                       {"endpoint", member.endpoint}});
        if (const auto program = standby::program_of(member, inspected.status))
            add_program(all.back(), *program);
        if (standby::is_tie_breaker(member)) all.back()["tie_breaker"] = true;
        if (is_stale(inspected.status)) all.back()["stale"] = true;
    }
    return all;
}

std::string readable_members(const InspectedStatus& inspected, const Screen& screen) {
    if (inspected.status.members.empty())
        return "no members: this member has not joined its group\n";
    std::ostringstream text;
    for (const MemberInfo& member : inspected.status.members) {
        text << member.id.hex() << "  " << member.name << "  " << to_string(member.role)
             << (member.voter ? ", voter" : "")
             << (standby::is_tie_breaker(member) ? ", tie-breaker" : "")
             << (member.id == inspected.status.leader ? ", " + screen.paint(Colour::green, "leader")
                                                      : "")
             << (member.alive ? "" : ", " + screen.paint(Colour::red, "silent"))
             << (member.endpoint.empty() ? "" : "  " + member.endpoint);
        if (const auto program = standby::program_of(member, inspected.status))
            text << "  program " << readable_program(*program, screen);
        text << '\n';
    }
    return text.str();
}

std::vector<Json> describe_elections(const InspectedElections& inspected) {
    std::vector<Json> all;
    for (const ElectionRecord& election : inspected.elections) {
        Json votes = Json::array();
        for (const ElectionVote& vote : election.votes) votes.push_back(describe_vote(vote));
        all.push_back({{"group", inspected.group},
                       {"seen_by", inspected.id.hex()},
                       {"number", election.number},
                       {"outcome", to_string(election.outcome)},
                       {"trigger", to_string(election.trigger)},
                       {"term", election.term},
                       {"leader", id_or_null(election.leader)},
                       {"leader_name", election.leader_name},
                       {"previous_leader", id_or_null(election.previous_leader)},
                       {"previous_leader_name", election.previous_leader_name},
                       {"campaigned", election.campaigned},
                       {"began_ns", election.began_ns},
                       {"took_us", election.took.count() / 1000},
                       {"votes", std::move(votes)},
                       {"votes_left_out", election.votes_left_out}});
    }
    return all;
}

std::string readable_elections(const InspectedElections& inspected) {
    if (inspected.elections.empty()) return "this member has seen no elections\n";
    std::ostringstream text;
    for (const ElectionRecord& election : inspected.elections) {
        text << wall_time(election.began_ns) << "  term " << election.term << ": "
             << title_of(election) << ", after " << support::in_ms(election.took, 3) << '\n'
             << "    cause: " << reason_of(election.trigger);
        if (election.previous_leader) {
            text << "; previous leader: "
                 << who(election.previous_leader_name, election.previous_leader);
        }
        text << '\n';
        for (const ElectionVote& vote : election.votes) {
            text << "    " << support::in_ms(vote.after, 3) << "  "
                 << who(vote.voter_name, vote.voter)
                 << (vote.answer == VoteAnswer::granted ? " voted for " : " did not vote for ")
                 << short_id(vote.candidate) << " in term " << vote.term
                 << (vote.pre_vote ? " (pre-vote)" : "");
            if (vote.answer != VoteAnswer::granted) text << ": " << to_string(vote.answer);
            text << '\n';
        }
        if (election.votes_left_out > 0) {
            text << "    and " << election.votes_left_out << " more votes\n";
        }
    }
    return text.str();
}

std::vector<Json> describe_polls(const InspectedPolls& inspected) {
    std::vector<Json> all;
    for (const PollRecord& poll : inspected.polls) {
        Json ballots = Json::array();
        for (const PollBallot& ballot : poll.ballots) {
            ballots.push_back({{"voter", ballot.voter.hex()},
                               {"voter_name", ballot.voter_name},
                               {"answer", to_string(ballot.answer)},
                               {"late", ballot.late}});
        }
        Json line{{"group", inspected.group},
                  {"seen_by", inspected.id.hex()},
                  {"poll", poll.poll.hex()},
                  {"subject", to_string(poll.subject)},
                  {"topic", describe_bytes(poll.topic)},
                  {"topic_bytes", poll.topic_bytes},
                  {"requester", id_or_null(poll.requester)},
                  {"requester_name", poll.requester_name},
                  {"kind", to_string(poll.kind)},
                  {"min_yes", poll.min_yes},
                  {"opened_ns", poll.opened_ns},
                  {"took_us", poll.took.count() / 1000},
                  {"outcome", poll.outcome ? to_string(*poll.outcome) : "open"},
                  {"yes", poll.yes_votes},
                  {"no", poll.no_votes},
                  {"electorate", poll.electorate},
                  {"undecided", poll.undecided},
                  {"reason", poll.reason},
                  {"ballots", std::move(ballots)}};
        if (poll.subject == Subject::action) {
            line["at_ns"] = poll.at.count();
            line["clock"] = to_string(poll.clock);
            line["tolerance_us"] = poll.tolerance.count() / 1000;
            line["fate"] = to_string(poll.fate);
            line["lateness_us"] = poll.lateness ? Json(poll.lateness->count() / 1000) : Json();
        }
        all.push_back(std::move(line));
    }
    return all;
}

std::string readable_polls(const InspectedPolls& inspected) {
    if (inspected.polls.empty()) return "this member has seen no polls\n";
    std::ostringstream text;
    for (const PollRecord& poll : inspected.polls) {
        text << (poll.opened_ns != 0 ? wall_time(poll.opened_ns) : "before the restart")
             << (poll.subject == Subject::action ? "  action " : "  vote ")
             << apps::short_id(poll.poll.hex()) << ' '
             << support::escaped(describe_bytes(poll.topic).dump())
             << (poll.topic_bytes > poll.topic.size() ? "...: " : ": ")
             << (poll.outcome ? to_string(*poll.outcome) : "open") << '\n';
        // A member that has restarted or lagged may know only the agreed action.
        if (poll.requester) {
            text << "    requested by " << who(poll.requester_name, poll.requester) << ": "
                 << to_string(poll.kind) << " of " << poll.electorate;
            if (poll.min_yes > 0) text << ", min_yes " << poll.min_yes;
            text << "; " << poll.yes_votes << " yes, " << poll.no_votes << " no\n";
        }
        for (const PollBallot& ballot : poll.ballots) {
            text << "    " << who(ballot.voter_name, ballot.voter) << ": "
                 << to_string(ballot.answer)
                 << (ballot.late ? " (too late to be counted)\n" : "\n");
        }
        if (!poll.undecided.empty() && poll.outcome != Outcome::yes) {
            const char* separator = "    no vote from: ";
            for (const std::string& name : poll.undecided)
                text << std::exchange(separator, ", ") << support::escaped(name);
            text << '\n';
        }
        if (poll.fate != ActionFate::none) {
            text << "    action at " << inspected.name << ": " << to_string(poll.fate)
                 << (poll.lateness ? ", " + support::in_ms(*poll.lateness, 3) + " late\n" : "\n");
        }
        if (!poll.reason.empty()) text << "    reason: " << support::escaped(poll.reason) << '\n';
    }
    return text.str();
}

std::string readable_history(const standby::Switchovers& history) {
    if (history.empty()) return "no switch-overs are recorded\n";
    std::string text;
    for (const standby::Switchover& entry : history) {
        text +=
            support::escaped(wall_time(entry.time_ms * 1'000'000) + "  " +
                             (entry.from.empty() ? "" : entry.from + " -> ") + entry.to + "  " +
                             std::string(to_string(entry.cause)) +
                             (entry.detail.empty() ? "" : ": " + entry.detail) +
                             (entry.key.empty() ? "" : ", ordered with the key " + entry.key) +
                             (entry.count > 1 ? "  (the last of " + std::to_string(entry.count) +
                                                    " in a crash loop)"
                                              : "")) +
            '\n';
    }
    return text;
}

Json describe_data(const InspectedNode& node) {
    return node.withheld ? Json() : describe_bytes(node.data);
}

Json changes_between(const Json& before, const Json& now) {
    Json changes;
    for (const auto& [field, value] : now.items()) {
        if (field == "commit_index" || field == "machines" || field == "budgets" ||
            field == "paths")
            continue;
        const auto known = before.find(field);
        if (known == before.end() || *known != value) changes[field] = value;
    }
    return changes;
}

std::string json_line(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace) + '\n';
}

}  // namespace quorate::apps
