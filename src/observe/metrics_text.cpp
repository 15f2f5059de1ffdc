#include "observe/metrics_text.h"

#include <algorithm>

#include "health/diagnosis.h"
#include "health/holders.h"
#include "quorate/metrics_server.h"
#include "standby/program_status.h"

namespace quorate::observe {

namespace {

double in_seconds(Duration duration) {
    return std::chrono::duration<double>(duration).count();
}

/// One family under way; series are added to it.
class FamilyBuilder {
public:
    FamilyBuilder(std::string name, std::string help, MetricType type) {
        family_.name = "quorate_" + std::move(name);
        family_.help = std::move(help);
        family_.type = type;
    }
    using Labels = std::vector<MetricLabel>;
    void add(const NamedMetrics& of, double value, const Labels& labels = {}) {
        family_.add(value, with_group(of, labels));
    }
    void add(const NamedMetrics& of, const DurationHistogram& histogram) {
        std::uint64_t count = 0;
        for (std::size_t i = 0; i < DurationHistogram::ranges; ++i) count += histogram.in_range(i);
        family_.add(static_cast<double>(count), with_group(of, {}), "_count");
        family_.add(in_seconds(histogram.sum()), with_group(of, {}), "_sum");
        std::uint64_t below = 0;
        for (std::size_t i = 0; i < DurationHistogram::ranges; ++i) {
            const bool last = i == DurationHistogram::bounds_ns.size();
            below += histogram.in_range(i);
            const std::string bound =
                last ? "+Inf"
                     : metric_number(in_seconds(Duration(DurationHistogram::bounds_ns[i])));
            family_.add(static_cast<double>(below), with_group(of, {{"le", bound}}), "_bucket");
        }
    }
    MetricFamily finish() && { return std::move(family_); }

private:
    static Labels with_group(const NamedMetrics& of, const Labels& labels) {
        Labels all{MetricLabel{"group", of.group}};
        all.insert(all.end(), labels.begin(), labels.end());
        return all;
    }
    MetricFamily family_;
};

class Describer {
public:
    explicit Describer(const std::vector<NamedMetrics>& all) : all_(all) {}

