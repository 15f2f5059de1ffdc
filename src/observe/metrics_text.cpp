#include "observe/metrics_text.h"

#include <array>
#include <map>

#include "health/diagnosis.h"
#include "health/holders.h"
#include "quorate/metrics_server.h"
#include "standby/program_status.h"

namespace quorate::observe {

namespace {

double in_seconds(Duration duration) {
    return std::chrono::duration<double>(duration).count();
}

/// Adds samples with the prefix quorate_ and the label of one group.
struct GroupSamples {
    Exposition& exposition;
    const std::string& group;

    void add(const Metric& metric, double value, Labels labels, std::string_view suffix = {}) {
        labels.insert(labels.begin(), {"group", group});
        const std::string name = "quorate_" + std::string(metric.name);
        exposition.add({name, metric.help, metric.type}, value, labels, suffix);
    }
    template <class Number>
    void gauge(const char* name, const char* help, Number value, const Labels& labels = {}) {
        add({name, help, "gauge"}, static_cast<double>(value), labels);
    }
    void counter(const char* name, const char* help, std::uint64_t value,
                 const Labels& labels = {}) {
        add({name, help, "counter"}, static_cast<double>(value), labels);
    }
    void histogram(const char* name, const char* help, const DurationHistogram& histogram) {
        const Metric metric{name, help, "histogram"};
        std::uint64_t count = 0;
        for (std::size_t i = 0; i < DurationHistogram::ranges; ++i) count += histogram.in_range(i);
        add(metric, static_cast<double>(count), {}, "_count");
        add(metric, in_seconds(histogram.sum()), {}, "_sum");
        std::uint64_t below = 0;
        for (std::size_t i = 0; i < DurationHistogram::ranges; ++i) {
            const bool last = i == DurationHistogram::bounds_ns.size();
            below += histogram.in_range(i);
            const std::string bound =
                last ? "+Inf"
                     : metric_number(in_seconds(Duration(DurationHistogram::bounds_ns[i])));
            add(metric, static_cast<double>(below), {{"le", bound}}, "_bucket");
        }
    }
};

void describe_standing(GroupSamples& to, const GroupMetrics& m) {
    for (int i = 0; i <= static_cast<int>(State::outside); ++i) {
        const auto state = static_cast<State>(i);
        to.gauge("state", "The member's state: 1 for the current state, 0 for all others.",
                 m.state == state, {{"state", std::string(to_string(state))}});
    }
    to.gauge("has_leader", "1 if this member knows of a leader, 0 otherwise.", m.has_leader);
    to.gauge("has_quorum", "1 if this member is in contact with a quorum, 0 otherwise.", m.quorum);
    to.gauge("may_fail", "How many more voters can fail without loss of the quorum.", m.may_fail);
    to.gauge("term", "The current Raft term.", m.term);
    to.gauge("epoch", "The epoch of the group's incarnation; 0 if this member has not joined one.",
             m.epoch);
    to.gauge("protocol_level", "The group's protocol level; 0 if this member has not joined.",
             m.protocol_level);
    if (!m.oldest_release.empty()) {
        to.gauge("oldest_release_info",
                 "Always 1. The release label names the oldest release of Quorate that can open "
                 "the group's data.",
                 1, {{"release", m.oldest_release}});
    }
    to.gauge("commit_index", "Index of the last log entry that this member knows to be committed.",
             m.commit_index);
    to.gauge("log_entries", "Number of log entries held in memory.", m.log_entries);
    to.gauge("members", "Number of members in the group's roster.", m.members);
    to.gauge("members_alive", "Number of members in the roster that this member considers alive.",
             m.alive);
}

void describe_findings(GroupSamples& to, const GroupMetrics& m) {
    InspectedStatus inspected{to.group, {}, m.status, m.machines, m.paths, m.datagram_problem};
    inspected.budgets = m.budgets;
    const std::vector<health::Finding> findings = health::diagnose(inspected);
    for (const health::Kind& kind : health::kinds()) {
        if (kind.name == "member_refused") continue;  // only a query's response lists those
        std::map<decltype(health::Finding::subject), double> series;
        series[{}] = 0;
        for (const health::Finding& finding : findings) {
            if (finding.kind == &kind) series[finding.subject] = 1;
        }
        for (const auto& [subject, value] : series) {
            Labels labels{{"finding", std::string(kind.name)},
                          {"severity", std::string(kind.severity())}};
            for (const auto& [name, text] : subject) labels.push_back({name, text});
            to.gauge("finding", "1 while the member's status has this finding.", value, labels);
        }
    }
}

void describe_leadership(GroupSamples& to, const GroupMetrics& m) {
    for (std::size_t i = 0; i < election_triggers; ++i) {
        to.counter("leader_changes_total",
                   "Number of times that this member saw a leader elected. The trigger label gives "
                   "the cause of the election.",
                   m.leader_changes[i],
                   {{"trigger", std::string(to_string(static_cast<ElectionTrigger>(i)))}});
    }
    to.histogram(
        "election_duration_seconds",
        "Time from losing a leader, or from the first vote request, to learning of the next "
        "leader.",
        m.election_duration);
    to.counter("heartbeats_missed_total",
               "Number of heartbeats from the leader that did not arrive in time.",
               m.heartbeats_missed);
    to.histogram("commit_latency_seconds",
                 "Time from appending a log entry to committing it, measured on the leader.",
                 m.commit_latency);
    to.histogram("disk_sync_seconds", "Time taken to write to the log and sync it to disk.",
                 m.disk_syncs);
    to.gauge("disk_stalled",
             "1 if a write to the data directory has been pending for 5 s, 0 otherwise.",
             m.disk_stalled);
    to.gauge("other_leader",
             "1 if another group with this name has a lease holder in reach, 0 otherwise.",
             m.other_leader);
    to.gauge("silent_holder",
             "1 if this member keeps the lease while its component is silent, 0 otherwise.",
             m.silent_holder);
    to.gauge("keys_differ", "Number of members whose authorized keys differ from this member's.",
             m.keys_differ);
    to.counter("auto_repairs_total",
               "Number of times that auto_repair has set the data directory aside.",
               m.auto_repairs);
    if (m.program_state.empty()) return;
    for (const standby::ProgramState state : standby::program_states) {
        const std::string name(to_string(state));
        to.gauge("program_state", standby::program_state_help, m.program_state == name,
                 {{"state", name}});
    }
}

void describe_worker(GroupSamples& to, const GroupMetrics& m) {
    to.histogram("loop_lateness_seconds",
                 "Delay from the deadline of a worker loop iteration to its start.",
                 m.loop_lateness);
    to.histogram("action_lateness_seconds",
                 "Delay from a timed action's scheduled time to its firing.", m.actions.lateness);
    to.counter("actions_missed_total",
               "Number of timed actions that this member missed, for example because it woke up "
               "late or its clock was not synchronised.",
               m.actions.missed);
    if (m.clock_offset) {
        to.gauge("clock_offset_seconds",
                 "How far this member's wall clock is ahead of the majority's.",
                 in_seconds(*m.clock_offset));
        to.gauge("clock_offset_error_seconds",
                 "Bound on the error with which the clock's offset is measured.",
                 in_seconds(m.clock_offset_error));
    }
    to.gauge("mailbox_commands",
             "Number of requests from the component that are queued for the worker thread.",
             m.commands_waiting);
    to.gauge("mailbox_events",
             "Number of events queued for the component, excluding those that are never dropped, "
             "such as request outcomes.",
             m.events_waiting);
    to.counter("events_lost_total",
               "Number of events dropped because the component's event queue was full.",
               m.events_lost);
    for (std::size_t i = 0; i < drop_causes; ++i) {
        to.counter("frames_dropped_total", "Number of network frames dropped, by cause.",
                   m.dropped[i], {{"cause", std::string(to_string(static_cast<DropCause>(i)))}});
    }
}

void describe_state_machine(GroupSamples& to, const MachineStatus& machine) {
    const Labels of_machine{{"machine", machine.name}};
    to.gauge("machine_snapshot_bytes", "Size of the state machine's stored snapshot.",
             machine.snapshot_bytes, of_machine);
    to.gauge("machine_command_bytes", "Size of the commands stored since that snapshot.",
             machine.command_bytes, of_machine);
    to.gauge("machine_command_limit_bytes",
             "Size of the stored commands at which further ones are rejected.",
             machine.command_limit_bytes, of_machine);
    for (const ReplicaStatus& replica : machine.replicas) {
        const Labels labels{of_machine[0], {"replica", replica.name}, {"id", replica.id.hex()}};
        to.gauge("replica_current", "1 if the replica has a valid state and keeps up.",
                 replica.current, labels);
        to.gauge("replica_problem", "1 if the replica has failed, stalled or recently diverged.",
                 !replica.problem.empty(), labels);
        to.gauge("replica_lag_bytes",
                 "Size of the commands that the replica has yet to apply; 0 unless it is over 2 s "
                 "behind.",
                 replica.lag_bytes, labels);
    }
}

void describe_budget(GroupSamples& to, const BudgetStatus& budget, const GroupStatus& status) {
    const Labels of_budget{{"budget", budget.path}};
    to.gauge("budget_limit", "The budget's total in force.", budget.total, of_budget);
    to.gauge("budget_requested_limit", "The total that was last set.", budget.requested_total,
             of_budget);
    // Holders of one name share a series, even if only one of them has a problem.
    struct Sum {
        double want = 0;
        double share = 0;
        int hung = 0;
    };
    std::map<std::string, Sum> sums;
    for (const health::Holder& holder : health::holders_of(budget, status)) {
        Sum& sum = sums[holder.name];
        sum.want += static_cast<double>(holder.gone ? 0 : holder.want);
        sum.share += static_cast<double>(holder.share);
        sum.hung += holder.hung;
    }
    for (const auto& [holder, sum] : sums) {
        const Labels labels{of_budget[0], {"holder", holder}};
        to.gauge("budget_want", "The amount that the holder wants.", sum.want, labels);
        to.gauge("budget_share", "The amount that is reserved for the holder.", sum.share, labels);
        to.gauge("budget_holder_hung", "1 if the holder does not follow changes of its share.",
                 sum.hung, labels);
    }
}

void describe_peer(GroupSamples& to, const PeerMetrics& peer) {
    const Labels labels{{"peer", peer.name}, {"id", peer.id.hex()}};
    if (peer.round_trip != Duration::zero()) {  // otherwise it is not measured
        to.gauge(
            "peer_round_trip_seconds",
            "Smoothed round-trip time from the leader to the peer; only the leader reports it.",
            in_seconds(peer.round_trip), labels);
    }
    to.gauge("peer_silence_seconds", "Time since this member last heard from the peer.",
             in_seconds(peer.silence), labels);
}

void describe_network(GroupSamples& to, const GroupMetrics& m) {
    for (const PathStatus& path : m.paths) {
        const Labels labels{
            {"peer", path.name}, {"id", path.id.hex()}, {"endpoint", path.endpoint}};
        for (const PathState state :
             {PathState::unknown, PathState::up, PathState::tcp_only, PathState::down}) {
            Labels with_state = labels;
            with_state.push_back({"state", std::string(to_string(state))});
            to.gauge("path_state", "1 for the current state of the path to a peer's endpoint.",
                     path.state == state, with_state);
        }
        if (path.state != PathState::up) continue;
        to.gauge("path_round_trip_seconds", "Smoothed round-trip time of a path that is up.",
                 in_seconds(path.round_trip), labels);
        to.gauge("path_loss_ratio",
                 "Share of the recent datagrams that a path that is up has lost.", path.loss,
                 labels);
    }
    to.gauge("datagram_problem", "1 if this member has no UDP socket, and so uses only TCP.",
             !m.datagram_problem.empty());
    to.counter("datagram_send_errors_total", "Number of datagrams that the kernel refused to send.",
               m.datagram_send_errors);
}

void describe_transfer(GroupSamples& to, const TransferStatus& transfer) {
    const Labels labels{{"kind", std::string(to_string(transfer.kind))},
                        {"name", transfer.name},
                        {"id", transfer.id ? transfer.id.hex() : ""}};
    to.gauge("transfer_done_bytes", "Bytes that a transfer from this member has delivered.",
             transfer.done_bytes, labels);
    to.gauge("transfer_size_bytes", "Size of a transfer from this member.", transfer.total_bytes,
             labels);
    to.gauge("transfer_bytes_per_second", "Mean rate of a transfer from this member.",
             transfer.bytes_per_second, labels);
}

}  // namespace

void describe_group(Exposition& exposition, const std::string& group, const GroupMetrics& m) {
    GroupSamples to{exposition, group};
    describe_standing(to, m);
    describe_findings(to, m);
    describe_leadership(to, m);
    describe_worker(to, m);
    for (const PeerMetrics& peer : m.peers) describe_peer(to, peer);
    describe_network(to, m);
    for (const MachineStatus& machine : m.machines) describe_state_machine(to, machine);
    for (const BudgetStatus& budget : m.budgets) describe_budget(to, budget, m.status);
    for (const TransferStatus& transfer : m.transfers) describe_transfer(to, transfer);
}

void describe_metric(Exposition& exposition, const ServerMetric& sample) {
    constexpr std::array types{"gauge", "counter", "summary"};
    const Metric metric{sample.name, sample.meaning,
                        types.at(static_cast<std::size_t>(sample.kind))};
    const bool is_summary = sample.kind == ServerMetric::Kind::summary;
    if (is_summary)
        exposition.add(metric, static_cast<double>(sample.count), sample.labels, "_count");
    exposition.add(metric, sample.value, sample.labels, is_summary ? "_sum" : "");
}

}  // namespace quorate::observe

namespace quorate {

std::string prometheus_text(const std::string& group, const GroupMetrics& metrics) {
    observe::Exposition exposition;
    observe::describe_group(exposition, group, metrics);
    return exposition.text();
}

}  // namespace quorate
