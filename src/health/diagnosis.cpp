#include "health/diagnosis.h"

#include <algorithm>
#include <array>

#include "health/holders.h"
#include "quorate/group.h"
#include "standby/program_status.h"

namespace quorate::health {

namespace {

constexpr auto all_kinds = std::to_array<Kind>({
    {"no_active_program", "programs", "Start or repair a program", "No program is active", true},
    {"no_quorum", "waiting", "Start or reconnect the other voters", "No quorum", true},
    {"not_joined", "waiting", "Start the other members", "No group yet", true},
    {"no_leader", "waiting", "Start or reconnect the other voters", "No leader", true},
    {"other_leader", "other leader", "Stop or rename one of the groups", "Split brain", true},
    {"machine_near_limit", "snapshots", "Repair its replicas", "Snapshots fail", true},
    {"no_ready_standby", "programs", "Start or repair a standby", "No standby is ready"},
    {"program_failed", "programs", "Read that member's log"},
    {"maintenance", "programs", "Run `quorate maintenance off` when the work is done"},
    {"fence_problem", "fence", "Check the fence command and its device"},
    {"redundancy_fault", "programs", "Correct that before you stop a member"},
    {"members_missing", "missing", "Start, reconnect or replace each of them"},
    {"member_refused", "spec", ""},
    {"member_silent", "missing", "Check that it is running and not stalled, and then the network"},
    {"no_failure_tolerance", "tolerance", "Restore the other voters before you stop one"},
    {"no_lease", "lease", "If this lasts, check the leader's load and its component"},
    {"silent_holder", "silent",
     "Move the lease with `quorate switchover`, or state component_timeout in the program"},
    {"waiting", "waiting", ""},
    {"disk_full", "disk", "Free space on that disk"},
    {"disk_stalled", "disk", "Check that disk before you stop another member"},
    {"clock_offset", "clock", "Check that host's time service"},
    {"keys_differ", "keys", "Add or revoke the same keys on every host"},
    {"beacon_problem", "beacon", "Run `quorate doctor` on that host"},
    {"no_datagrams", "datagrams", "Free the UDP port, and restart that member"},
    {"path_down", "network", "Check that the peer is running and not stalled, and then the link"},
    {"path_tcp_only", "network", "Run `quorate doctor`: packet loss can now cost the lease"},
    {"path_loss", "network", "Check that link's cables and load"},
    {"replica_problem", "replicas", "Read that member's log"},
    {"budget_holder_silent", "budgets", "Resume or restart that program"},
    {"budget_holder_hung", "budgets", "Resume or restart that program"},
    {"budget_holder_refused", "budgets", "Correct that holder's options"},
});

/// Collects the findings in one status.
struct Diagnosis {
    const InspectedStatus& inspected;
    const Background& background;
    const GroupStatus& status = inspected.status;
    const std::string& name = inspected.name;
    std::vector<Finding> findings = {};
    /// False for a peer, and for a standby group without an active program, whose leader is not
    /// meant to act.
    bool expects_lease = false;

    Finding& add(std::string_view kind, std::string cause) {
        const auto index = std::ranges::find(all_kinds, kind, &Kind::name) - all_kinds.begin();
        findings.push_back({&all_kinds.at(static_cast<std::size_t>(index)), std::move(cause)});
        return findings.back();
    }
    void add(std::string_view kind, const MemberInfo& member, const std::string& predicate) {
        Finding& finding = add(kind, member.name + predicate);
        if (member.id != status.id) finding.subject = {{"member", member.name}};
    }
    /// Adds a finding whose next step is the member's own advice, if it gives any.
    void add_wait(std::string_view kind, std::string cause) {
        Finding& finding = add(kind, std::move(cause));
        const std::string& advice = status.waiting_for;
        if (!advice.empty())
            finding.next_step = name + (advice.starts_with("for ") ? " waits " : ": ") + advice;
    }
    bool is_led() const { return status.quorum && status.leader; }