    template <class Value>
    void gauge(const char* name, const char* help, Value&& value_of) {
        plain(name, help, MetricType::Gauge, value_of);
    }
    template <class Value>
    void counter(const char* name, const char* help, Value&& value_of) {
        plain(name, help, MetricType::Counter, value_of);
    }
    void histogram(const char* name, const char* help,
                   const DurationHistogram& (*histogram_of)(const GroupMetrics&)) {
        FamilyBuilder family(name, help, MetricType::Histogram);
        for (const NamedMetrics& each : all_) family.add(each, histogram_of(each.metrics));
        families_.push_back(std::move(family).finish());
    }
    /// `add_all(family, metrics)` adds a group's series.
    template <class AddAll>
    void labelled(const char* name, const char* help, MetricType type, AddAll&& add_all) {
        FamilyBuilder family(name, help, type);
        for (const NamedMetrics& each : all_) add_all(family, each);
        families_.push_back(std::move(family).finish());
    }
    std::vector<MetricFamily> finish() && { return std::move(families_); }

private:
    template <class Value>
    void plain(const char* name, const char* help, MetricType type, Value&& value_of) {
        labelled(name, help, type, [&](FamilyBuilder& family, const NamedMetrics& of) {
            family.add(of, static_cast<double>(value_of(of.metrics)));
        });
    }
    const std::vector<NamedMetrics>& all_;
    std::vector<MetricFamily> families_;
};

void describe_standing(Describer& to) {
    to.labelled("state", "The member's state: 1 for the current state, 0 for all others.",
                MetricType::Gauge, [](FamilyBuilder& family, const NamedMetrics& of) {
                    for (int i = 0; i <= static_cast<int>(State::outside); ++i) {
                        const auto state = static_cast<State>(i);
                        family.add(of, of.metrics.state == state ? 1 : 0,
                                   {{"state", std::string(to_string(state))}});
                    }
                });
    to.gauge("has_leader", "1 if this member knows of a leader, 0 otherwise.",
             [](const GroupMetrics& m) { return m.has_leader ? 1 : 0; });
    to.gauge("has_quorum", "1 if this member is in contact with a quorum, 0 otherwise.",
             [](const GroupMetrics& m) { return m.quorum ? 1 : 0; });
    to.gauge("may_fail", "How many more voters can fail without loss of the quorum.",
             [](const GroupMetrics& m) { return m.may_fail; });
    to.gauge("term", "The current Raft term.", [](const GroupMetrics& m) { return m.term; });
    to.gauge("epoch", "The epoch of the group's incarnation; 0 if this member has not joined one.",
             [](const GroupMetrics& m) { return m.epoch; });
    to.gauge("protocol_level", "The group's protocol level; 0 if this member has not joined.",
             [](const GroupMetrics& m) { return m.protocol_level; });
    to.labelled("oldest_release_info",
                "Always 1. The release label names the oldest release of Quorate that can open "
                "the group's data.",
                MetricType::Gauge, [](FamilyBuilder& family, const NamedMetrics& of) {
                    if (!of.metrics.oldest_release.empty())
                        family.add(of, 1, {{"release", of.metrics.oldest_release}});
                });
    to.gauge("commit_index", "Index of the last log entry that this member knows to be committed.",
             [](const GroupMetrics& m) { return m.commit_index; });
    to.gauge("log_entries", "Number of log entries held in memory.",
             [](const GroupMetrics& m) { return m.log_entries; });
    to.gauge("members", "Number of members in the group's roster.",
             [](const GroupMetrics& m) { return m.members; });
    to.gauge("members_alive", "Number of members in the roster that this member considers alive.",
             [](const GroupMetrics& m) { return m.alive; });
}

void add_findings(FamilyBuilder& family, const NamedMetrics& of) {
    const GroupMetrics& m = of.metrics;
    InspectedStatus inspected{of.group, {}, m.status, m.machines, m.paths, m.datagram_problem};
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
            FamilyBuilder::Labels labels{{"finding", std::string(kind.name)},
                                         {"severity", std::string(kind.severity())}};
            for (const auto& [name, text] : subject) labels.push_back({name, text});
            family.add(of, value, labels);
        }
    }
}

void describe_leadership(Describer& to) {
    to.labelled("leader_changes_total",
                "Number of times that this member saw a leader elected. The trigger label gives "
                "the cause of the election.",
                MetricType::Counter, [](FamilyBuilder& family, const NamedMetrics& of) {
                    for (std::size_t i = 0; i < election_triggers; ++i) {
                        const auto trigger = static_cast<ElectionTrigger>(i);
                        family.add(of, static_cast<double>(of.metrics.leader_changes[i]),
                                   {{"trigger", std::string(to_string(trigger))}});
                    }
                });
    to.histogram(
        "election_duration_seconds",
        "Time from losing a leader, or from the first vote request, to learning of the next "
        "leader.",
        [](const GroupMetrics& m) -> const DurationHistogram& { return m.election_duration; });
    to.counter("heartbeats_missed_total",
               "Number of heartbeats from the leader that did not arrive in time.",
               [](const GroupMetrics& m) { return m.heartbeats_missed; });
    to.histogram(
        "commit_latency_seconds",
        "Time from appending a log entry to committing it, measured on the leader.",
        [](const GroupMetrics& m) -> const DurationHistogram& { return m.commit_latency; });
    to.histogram("disk_sync_seconds", "Time taken to write to the log and sync it to disk.",
                 [](const GroupMetrics& m) -> const DurationHistogram& { return m.disk_syncs; });
    to.gauge("disk_stalled",
             "1 if a write to the data directory has been pending for 5 s, 0 otherwise.",
             [](const GroupMetrics& m) { return m.disk_stalled ? 1 : 0; });
    to.gauge("other_leader",
             "1 if another group with this name has a lease holder in reach, 0 otherwise.",
             [](const GroupMetrics& m) { return m.other_leader ? 1 : 0; });
    to.gauge("silent_holder",
             "1 if this member keeps the lease while its component is silent, 0 otherwise.",
             [](const GroupMetrics& m) { return m.silent_holder ? 1 : 0; });
    to.gauge("keys_differ", "Number of members whose authorized keys differ from this member's.",
             [](const GroupMetrics& m) { return m.keys_differ; });
    to.counter("auto_repairs_total",
               "Number of times that auto_repair has set the data directory aside.",
               [](const GroupMetrics& m) { return m.auto_repairs; });
}

