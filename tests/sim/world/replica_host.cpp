#include "tests/sim/world/replica_host.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <ranges>
#include <stdexcept>
#include <utility>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/world/drawn_voters.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {
constexpr std::array<const char*, 3> shared_sources = {"a", "meter-7", "a-longer-source-name"};

/// Returns whether apply() threw for the failed request `done`, and its waiver was not committed in
/// time.
bool has_unrecorded_failure(const RequestDone& done) {
    return done.error->message.find("has not recorded this failure") != std::string::npos;
}
}  // namespace

struct ReplicaHost::Machine final : StateMachine {
    Machine(ReplicaHost& its_host, MachineRecord& its_record)
        : host(its_host), record(its_record), who(host.process_.label() + "/" + record.name) {}

    std::string apply(std::string_view command, const CommandInfo& info) override {
        ++host.world_.counters().commands;
        guarded([&] {
            if (command.starts_with('S'))
                numbered::check_next(who, record.history, state.chain, command);
            if (command.starts_with('P') && info.index > view().machines.index_base())
                record.proposals.applied(view().incarnation, std::string(command), info);
            state.chain = record.history.apply(who, view().incarnation, state.chain, command, info);
        });
        if (draws_fault(40, "nondeterminism in apply()")) taint();
        const bool is_shared = throws_for_typo(command) || has_shared_fault(command, info);
        if (is_shared || draws_fault(40, "an exception in apply()")) {
            if (!is_shared && host.random_.one_in(2)) taint();
            const std::uint64_t before =
                std::exchange(state.skipped, 3 * state.skipped + state.chain);
            record.skips.try_emplace(state.skipped, before, command);
            record.tainted = record.had_faults = true;
            record.threw_for.emplace(command);
            unreported = true;
            throw std::runtime_error("injected");
        }
        return version == 1 && command.starts_with('N') ? "unknown" : std::to_string(state.chain);
    }
    std::string snapshot() const override {
        if (state.chain != 0 && draws_fault(20, "an exception in snapshot()")) {
            // snapshot() also runs to verify a restore. A restore that keeps failing is reported
            // only once, so expect no new report during its retries.
            unreported = unreported || !replica->status().retries_restore;
            throw std::runtime_error("injected");
        }
        return encode(state) + (version == 2 ? new_format : "");
    }
    std::function<std::string()> snapshot_in_background() const override {
        if (!host.world_.profile().snapshots_in_background || host.life_ % 2 == 0) return {};
        std::string bytes = snapshot();
        *host.expects_task_ = true;
        return [bytes = std::move(bytes)] { return bytes; };
    }
    void restore(std::string_view bytes) override {
        ++host.world_.counters().restores;
        if (record.history.includes(state.chain, furthest) && !was_lost) furthest = state.chain;
        if (draws_fault(6, "an exception in restore()")) {
            state.corrupt = 1;
            throw std::runtime_error("injected");
        }
        if (version != 0 && bytes.ends_with(new_format)) {
            note_arrival();
            if (version == 1 && is_awaited())
                guarded([&] {
                    broken("older replicas work during an update",
                           who + " got a snapshot of version 2");
                });
            bytes.remove_suffix(std::strlen(new_format));
        }
        was_lost = false;
        guarded([&] {
            State restored;
            std::memcpy(static_cast<void*>(&restored), bytes.data(),
                        std::min(bytes.size(), sizeof restored));
            if (bytes != encode(restored)) broken("snapshots arrive intact", who + " got garbage");
            if (restored.corrupt != 0) {
                broken("a corrupt state is never used", who + " was restored to one");
            }
            record.history.observe(who, view().incarnation, restored.chain);
            check_complete(restored);
            state = restored;
            if (const auto* stored = view().machines.find(record.name))
                restored_from = stored->control->snapshot_id;
        });
        trace("is restored");
    }