    void judge_group();
    void judge_outage();
    void judge_programs(const standby::Assessment& programs);
    void judge_attendance();
    void judge_data();
    void judge_member();
};

void Diagnosis::judge_group() {
    auto programs = standby::assess(status);
    if (!programs && background.has_programs) programs.emplace();
    if (programs) judge_programs(*programs);
    judge_outage();
    judge_attendance();
    judge_data();
    if (!is_led()) return;
    const std::string fault = programs || status.pair ? standby::find_hidden_fault(status) : "";
    if (!fault.empty()) add("redundancy_fault", "The redundancy is degraded: " + fault);
    // A group of one or two members can never tolerate a failure, so a warning would be permanent.
    if (status.may_fail == 0 && status.size > 2)
        add("no_failure_tolerance", "One more failure can cost the group its quorum");
    if (const auto pair = standby::assess_pair(status);
        pair && pair->redundancy == standby::Redundancy::degraded && pair->problem != fault)
        add("no_failure_tolerance", pair->problem);
    expects_lease = !programs || !programs->active.empty();
    const auto leader = std::ranges::find(status.members, status.leader, &MemberInfo::id);
    if (status.silent_holder && leader != status.members.end())
        add("silent_holder", *leader, " keeps the lease, but its component is silent");
}

/// A leaderless group has no incarnation, and needs neither a quorum nor a leader.
void Diagnosis::judge_outage() {
    const bool is_outside = status.state == State::outside;
    if (is_outside && (background.was_formed || background.has_programs)) {
        add_wait("no_quorum", "The group has lost its quorum, so it cannot make decisions");
    } else if (is_outside) {
        add_wait("not_joined", name + " has not joined the group");
    } else if (status.incarnation && !status.quorum) {
        add_wait("no_quorum", name + " has no quorum, so it cannot make decisions");
    } else if (status.incarnation && !status.leader) {
        add_wait("no_leader", "The group has a quorum, but no leader is known");
    }
}

void Diagnosis::judge_programs(const standby::Assessment& programs) {
    if (programs.redundancy == standby::Redundancy::down) {
        Finding& outage = add("no_active_program", "No program is active to drive the output");
        if (!status.quorum) outage.next_step = "Restore the quorum";
        if (programs.needs_tie_breaker)
            outage.next_step = "Set MemberOptions::tie_breaker on the leader, which runs none";
    } else if (programs.redundancy == standby::Redundancy::degraded && programs.ready.empty()) {
        add("no_ready_standby", "No standby is ready to take over from " + programs.active);
    }
    for (const MemberInfo& member : status.members) {
        const auto program = standby::program_of(member, status);
        if (!program || !member.alive) continue;  // a silent member counts as missing
        if (!program->fence.problem.empty())
            add("fence_problem", member, "'s fence: " + describe(program->fence));
        if (program->state == standby::ProgramState::failed)
            add("program_failed", member,
                " has failed" + standby::details_of({.reason = program->reason}));
        if (program->state == standby::ProgramState::maintenance)
            add("maintenance", member, " is in maintenance");
    }
}

void Diagnosis::judge_attendance() {
    std::vector<std::string> names;
    for (const MissingMember& member : inspected.missing_members) {
        names.push_back(member.name + " at " + member.endpoint);
        if (!member.problem.empty())
            add("member_refused", names.back() + " is refused").next_step = member.problem;
    }
    // The metrics have only the roster.
    std::uint32_t missing = status.incarnation ? status.size : 0;
    for (const MemberInfo& member : status.members) {
        const bool is_planned = status.incarnation && member.role != Role::observer;
        if (is_planned && member.alive && missing > 0) --missing;
        if (!is_planned && !member.alive) add("member_silent", member, " does not respond");
    }
    missing = std::max(missing, inspected.missing);
    if (missing == 0) return;
    const char* link = names.size() < missing ? ", including " : ": ";
    if (names.size() > missing) link = ", among ";
    add("members_missing", std::to_string(missing) + " of " + std::to_string(status.size) +
                               (missing == 1 ? " members is missing" : " members are missing") +
                               (names.empty() ? "" : link + some_of(names)));
}

void Diagnosis::judge_data() {
    for (const MachineStatus& machine : inspected.machines) {
        const std::string object = "the state machine \"" + machine.name + '"';
        if (machine.command_bytes > machine.command_limit_bytes / 4 * 3) {
            add("machine_near_limit",
                "No snapshot succeeds, so " + object + " will reject commands")
                .subject = {{"machine", machine.name}};
        }
        for (const ReplicaStatus& replica : machine.replicas) {
            if (replica.problem.empty()) continue;
            add("replica_problem", replica.name + " has a problem with " + object).subject = {
                {"machine", machine.name}, {"replica", replica.name}};
        }
    }
    for (const MemberInfo& member : status.members) {
        if (const std::string paths = silent_budgets(member); !paths.empty())
            add("budget_holder_silent", member, ", a holder of " + paths + ", is silent");
    }
    for (const BudgetStatus& budget : inspected.budgets) {
        for (const HolderStatus& holder : budget.holders) {
            const auto report = [&](const char* kind, const char* verb, const std::string& why) {
                add(kind, holder.name + verb + " the budget \"" + budget.path + '"' + why)
                    .subject = {{"budget", budget.path}, {"holder", holder.name}};
            };
            if (holder.hung) report("budget_holder_hung", " does not follow", "");
            if (!holder.problem.empty())
                report("budget_holder_refused", " gets nothing from", ": " + holder.problem);
        }
    }
}

void Diagnosis::judge_member() {
    // Without a leader, judge_outage() has given the advice.
    const bool has_advice = !status.waiting_for.empty() &&
                            (is_led() || (background.is_peer && !status.join_problem.empty()));
    const bool lacks_lease = is_led() && status.state == State::leader && !status.lease;
    if (lacks_lease && (has_advice || expects_lease)) {
        add_wait("no_lease", "The leader does not hold the lease, so it must not act");
    } else if (has_advice) {
        add_wait("waiting", name + " cannot take its full part in the group");
    }
    if (!status.other_leader.empty())
        add("other_leader", status.other_leader + " leads another group with this name");
    if (status.disk_full)
        add("disk_full", name + " has a full disk, and takes no part in decisions");
    if (status.disk_stalled)
        add("disk_stalled", name + " has a stalled disk, and cannot vote or store entries");
    // Half the default tolerance, so that the warning comes before timed actions fail.
    if (status.clock_offset && std::chrono::abs(*status.clock_offset) - status.clock_offset_error >
                                   ActionOptions{}.tolerance / 2)
        add("clock_offset", name + "'s clock differs from the majority's, so it may miss actions");
    if (!status.keys_differ.empty()) {
        add("keys_differ",
            name + " reports that the authorized keys differ on " + some_of(status.keys_differ));
    }
    if (!status.beacon_problem.empty())
        add("beacon_problem", name + "'s beacon does not work: " + status.beacon_problem);
    if (!inspected.datagram_problem.empty())
        add("no_datagrams", name + " has no UDP socket: " + inspected.datagram_problem);
    for (const PathStatus& path : inspected.paths) {
        if (!is_faulty(path)) continue;
        const auto report = [&](const char* kind, const char* fault) {
            add(kind, "The path from " + name + " to " + path.name + " at " + path.endpoint + fault)
                .subject = {{"peer", path.name}, {"endpoint", path.endpoint}};
        };
        if (path.state == PathState::down) report("path_down", " is down");
        if (path.state == PathState::tcp_only) report("path_tcp_only", " carries only TCP");
        if (path.state == PathState::up) report("path_loss", " loses many packets");
    }
}

}  // namespace

std::vector<Finding> diagnose(const InspectedStatus& member, const Background& background) {
    Diagnosis diagnosis{member, background};
    if (!background.is_peer) diagnosis.judge_group();
    diagnosis.judge_member();
    return std::move(diagnosis.findings);
}

std::span<const Kind> kinds() {
    return all_kinds;
}

bool is_faulty(const PathStatus& path) {
    // The threshold is high because one lost datagram is already a few percent of an idle path's
    // traffic.
    constexpr double high_loss = 0.1;
    return path.state == PathState::down || path.state == PathState::tcp_only ||
           path.loss >= high_loss;
}

std::string some_of(const std::vector<std::string>& names) {
    const std::size_t named = names.size() <= 4 ? names.size() : 3;
    std::string text;
    for (std::size_t i = 0; i < named; ++i) {
        if (i > 0) text += i + 1 < names.size() ? ", " : " and ";
        text += names[i];
    }
    if (named < names.size()) text += " and " + std::to_string(names.size() - named) + " more";
    return text;
}

}  // namespace quorate::health