void describe_programs(Describer& to) {
    to.labelled("program_state", standby::program_state_help, MetricType::Gauge,
                [](FamilyBuilder& family, const NamedMetrics& of) {
                    if (of.metrics.program_state.empty()) return;
                    for (const standby::ProgramState state : standby::program_states) {
                        const std::string name(to_string(state));
                        family.add(of, of.metrics.program_state == name ? 1 : 0, {{"state", name}});
                    }
                });
}

void describe_worker(Describer& to) {
    to.histogram("loop_lateness_seconds",
                 "Delay from the deadline of a worker loop iteration to its start.",
                 [](const GroupMetrics& m) -> const DurationHistogram& { return m.loop_lateness; });
    to.histogram(
        "action_lateness_seconds", "Delay from a timed action's scheduled time to its firing.",
        [](const GroupMetrics& m) -> const DurationHistogram& { return m.actions.lateness; });
    to.counter("actions_missed_total",
               "Number of timed actions that this member missed, for example because it woke up "
               "late or its clock was not synchronised.",
               [](const GroupMetrics& m) { return m.actions.missed; });
    to.labelled("clock_offset_seconds",
                "How far this member's wall clock is ahead of the majority's.", MetricType::Gauge,
                [](FamilyBuilder& family, const NamedMetrics& of) {
                    if (of.metrics.clock_offset)
                        family.add(of, in_seconds(*of.metrics.clock_offset));
                });
    to.labelled("clock_offset_error_seconds",
                "Bound on the error with which the clock's offset is measured.", MetricType::Gauge,
                [](FamilyBuilder& family, const NamedMetrics& of) {
                    if (of.metrics.clock_offset)
                        family.add(of, in_seconds(of.metrics.clock_offset_error));
                });
    to.gauge("mailbox_commands",
             "Number of requests from the component that are queued for the worker thread.",
             [](const GroupMetrics& m) { return m.commands_waiting; });
    to.gauge("mailbox_events",
             "Number of events queued for the component, excluding those that are never dropped, "
             "such as request outcomes.",
             [](const GroupMetrics& m) { return m.events_waiting; });
    to.counter("events_lost_total",
               "Number of events dropped because the component's event queue was full.",
               [](const GroupMetrics& m) { return m.events_lost; });
    to.labelled("frames_dropped_total", "Number of network frames dropped, by cause.",
                MetricType::Counter, [](FamilyBuilder& family, const NamedMetrics& of) {
                    for (std::size_t i = 0; i < drop_causes; ++i) {
                        const auto cause = static_cast<DropCause>(i);
                        family.add(of, static_cast<double>(of.metrics.dropped[i]),
                                   {{"cause", std::string(to_string(cause))}});
                    }
                });
}

void describe_state_machines(Describer& to) {
    const auto per_machine = [&](const char* name, const char* help,
                                 std::uint64_t MachineStatus::*field) {
        to.labelled(name, help, MetricType::Gauge,
                    [&](FamilyBuilder& family, const NamedMetrics& of) {
                        for (const MachineStatus& machine : of.metrics.machines) {
                            family.add(of, static_cast<double>(machine.*field),
                                       {{"machine", machine.name}});
                        }
                    });
    };
    const auto per_replica = [&](const char* name, const char* help, auto value) {
        to.labelled(name, help, MetricType::Gauge,
                    [&](FamilyBuilder& family, const NamedMetrics& of) {
                        for (const MachineStatus& machine : of.metrics.machines) {
                            for (const ReplicaStatus& replica : machine.replicas) {
                                family.add(of, static_cast<double>(value(replica)),
                                           {{"machine", machine.name},
                                            {"replica", replica.name},
                                            {"id", replica.id.hex()}});
                            }
                        }
                    });
    };
    per_machine("machine_snapshot_bytes", "Size of the state machine's stored snapshot.",
                &MachineStatus::snapshot_bytes);
    per_machine("machine_command_bytes", "Size of the commands stored since that snapshot.",
                &MachineStatus::command_bytes);
    per_machine("machine_command_limit_bytes",
                "Size of the stored commands at which further ones are rejected.",
                &MachineStatus::command_limit_bytes);
    per_replica("replica_current", "1 if the replica has a valid state and keeps up.",
                [](const ReplicaStatus& replica) { return replica.current; });
    per_replica("replica_problem", "1 if the replica has failed, stalled or recently diverged.",
                [](const ReplicaStatus& replica) { return !replica.problem.empty(); });
    per_replica(
        "replica_lag_bytes",
        "Size of the commands that the replica has yet to apply; 0 unless it is over 2 s behind.",
        [](const ReplicaStatus& replica) { return replica.lag_bytes; });
}