    /// The group does not wait for an absent observer, for a member that a resize adds later, or
    /// for a member whose place a spare has taken. For a replica that has never run in the
    /// incarnation, whose version is thus unknown, it waits only 10 s.
    bool is_awaited() const {
        return host.process_.node < host.world_.profile().spec.size && !record.spare_took_over &&
               lateness() <= 10s;
    }
    void note_arrival() {
        record.arrivals[view().incarnation].try_emplace(host.process_.node,
                                                        host.world_.scheduler().now());
    }
    /// Returns how long after the incarnation's first replica this machine's replica first ran.
    Nanos lateness() const {
        const auto& arrivals = record.arrivals.at(view().incarnation);
        return arrivals.at(host.process_.node) - std::ranges::min(std::views::values(arrivals));
    }

    void on_error(const Error& error) {
        trace("reports: " + error.message);
        note_arrival();
        if (error.code == ErrorCode::machine_failed) unreported = false;
        if (error.code == ErrorCode::lost) {
            furthest = 0;
            was_lost = true;
        }
        // Once the last newer replica has gone, an older one must warn that it cannot compact.
        const bool is_left_behind =
            version == 1 &&
            (error.message.find("must not replace the data") != std::string::npos ||
             (!is_awaited() && error.message.find("need version 2") != std::string::npos));
        const bool names_observer = record.has_new_commands && error.code == ErrorCode::diverged &&
                                    error.message.find("is an observer") != std::string::npos;
        const bool is_explained =
            error.code == ErrorCode::refused || names_observer || is_left_behind ||
            host.submits_new_commands || (error.code == ErrorCode::diverged && record.tainted) ||
            (error.code == ErrorCode::machine_failed && record.had_faults) ||
            (error.code == ErrorCode::lost && !host.world_.profile().spec.durable);
        if (!is_explained) broken("a replica reports only real faults", who + ": " + error.message);
    }
    /// Checks that the state, which the library considers readable, is not corrupt and lacks no
    /// commands.
    void check_usable() {
        if (state.corrupt != 0) broken("a corrupt state is never used", who + " offers one");
        check_complete(state);
        record.history.observe(who, view().incarnation, state.chain);
        if (!record.history.includes(state.chain, furthest)) {
            broken("a replica reports lost commands", who + " silently lacks some that it had");
        }
        if (std::exchange(furthest, state.chain) == state.chain ||
            !host.world_.profile().dimensions.once)
            return;
        for (const char* source : shared_sources)
            numbered::check_last(who, record.history, state.chain, source,
                                 replica->last_sequence(source));
    }

    void check_complete(const State& value) const {
        for (auto at = value.skipped; at != 0; at = record.skips.at(at).first) {
            if (!record.acknowledged.contains(record.skips.at(at).second)) continue;
            broken("repair keeps acknowledged commands", who + " has a state that lacks one");
        }
    }
    /// Returns true if `command` is a MachineRecord::Typo, and this replica does not accept it.
    bool throws_for_typo(std::string_view command) {
        const auto found = record.typos.find(command);
        if (found == record.typos.end()) return false;
        MachineRecord::Typo& typo = found->second;
        if (!typo.needs_correction)
            typo.needs_correction = record.unattended_at >= typo.submitted_at;
        if (host.is_calm && *typo.needs_correction) return false;
        return !view().is_observer || host.life_ % 2 == 0;
    }
    /// Returns true if apply() must throw for `command`. Some commands throw on every replica.
    /// Others succeed only the first time that their submitter applies them.
    bool has_shared_fault(std::string_view command, const CommandInfo& info) {
        if (!host.injects_shared_faults) return false;
        const bool is_first =
            info.sender == view().member && record.attempted.emplace(command).second;
        return state.chain % 32 == 0 || (state.chain % 32 == 1 && !is_first);
    }

