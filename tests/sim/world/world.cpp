#include "tests/sim/world/world.h"

#include <algorithm>

#include "codec/snapshot_image.h"
#include "storage/file_names.h"
#include "storage/startup.h"
#include "tests/sim/rules/rule_broken.h"
#include "wire/codec.h"
#include "wire/prefix.h"

namespace quorate::sim {

using namespace std::chrono_literals;

World::World(const Profile& profile, std::uint64_t seed, const Story& story, Counters& counters)
    : profile_(profile),
      story_(story),
      counters_(counters),
      size_(profile.spec.size),
      deployed_(profile.resize_to > 0 || profile.spec.durable ? profile.spec.size
                                                              : profile.deployed()),
      random_(seed),
      network_(scheduler_, random_.next(), profile.machines,
               [this](Life life, io::TransportEvent event) { receive(life, std::move(event)); }),
      referee_(profile, group_, scheduler_, story, counters) {
    network_.weather = profile.weather;
    network_.use_packets(profile.lans);
    network_.handed_over = [this](Life from, const Payload& frame) {
        if (Process* process = find(from)) referee_.sends(*process, frame);
    };
    network_.took = [this](const Payload& frame) { referee_.taken(frame); };
    network_.transmitted = &channel::Channel::check_invariants;
    for (Node node = 0; node < profile.machines; ++node) add_machine();
}

Node World::add_machine() {
    const Node node = machines();
    if (node >= profile_.machines) network_.add_node();
    const double error = profile_.rate_error() * (2 * random_.unit() - 1);
    const Nanos uptime = random_.between(10s, 100'000s);
    machines_.emplace_back(
        scheduler_, SimClock::Settings{.monotonic = uptime,
                                       .elapsed = uptime + random_.between(0s, 1000s),
                                       .raw = uptime / 2,
                                       .realtime = SimClock::epoch +
                                                   random_.between(0s, profile_.wall_clock_spread),
                                       .rate_error = error});
    machines_.back().host = node + 1;
    machines_.back().owner = {1, node + 1};
    return node;
}

std::string World::endpoint_of(Node node) const {
    const Machine& machine = machines_[node];
    return "tcp://10.0.0." + std::to_string(machine.host) + ":" + std::to_string(machine.port);
}

std::vector<Process*> World::processes() const {
    std::vector<Process*> all;
    for (const Machine& machine : machines_) {
        if (machine.process) all.push_back(machine.process.get());
    }
    return all;
}

std::optional<Node> World::leader() {
    for (Node node = 0; node < machines(); ++node) {
        const Process* each = process(node);
        if (each == nullptr || stopped(node) || each->loop->raft() == nullptr) continue;
        if (each->loop->raft()->role() == raft::Role::leader) return node;
    }
    return std::nullopt;
}

group::LoopOptions World::loop_options(Node node, Process& process) {
    group::LoopOptions options;
    options.group = group_;
    options.name = process.label();
    options.spec = profile_.spec;
    options.spec.size = size_;
    options.member = profile_.member;
    options.compaction = profile_.compaction;
    if (!profile_.drains) options.drain_timeout = {};
    options.crowd = profile_.crowd;
    options.busy_rate = profile_.busy_rate;
    options.append_bytes = profile_.append_bytes;
    options.applied_a_turn = profile_.applied_a_turn;
    options.sent_a_turn = profile_.sent_a_turn;
    options.copied_a_turn = profile_.copied_a_turn;
    if (!profile_.usual_clocks) {
        const double error = profile_.rate_error();
        options.raw_drift_ppm = static_cast<std::int64_t>(1e6 * 2 * error / (1 - error)) + 1;
    }
    options.member.role = profile_.role_of(node);
    if (profile_.preferences) options.member.priority = static_cast<std::uint8_t>(node % 3);
    options.member.timed_messages = node % 2 == 0;
    if (configure) configure(node, options);
    options.member.listen = options.member.advertise = process.endpoint;
    options.member.also_advertise = network_.further_endpoints(process.endpoint);
    if (!profile_.beacon) options.member.beacon.clear();
    for (Node anchor = 0; anchor < std::min<Node>(profile_.anchors, machines()); ++anchor) {
        if (anchor != node) options.member.seeds.push_back(endpoint_of(anchor));
    }
    options.seed = random_.next();
    Process* self = &process;
    options.probe.accepted = [this, self](const wire::Header& header) {
        referee_.took(*self, header);
        if (on_frame) on_frame(*self, header);
    };
    options.probe.applied = [this, self](std::uint64_t, const raft::Entry& entry) {
        referee_.applied(*self, entry);
        count_if_in_long_run(*self, entry);
        if (on_entry) on_entry(*self);
    };
    options.probe.gives_up = [this, self] { referee_.gives_up(*self); };
    options.probe.log_info = [this, self](const std::string& line) {
        referee_.logged(*self, line);
        if (story_.on()) story_.tell(scheduler_.now(), self->label(), line);
    };
    return options;
}

SimAlarm::Hooks World::alarm_hooks(Node node, Life life) {
    return {.stopped = [this, node] { return stopped(node); },
            .woke =
                [this, life](const io::AlarmSetting& setting, const io::ActionWoke& woke) {
                    Process* process = find(life);
                    if (process == nullptr) return;
                    referee_.woke(*process, setting, woke);
                    process->inputs.commands.push_back(woke);
                    plan_turn(*process, scheduler_.now() + random_.between(5us, 50us));
                },
            .time =
                [this, life](const io::AlarmSetting& setting) {
                    return find(life)->clock_of(setting).read_for(setting);
                },
            .error =
                [this, life](const io::AlarmSetting& setting) {
                    return find(life)->clock_of(setting).error_for(setting);
                }};
}

void World::start(Node node, bool move) {
    Machine& machine = machines_[node];
    if (machine.process || machine.kept_off > 0 || !is_deployed(node)) return;
    machine.paused = machine.off = machine.stopped_cleanly = false;
    machine.clock.wake();
    network_.set_answering(node, true);
    if (move && node >= profile_.anchors) ++machine.port;
    const Life life = static_cast<Life>(lives_.size());
    lives_.push_back(nullptr);
    machine.process = std::make_unique<Process>(
        life, node, endpoint_of(node), machine.clock, network_, profile_.member.mailbox_events,
        [this, life](const Event& event, bool taken) {
            if (Process* self = find(life)) referee_.posted(*self, event, taken);
        },
        scheduler_, alarm_hooks(node, life));
    Process& process = *machine.process;
    network_.listen(life, node, process.endpoint, profile_.member.link_messages,
                    profile_.beacon ? 1 : 0);
    group::LoopOptions options = loop_options(node, process);
    options.level = machine.level;
    options.max_base_level = machine.base_level;
    process.base_level = options.base_level();
    if (machine.refuses_until > scheduler_.now()) process.refused_until = machine.refuses_until;
    options.member.tie_breaker |=
        profile_.is_tie_breaker(node) && options.member.role == Role::member;
    process.is_tie_breaker = options.member.tie_breaker;
    process.stated_clock_error = options.member.clock_error;
    io::LogStore::Stored stored;
    if (options.spec.durable &&
        (profile_.observers_keep_data || options.member.role != Role::observer))
        stored = open_disk(node, process, options.member);
    process.loop = std::make_unique<group::GroupLoop>(
        std::move(options), process.clock, *process.transport, process.mailbox, process.alarm,
        process.disk.get(), std::move(stored));
    process.awake_since = process.clock.now().monotonic;
    lives_[life] = &process;
    if (story_.on()) {
        story_.tell(scheduler_.now(), process.label(), "starts at " + process.endpoint);
    }
    referee_.started(process);
    if (on_start) on_start(process);
    plan_turn(process, scheduler_.now());
}

CutFolder& World::folder(Node node) {
    std::unique_ptr<CutFolder>& folder = machines_[node].folder;
    if (!folder) folder = std::make_unique<CutFolder>();
    return *folder;
}

DiskImage World::disk_image(Node node) {
    return {folder(node).copy(), machines_[node].owner, machines_[node].only_joins};
}

void World::replace_disk(Node node, const DiskImage& image) {
    folder(node).put_back(image.files);
    machines_[node].owner = image.owner;
    machines_[node].only_joins = image.only_joins;
    machines_[node].stopped_cleanly = false;
}

void World::set_sync_time(Node node, Nanos time) {
    machines_[node].sync_time = time;
    if (process(node) != nullptr && process(node)->disk) process(node)->disk->set_sync_time(time);
}

bool World::run_until(Nanos timeout, const std::function<bool()>& condition) {
    const Nanos deadline = scheduler_.now() + timeout;
    while (!condition()) {
        if (scheduler_.now() >= deadline) return false;
        run_for(profile_.spec.timing.heartbeat);
    }
    return true;
}

io::LogStore::Stored World::open_disk(Node node, Process& process, const MemberOptions& member) {
    const MemberId owner = machines_[node].owner;
    CutFolder& kept = folder(node);
    auto found = storage::load_at_startup(kept, owner, member);
    if (!found) broken("a power cut leaves a log that can be read", found.error().message);
    if (found->stored.remains && !referee_.is_dismissed())
        broken("a power cut leaves a log that can be read", found->stored.remains->problem);
    process.disk = std::make_unique<SimDisk>(
        scheduler_, kept, owner, random_.next(), std::move(found->log_state),
        [this, life = process.life](io::Written written) {
            Process* self = find(life);
            if (self == nullptr) return;
            // What the sync has dropped is gone, as after a power cut.
            machines_[self->node].power_was_cut |= written.failure.has_value();
            machines_[self->node].disk_was_full = written.full;
            self->inputs.written.push_back(std::move(written));
            if (!stopped(self->node))
                plan_turn(*self, scheduler_.now() + random_.between(5us, 50us));
        },
        SimDiskSettings{.stalls = profile_.disks_stall});
    found->stored.run = process.disk->run();
    found->stored.tokens = process.disk->lineage().tokens;
    machines_[node].only_joins |= !storage::is_gone(kept, storage::only_joins);
    machines_[node].only_joins &= found->stored.base == nullptr;
    found->stored.only_joins = machines_[node].only_joins;
    process.disk->set_sync_time(machines_[node].sync_time);
    process.applied_before = found->stored.applied;
    process.settled_before = found->stored.settled_actions.value_or(std::vector<PollId>{});
    process.power_was_cut = std::exchange(machines_[node].power_was_cut, false);
    process.disk_was_full = std::exchange(machines_[node].disk_was_full, false);
    return std::move(found->stored);
}

void World::kill(Node node, bool silently) {
    Machine& machine = machines_[node];
    if (!machine.process) return;
    if (story_.on()) story_.tell(scheduler_.now(), machine.process->label(), "is killed");
    const Life life = machine.process->life;
    network_.vanish(life, silently);
    referee_.ended(*machine.process);
    lives_[life] = nullptr;
    machine.process.reset();
    machine.paused = false;
    machine.clock.wake();
}

void World::pause(Node node) {
    machines_[node].paused = true;
}

void World::resume(Node node) {
    machines_[node].paused = false;
    run_again(node);
}

void World::suspend(Node node) {
    machines_[node].clock.suspend();
    network_.set_answering(node, false);
}

void World::refuse(Node node, Nanos time) {
    if (Process* refused = process(node)) refused->refused_until = scheduler_.now() + time;
    machines_[node].refuses_until = scheduler_.now() + time;
    network_.refuse(node, true);
    scheduler_.after(time, [this, node] { network_.refuse(node, false); });
}

void World::renumber(Node node, std::uint32_t host, bool refused) {
    ++counters_.moves;
    machines_[node].host = host;
    Process* moved = process(node);
    if (moved == nullptr) return;
    moved->endpoint = endpoint_of(node);
    if (story_.on()) story_.tell(scheduler_.now(), moved->label(), "is at " + moved->endpoint);
    // Others may hold it dead for as long as they look for it where it was.
    moved->refused_until = std::max(moved->refused_until, scheduler_.now() + 2s);
    network_.move(moved->life, moved->endpoint, refused);
    scheduler_.after(random_.between(0ms, 100ms), [this, life = moved->life] {
        if (Process* noticing = find(life)) noticing->transport->set_endpoint(noticing->endpoint);
    });
}

void World::slew_clock(Node node, double by) {
    machines_[node].clock.slew(by);
    // Whoever sleeps on that clock wakes by its new rate.
    Process* sleeper = process(node);
    if (sleeper == nullptr || stopped(node)) return;
    plan_turn(*sleeper, std::max(sleeper->clock.when_monotonic(sleeper->loop->next_deadline()),
                                 scheduler_.now() + 1us));
}

void World::wake(Node node) {
    machines_[node].clock.wake();
    network_.set_answering(node, !machines_[node].off);
    run_again(node);
}

void World::power_off(Node node) {
    kill(node, true);
    if (machines_[node].folder) machines_[node].folder->restart(random_);
    machines_[node].off = machines_[node].power_was_cut = true;
    network_.set_answering(node, false);
}

void World::run_again(Node node) {
    Process* again = process(node);
    if (again == nullptr || stopped(node)) return;
    again->awake_since = again->clock.now().monotonic;
    again->wake_at = base::never;
    plan_turn(*again, scheduler_.now());
}

void World::submit(Process& process, io::Command command) {
    std::visit([&](auto& each) { each.request = ++process.last_request; }, command);
    process.inputs.commands.push_back(std::move(command));
    if (!stopped(process.node)) plan_turn(process, scheduler_.now() + random_.between(5us, 50us));
}

void World::ask_for_clients(Process& process, io::ClientRequests requests) {
    process.inputs.clients.push_back(std::move(requests));
    if (!stopped(process.node)) plan_turn(process, scheduler_.now() + random_.between(5us, 50us));
}

void World::wake_worker(Process& process) {
    if (!stopped(process.node)) plan_turn(process, scheduler_.now() + random_.between(5us, 50us));
}

void World::set_reading(Process& process, bool reading) {
    process.reading = reading;
    process.mailbox.set_silent_since(reading ? base::never : process.clock.now().monotonic);
    process.awake_since = process.clock.now().monotonic;
    if (reading) {
        let_component_read(process);
        if (!stopped(process.node)) plan_turn(process, scheduler_.now());
    }
}

void World::receive(Life life, io::TransportEvent event) {
    Process* process = find(life);
    if (process == nullptr) return;
    if (auto* frame = std::get_if<io::FrameArrived>(&event)) count_if_append(frame->bytes);
    process->inputs.arrived.push_back(std::move(event));
    if (stopped(process->node)) return;
    plan_turn(*process, scheduler_.now() + random_.between(5us, 50us));
}

void World::count_if_append(const Payload& bytes) {
    const auto decoded = wire::decode(bytes, group_);
    const auto* frame = std::get_if<wire::Frame>(&decoded);
    const auto* raft = frame != nullptr ? std::get_if<wire::RaftFrame>(&frame->body) : nullptr;
    const auto* append = raft != nullptr ? std::get_if<raft::Append>(&raft->message) : nullptr;
    if (append == nullptr || append->entries.empty()) return;
    if (raft->is_packed) ++counters_.packed;
    ++(bytes.view().starts_with(wire::prefix) ? counters_.general_appends : counters_.flat_appends);
    for (const raft::Run& run : append->entries.runs()) {
        if (run.size() < Counters::long_run) continue;
        const auto first = consensus::decode(run.data.at(0));
        if (first && std::holds_alternative<consensus::ChangeRegistry>(*first))
            ++counters_.long_write_runs;
    }
}

/// The probe sees all entries of a run before the state machine applies the first. So an entry
/// continues a run if the state machine has yet to apply the entry before it.
void World::count_if_in_long_run(Process& process, const raft::Entry& entry) {
    const bool continues = entry.index == process.run_ends_at + 1 &&
                           process.loop->machine()->applied() < process.run_ends_at;
    process.run_length = continues ? process.run_length + 1 : 1;
    process.run_ends_at =
        codec::changes_state(entry, profile_.role_of(process.node)) ? entry.index : 0;
    consensus::OrderedMessage message;
    if (process.run_length != Counters::long_run ||
        !consensus::read_ordered_bytes(entry.data, message))
        return;
    ++counters_.long_runs;
    if (!process.leads()) ++counters_.long_follower_runs;
    if (message.for_machine) ++counters_.long_command_runs;
}

void World::plan_turn(Process& process, Nanos when) {
    if (when >= process.wake_at) return;
    process.wake_at = when;
    scheduler_.at(when, [this, life = process.life] {
        Process* due = find(life);
        // An earlier turn took this one's place, or the machine was stopped: resume() plans anew.
        if (due == nullptr || due->wake_at != scheduler_.now() || stopped(due->node)) return;
        turn(*due);
    });
}

void World::turn(Process& process) {
    process.transport->begin_turn(process.loop->timing());
    process.wake_at = base::never;
    io::Inputs inputs = std::exchange(process.inputs, {});
    for (const io::TransportEvent& event : inputs.arrived) network_.taken(event);
    for (io::Command& command : std::exchange(inputs.commands, {})) {
        referee_.given(process, command);
        inputs.add(std::move(command));
    }
    const bool something_came = !inputs.empty();
    const raft::Index applied = process.applied();
    process.loop->turn(inputs);
    process.loop->check_invariants();
    // The check refreshes what a subsystem caches, so half of the processes run without it.
    if (process.life % 2 == 0)
        process.loop->check_skipped_subsystems([&] { return process.mailbox.outputs(); });
    if (const auto* writer = process.disk ? process.disk->intact_writer() : nullptr)
        writer->check_invariants();
    check_spinning(process, !something_came && process.applied() == applied);
    referee_.turned(process);
    let_component_read(process);
    if (on_turned) on_turned(process);
    if (process.loop->finished() && process.mailbox.waiting().empty() &&
        process.loop->next_deadline() >= base::never) {
        const Node node = process.node;
        const Life life = process.life;
        if (story_.on()) story_.tell(scheduler_.now(), process.label(), "ends");
        process.transport->finish();
        // Without dimensions the last writes stay unsynced, which pinned seeds depend on.
        machines_[node].stopped_cleanly =
            profile_.dimensions.any() && process.disk && process.disk->stop();
        network_.vanish(life, false);
        referee_.ended(process);
        lives_[life] = nullptr;
        machines_[node].process.reset();
        if (on_exit) on_exit(node);
        return;
    }
    const Nanos due = process.clock.when_monotonic(process.loop->next_deadline());
    plan_turn(process, std::max(due, scheduler_.now() + 1us) + random_.between(0us, 60us));
}

void World::check_spinning(Process& process, bool idle) {
    if (scheduler_.now() - process.idle_since > 1s) {
        process.idle_since = scheduler_.now();
        process.idle_turns = 0;
    }
    if (idle && ++process.idle_turns > 3000) {
        broken("a loop wakes up for a reason",
               process.label() + " turned 3000 times in a second, with nothing to do");
    }
}

void World::let_component_read(Process& process) {
    while (process.reading && !process.mailbox.waiting().empty()) {
        const Event event = process.mailbox.take(process.clock.elapsed());
        referee_.dispatched(process, event);
        if (on_event) on_event(process, event);
    }
}

std::string World::describe() const {
    std::string text;
    for (Process* process : processes()) {
        const group::GroupLoop& loop = *process->loop;
        text += " [" + process->label() + " " + brief(loop.id());
        if (loop.raft() == nullptr) {
            text += " outside]";
            continue;
        }
        const raft::Configuration& seats = loop.raft()->configuration();
        text += " in " + brief(loop.machine()->founding().incarnation) + " term " +
                std::to_string(loop.raft()->term()) + " leader " + brief(loop.raft()->leader()) +
                " applied " + std::to_string(loop.machine()->applied()) + " commit " +
                std::to_string(loop.raft()->commit_index()) + " roster " +
                std::to_string(loop.machine()->roster().size()) + " voters " +
                std::to_string(seats.voters.size()) + (seats.joint() ? " joint" : "") + "]";
    }
    return text;
}

}  // namespace quorate::sim