void describe_budgets(Describer& to) {
    const auto per_budget = [&](const char* name, const char* help,
                                std::uint64_t BudgetStatus::*field) {
        to.labelled(
            name, help, MetricType::Gauge, [&](FamilyBuilder& family, const NamedMetrics& of) {
                for (const BudgetStatus& budget : of.metrics.budgets)
                    family.add(of, static_cast<double>(budget.*field), {{"budget", budget.path}});
            });
    };
    // Holders of one name share a series, even if only one of them has a problem.
    const auto per_holder = [&](const char* name, const char* help, auto value) {
        to.labelled(name, help, MetricType::Gauge,
                    [&](FamilyBuilder& family, const NamedMetrics& of) {
                        for (const BudgetStatus& budget : of.metrics.budgets) {
                            std::map<std::string, double> sums;
                            for (const auto& holder : health::holders_of(budget, of.metrics.status))
                                sums[holder.name] += static_cast<double>(value(holder));
                            for (const auto& [holder, sum] : sums)
                                family.add(of, sum, {{"budget", budget.path}, {"holder", holder}});
                        }
                    });
    };
    per_budget("budget_limit", "The budget's total in force.", &BudgetStatus::total);
    per_budget("budget_requested_limit", "The total that was last set.",
               &BudgetStatus::requested_total);
    per_holder("budget_want", "The amount that the holder wants.",
               [](const HolderStatus& holder) { return holder.gone ? 0 : holder.want; });
    per_holder("budget_share", "The amount that is reserved for the holder.",
               [](const HolderStatus& holder) { return holder.share; });
    per_holder("budget_holder_hung", "1 if the holder does not follow changes of its share.",
               [](const HolderStatus& holder) { return holder.hung; });
}

void describe_peers(Describer& to) {
    const auto label = [](const PeerMetrics& peer) {
        return FamilyBuilder::Labels{{"peer", peer.name}, {"id", peer.id.hex()}};
    };
    to.labelled("peer_round_trip_seconds",
                "Smoothed round-trip time from the leader to the peer; only the leader reports it.",
                MetricType::Gauge, [&](FamilyBuilder& family, const NamedMetrics& of) {
                    for (const PeerMetrics& peer : of.metrics.peers) {
                        if (peer.round_trip == Duration::zero()) continue;  // not measured
                        family.add(of, in_seconds(peer.round_trip), label(peer));
                    }
                });
    to.labelled("peer_silence_seconds", "Time since this member last heard from the peer.",
                MetricType::Gauge, [&](FamilyBuilder& family, const NamedMetrics& of) {
                    for (const PeerMetrics& peer : of.metrics.peers) {
                        family.add(of, in_seconds(peer.silence), label(peer));
                    }
                });
}