    /// Returns a snapshot of `value`, padded to a varying size so that some uploads take several
    /// chunks.
    static std::string encode(const State& value) {
        std::string bytes(reinterpret_cast<const char*>(&value), sizeof value);
        while (bytes.size() < value.chain % 1500) bytes += std::to_string(bytes.size());
        return bytes;
    }
    const io::MachineView& view() const { return host.process_.mailbox.replication().view(); }
    void trace(const std::string& what) const {
        const Story& story = host.world_.story();
        if (story.on()) story.tell(host.world_.scheduler().now(), who, what);
    }
    bool draws_fault(std::uint64_t one_in, const std::string& what) const {
        if (!host.injects_faults || !host.random_.one_in(one_in)) return false;
        ++host.world_.counters().replica_faults;
        trace("gets " + what);
        return record.had_faults = true;
    }
    void taint() {
        state.taint = host.random_.next();
        record.tainted = true;
    }
    void guarded(const std::function<void()>& check) {
        try {
            if (!host.violation_) check();
        } catch (const RuleBroken& violation) {
            host.violation_ = violation;
        }
    }

    ReplicaHost& host;
    MachineRecord& record;
    const std::string who;
    const std::uint32_t version = host.version;
    static constexpr const char* new_format = "(format 2)";
    std::shared_ptr<group::MachineReplica> replica;  ///< null after ReplicaHost::close()
    State state;
    /// The latest state that this replica has had since it last reported ErrorCode::lost.
    ReplicasAgree::Hash furthest = 0;
    std::uint64_t restored_from = 0;  ///< the id of the last snapshot that was restored
    bool was_lost = false;            ///< true from an ErrorCode::lost report to the next restore
    mutable bool unreported = false;  ///< true from an exception until on_error() gets it
};

ReplicaHost::ReplicaHost(World& world, Process& process, std::uint64_t seed)
    : world_(world),
      process_(process),
      life_(process.life),
      random_(seed),
      replicas_({.feed = process.mailbox.replication(),
                 .wake_worker = [this] { world_.wake_worker(process_); },
                 .wake = [this] { wake(); },
                 .never = [] { return std::optional<Error>(); },
                 .max_outstanding = [this] { return world_.profile().member.mailbox_commands; },
                 .name_of = [](MemberId id) { return "member " + brief(id); },
                 .monotonic = [this] { return process_.clock.now().monotonic; },
                 .background =
                     [this, expected = expects_task_](std::function<void()> task) {
                         // The library also frees snapshots this way, possibly after this host's
                         // end.
                         std::exchange(*expected, false) ? run_later(std::move(task)) : task();
                     }}) {}

void ReplicaHost::run_later(std::function<void()> task) {
    const Nanos longest = random_.one_in(10) ? Nanos(3s) : 50ms;
    world_.scheduler().after(random_.between(1us, longest), [this, task = std::move(task)] {
        task();
        if (world_.find(life_) != nullptr) wake();
    });
}

ReplicaHost::~ReplicaHost() = default;

void ReplicaHost::open(MachineRecord& machine) {
    close(machine);
    const auto local = open_[machine.name] = std::make_shared<Machine>(*this, machine);
    ReplicatedOptions options = machine.options;
    if (version != 0) options.version = version;
    local->replica = replicas_.add(machine.name, *local, options);
    local->replica->on_error = [self = local.get()](const Error& error) { self->on_error(error); };
    local->trace("is created");
}

void ReplicaHost::close(const MachineRecord& machine) {
    const auto node = open_.extract(machine.name);
    if (node.empty()) return;
    replicas_.remove(*std::exchange(node.mapped()->replica, nullptr));
    node.mapped()->trace("is destroyed");
}

const ReplicaHost::State& ReplicaHost::state(const MachineRecord& machine) const {
    return open_.at(machine.name)->state;
}

const group::MachineReplica& ReplicaHost::replica(const MachineRecord& machine) const {
    return *open_.at(machine.name)->replica;
}

void ReplicaHost::submit(MachineRecord& machine) {
    if (!replica(machine).accepts_commands()) return;
    machine.has_new_commands |= submits_new_commands;
    const std::string command =
        compose_message(submits_new_commands ? 'N' : 'c', life_, ++submitted_, random_.below(200));
    if (submits_typos && random_.one_in(4)) machine.typos[command] = {world_.scheduler().now()};
    issue_command(machine, command, submits_as_leader && random_.one_in(process_.leads() ? 2 : 8));
}