void describe_network_paths(Describer& to) {
    const auto labels_of = [](const PathStatus& path) {
        return FamilyBuilder::Labels{
            {"peer", path.name}, {"id", path.id.hex()}, {"endpoint", path.endpoint}};
    };
    const auto add_states = [&](FamilyBuilder& family, const NamedMetrics& of) {
        for (const PathStatus& path : of.metrics.paths) {
            for (const PathState state :
                 {PathState::unknown, PathState::up, PathState::tcp_only, PathState::down}) {
                FamilyBuilder::Labels labels = labels_of(path);
                labels.push_back({"state", std::string(to_string(state))});
                family.add(of, path.state == state ? 1 : 0, labels);
            }
        }
    };
    const auto while_up = [&](const char* name, const char* help, auto value) {
        to.labelled(name, help, MetricType::Gauge,
                    [&](FamilyBuilder& family, const NamedMetrics& of) {
                        for (const PathStatus& path : of.metrics.paths) {
                            if (path.state == PathState::up)
                                family.add(of, value(path), labels_of(path));
                        }
                    });
    };
    to.labelled("path_state", "1 for the current state of the path to a peer's endpoint.",
                MetricType::Gauge, add_states);
    while_up("path_round_trip_seconds", "Smoothed round-trip time of a path that is up.",
             [](const PathStatus& path) { return in_seconds(path.round_trip); });
    while_up("path_loss_ratio", "Share of the recent datagrams that a path that is up has lost.",
             [](const PathStatus& path) { return path.loss; });
    to.gauge("datagram_problem", "1 if this member has no UDP socket, and so uses only TCP.",
             [](const GroupMetrics& m) { return !m.datagram_problem.empty(); });
    to.counter("datagram_send_errors_total", "Number of datagrams that the kernel refused to send.",
               [](const GroupMetrics& m) { return m.datagram_send_errors; });
}

void describe_transfers(Describer& to) {
    const auto gauge = [&](const char* name, const char* help, auto value) {
        to.labelled(name, help, MetricType::Gauge,
                    [&](FamilyBuilder& family, const NamedMetrics& of) {
                        for (const TransferStatus& transfer : of.metrics.transfers) {
                            family.add(of, static_cast<double>(transfer.*value),
                                       {{"kind", std::string(to_string(transfer.kind))},
                                        {"name", transfer.name},
                                        {"id", transfer.id ? transfer.id.hex() : ""}});
                        }
                    });
    };
    gauge("transfer_done_bytes", "Bytes that a transfer from this member has delivered.",
          &TransferStatus::done_bytes);
    gauge("transfer_size_bytes", "Size of a transfer from this member.",
          &TransferStatus::total_bytes);
    gauge("transfer_bytes_per_second", "Mean rate of a transfer from this member.",
          &TransferStatus::bytes_per_second);
}

}  // namespace

std::vector<MetricFamily> describe_metrics(const std::vector<NamedMetrics>& all) {
    Describer describer(all);
    describe_standing(describer);
    describer.labelled("finding", "1 while the member's status has this finding.",
                       MetricType::Gauge, add_findings);
    describe_leadership(describer);
    // `quorate run` adds a family of the same name, and a family may appear only once.
    const auto has_program = [](const NamedMetrics& of) {
        return !of.metrics.program_state.empty();
    };
    if (std::ranges::any_of(all, has_program)) describe_programs(describer);
    describe_worker(describer);
    describe_peers(describer);
    describe_network_paths(describer);
    describe_state_machines(describer);
    describe_budgets(describer);
    describe_transfers(describer);
    return std::move(describer).finish();
}

MetricFamily describe_metric(const ServerMetric& metric) {
    MetricFamily family;
    family.name = metric.name;
    family.help = metric.meaning;
    std::vector<MetricLabel> labels;
    for (const Property& label : metric.labels) labels.push_back({label.name, label.value});
    switch (metric.kind) {
        case ServerMetric::Kind::gauge:
            family.type = MetricType::Gauge;
            family.add(metric.value, labels);
            break;
        case ServerMetric::Kind::counter:
            family.type = MetricType::Counter;
            family.add(metric.value, labels);
            break;
        case ServerMetric::Kind::summary:
            family.type = MetricType::Summary;
            family.add(static_cast<double>(metric.count), labels, "_count");
            family.add(metric.value, labels, "_sum");
            break;
    }
    return family;
}

}  // namespace quorate::observe

namespace quorate {

std::string prometheus_text(const std::string& group, const GroupMetrics& metrics) {
    return observe::exposition_text(observe::describe_metrics({{group, metrics}}));
}

}  // namespace quorate