void ReplicaHost::submit_burst(MachineRecord& machine, std::span<const std::size_t> sizes,
                               bool as_leader) {
    if (!replica(machine).accepts_commands()) return;
    for (const std::size_t bytes : sizes) {
        // A snapshot holds only so many replies. The other half is for the other requests.
        if (requests_.size() >= group::RecentReplies::max_count / 2) return;
        issue_command(machine, compose_message('c', life_, ++submitted_, bytes), as_leader);
    }
}

void ReplicaHost::issue_command(MachineRecord& machine, const std::string& command,
                                bool as_leader) {
    const consensus::AddressedCommand addressed{machine.name, command};
    std::string bytes(addressed.size(), '\0');
    addressed.write(bytes.data());
    issue(
        io::SendOrdered{
            .data = Payload(std::move(bytes)), .as_leader = as_leader, .for_machine = true},
        {&machine, open_.at(machine.name), command, process_.loop->id(), {}});
}

void ReplicaHost::propose(MachineRecord& machine) {
    if (!replica(machine).accepts_commands()) return;
    const std::string command = compose_message('P', life_, ++submitted_, random_.below(200));
    issue(io::StartPoll{.topic = command,
                        .kind = random_.one_in(4) ? Voting::consensus : Voting::majority,
                        .timeout = random_.between(10ms, 3s),
                        .min_yes = random_.one_in(3) ? 1U : 0U,
                        .machine = machine.name,
                        .voters = draw_voters(world_, process_, submitted_)},
          {&machine, open_.at(machine.name), command, process_.loop->id(), {}, 0, evictions});
}

void ReplicaHost::submit_once(MachineRecord& machine) {
    if (!replica(machine).accepts_commands()) return;
    if (random_.one_in(2) && repeat_unanswered(machine)) return;
    const std::string source = shared_sources.at(random_.below(shared_sources.size()));
    const std::uint64_t last = replica(machine).last_sequence(source);
    std::uint64_t sequence = last + 1;
    if (last == 0 || random_.one_in(3))
        sequence = std::max<std::uint64_t>(last + random_.below(6), 3) - 2;
    for (auto count = random_.one_in(4) ? 3 : 1; count > 0; --count, ++sequence)
        submit_numbered(machine, source, sequence);
}

bool ReplicaHost::repeat_unanswered(MachineRecord& machine) {
    const auto found = unanswered_.lower_bound({machine.name, "", 0});
    if (found == unanswered_.end() || std::get<0>(*found) != machine.name) return false;
    if (replica(machine).accepts_commands())
        submit_numbered(machine, std::get<1>(*found), std::get<2>(*found));
    return true;
}

void ReplicaHost::submit_numbered(MachineRecord& machine, const std::string& source,
                                  std::uint64_t sequence) {
    const std::string name = machine.name + consensus::AddressedCommand::numbered_mark;
    const std::string command = numbered::command_of(source, sequence);
    const std::string body = consensus::NumberedCommand{source, sequence, command}.encode();
    const consensus::AddressedCommand addressed{name, body};
    std::string bytes(addressed.size(), '\0');
    addressed.write(bytes.data());
    issue(
        io::SendOrdered{
            .data = Payload(std::move(bytes)), .for_machine = true, .is_numbered = true},
        {&machine,
         open_.at(machine.name),
         command,
         process_.loop->id(),
         {},
         0,
         0,
         {source, sequence}});
}

void ReplicaHost::sync(MachineRecord& machine) {
    issue(io::Sync{}, {&machine, open_.at(machine.name), "", process_.loop->id(),
                       process_.mailbox.status().incarnation, machine.history.acknowledged()});
}

void ReplicaHost::issue(io::Command command, Pending request) {
    if (process_.leaving) return;
    world_.submit(process_, std::move(command));
    requests_.emplace(process_.last_request, std::move(request));
}

bool ReplicaHost::take(const RequestDone& done) {
    if (!requests_.contains(done.request)) return false;
    outcomes_.emplace_back(done);
    wake();
    return true;
}

void ReplicaHost::wake() {
    if ((outcomes_.empty() && !replicas_.has_work()) || std::exchange(scheduled_, true)) return;
    const Nanos longest = random_.one_in(200) ? Nanos(2s) : random_.one_in(10) ? 50ms : 1ms;
    world_.scheduler().after(random_.between(1us, longest), [this] {
        scheduled_ = false;
        if (world_.find(life_) == nullptr || !process_.reading) return;
        if (!world_.stopped(process_.node)) dispatch();
    });
}

void ReplicaHost::dispatch() {
    std::size_t budget = random_.one_in(2) ? 1 + random_.below(3) : 1000;
    if (!replicas_.empty()) replicas_.run(budget);
    if (violation_) broken(violation_->rule, violation_->details);
    note_running_checkpoints();
    for (const auto& [name, local] : open_) {
        local->note_arrival();
        local->replica->check_invariants();
        if (local->unreported) broken("a replica reports exceptions", local->who + " did not");
        if (local->replica->status().retries_restore && !local->replica->problem()) {
            broken("a replica reports exceptions", local->who + " hides a failed restore");
        }
        if (local->replica->is_current()) local->check_usable();
    }
    for (const Event& event : replicas_.take_deferred()) {
        const auto& done = std::get<RequestDone>(event);
        const Pending request = std::move(requests_.extract(done.request).mapped());
        check_outcome(request.deferred.value(), done, request);
    }
    while (!outcomes_.empty() && (replicas_.empty() || !replicas_.holds_back(outcomes_.front()))) {
        const auto& posted = std::get<RequestDone>(outcomes_.front());
        if (!submits_new_commands && replicas_.defers(posted)) {
            requests_.at(posted.request).deferred = posted;
        } else {
            complete(posted);
        }
        outcomes_.pop_front();
    }
    wake();
}

void ReplicaHost::note_running_checkpoints() {
    for (auto& [id, request] : requests_) {
        const Machine& local = *request.local;
        if (request.number.second == 0 || local.replica == nullptr) continue;
        const auto* const stored = local.view().machines.find(request.machine->name);
        if (stored == nullptr || !stored->control->checkpoint.is_running()) continue;
        const consensus::UserMachine::Control& control = *stored->control;
        for (const auto* indexes : {&control.waived, &control.provisional, &control.dropped,
                                    &local.replica->status().waived})
            request.droppable[control.checkpoint.id].insert(indexes->begin(), indexes->end());
    }
}

bool ReplicaHost::may_lose_original(const Pending& request, ReplicasAgree::Hash state,
                                    std::uint64_t index) {
    for (const auto& original : request.machine->history.commands_of(state, request.command)) {
        if (original.command != request.command) continue;
        for (const auto& [checkpoint, indexes] : request.droppable) {
            if (original.index < checkpoint && checkpoint < index &&
                indexes.contains(original.index))
                return true;
        }
    }
    return false;
}

void ReplicaHost::complete(const RequestDone& posted) {
    const Pending request = std::move(requests_.extract(posted.request).mapped());
    Machine& local = *request.local;
    if (posted.error) {
        last_error = posted.error;
        if (request.command.starts_with('P') && posted.error->code == ErrorCode::refused) {
            ++world_.counters().proposals;
            request.machine->proposals.completed(request.command, posted);
        }
        if (posted.error->code != ErrorCode::unknown_outcome || request.command.empty()) return;
        if (request.number.second != 0)
            unanswered_.emplace(request.machine->name, request.number.first, request.number.second);
        // Retry up to twice, to check that repeated retries do not apply the command again.
        for (std::uint64_t retries = random_.below(3); retries > 0; --retries) {
            const Nanos delay = random_.between(0ms, retries_promptly ? 1ms : 1s);
            world_.scheduler().after(delay, [this, request, of = posted.request] {
                if (world_.find(life_) != nullptr) issue(io::RetryOrdered{0, of}, request);
            });
        }
    } else if (!request.command.empty()) {
        if (!io::is_tagged(posted))
            broken("a submitter gets the agreed reply", local.who + " got none");
        if (!submits_new_commands) check_outcome(posted, replicas_.with_reply(posted), request);
    } else if (local.replica != nullptr) {
        if (const auto fault = local.replica->fault()) {
            last_error = fault;
            return;
        }
        ++succeeded;
        // Skip the read check after a group reset, because the sync covered the previous
        // incarnation.
        if (request.member != process_.loop->id() || !request.incarnation) return;
        local.check_usable();
        request.machine->history.check_read(local.who, request.incarnation, local.state.chain,
                                            request.acknowledged);
    }
}

void ReplicaHost::check_outcome(const RequestDone& tagged, const RequestDone& done,
                                const Pending& request) {
    const Machine& local = *request.local;
    MachineRecord& machine = *request.machine;
    if (done.error) last_error = done.error;
    const bool was_reset = request.member != process_.loop->id();
    if (done.error && (was_reset || local.replica == nullptr)) return;
    const IncarnationId in = local.view().incarnation;
    if (request.command.starts_with('S')) return check_numbered(done, request);
    if (request.command.starts_with('P') && done.ok()) {
        ++world_.counters().proposals;
        machine.proposals.completed(request.command, done);
    }
    machine.history.acknowledge(in, done.index, io::tagged_member(tagged), request.command);
    if (!done.error) {
        if (!request.command.starts_with('P')) ++succeeded;
        machine.acknowledged.insert(request.command);
        const auto typo = machine.typos.find(request.command);
        if (typo != machine.typos.end() && machine.unattended_at < typo->second.submitted_at) {
            broken("an observer's command needs a full member",
                   local.who + " got a reply to one that throws on all of them");
        }
        return machine.history.check_reply(local.who, in, done.index,
                                           std::strtoull(done.data.str().c_str(), nullptr, 10));
    }
    const bool has_expired =
        machine.history.age_of(in, done.index) > Nanos(group::RecentReplies::max_age_ns);
    const bool is_orphaned =
        request.command.starts_with('P') && (evictions > request.evictions || process_.leaving);
    const bool is_explained =
        done.error->code == ErrorCode::machine_failed || has_unrecorded_failure(done)
            ? machine.threw_for.contains(request.command)
            : done.error->code == ErrorCode::reply_lost &&
                  (has_expired || is_orphaned || local.replica->fault());
    if (!is_explained) {
        broken("a submitter gets the agreed reply", local.who + ": " + done.error->message);
    }
}

void ReplicaHost::check_numbered(const RequestDone& done, const Pending& request) {
    const Machine& local = *request.local;
    MachineRecord& machine = *request.machine;
    const IncarnationId in = local.view().incarnation;
    const ReplicasAgree::Hash state = machine.history.state_until(in, done.index);
    const std::tuple number(machine.name, request.number.first, request.number.second);
    if (done.error && done.error->code == ErrorCode::unknown_outcome) {
        unanswered_.insert(number);
    } else {
        unanswered_.erase(number);
    }
    if (done.ok() || done.error->code == ErrorCode::refused) {
        ++world_.counters().numbered_commands;
        return numbered::check_outcome(local.who, machine.history, state, request.command, done);
    }
    const bool is_explained =
        done.error->code == ErrorCode::machine_failed || has_unrecorded_failure(done)
            ? machine.threw_for.contains(request.command)
            : done.error->code == ErrorCode::unknown_outcome &&
                  (local.replica->fault() || local.restored_from > done.index ||
                   may_lose_original(request, state, done.index));
    if (!is_explained)
        broken("a submitter gets the agreed reply", local.who + ": " + done.error->message);
}

}  // namespace quorate::sim
