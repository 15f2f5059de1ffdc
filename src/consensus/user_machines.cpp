#include "consensus/user_machines.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <map>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "consensus/commands.h"
#include "consensus/ordered_bytes.h"
#include "support/safe_text.h"

namespace quorate::consensus {

namespace {

using Phase = Checkpoint::Phase;

/// Replaces the machine's control fields with a copy, and returns that copy for modification.
UserMachine::Control& edit(UserMachine& machine) {
    auto copy = std::make_shared<UserMachine::Control>(*machine.control);
    machine.control = copy;
    return *copy;
}

CommandVersions highest_of(CommandVersions a, CommandVersions b) {
    return {std::max(a.submitter, b.submitter), std::max(a.common, b.common)};
}

/// Returns the report with the highest version. Ties go to the fewest exceptions from apply(), then
/// the most common checksum, then the leader's report, then the earliest. Skips reports that lack a
/// snapshot or a required confirmation (needs_confirmation), and returns nullopt if none remains.
std::optional<SnapshotReport> choose_snapshot(const std::vector<SnapshotReport>& reports) {
    std::map<std::uint64_t, std::size_t> votes;
    for (const SnapshotReport& report : reports) {
        if (report.has_snapshot) ++votes[report.checksum];
    }
    const auto rank = [&](const SnapshotReport& report) {
        return std::tuple(report.version, ~report.failures, votes[report.checksum], report.leads);
    };
    std::optional<SnapshotReport> best;
    for (const SnapshotReport& report : reports) {
        if (!report.has_snapshot) continue;
        if (report.needs_confirmation && votes[report.checksum] < 2) continue;
        if (!best || rank(report) > rank(*best)) best = report;
    }
    return best;
}

void abandon_checkpoint(UserMachine& machine) {
    edit(machine).checkpoint.phase = Phase::abandoned;
    machine.upload = {};
}

void finish_if_uploaded(UserMachine& machine) {
    if (machine.upload.size() < machine.control->checkpoint.chosen->total_bytes) return;
    UserMachine::Control& control = edit(machine);
    control.checkpoint.phase = Phase::finished;
    control.snapshot_id = control.checkpoint.id;
    control.snapshot_report = *control.checkpoint.chosen;
    control.snapshot = std::exchange(machine.upload, {}).whole();
    machine.commands.drop_before(control.checkpoint.offset);
    control.before_checkpoint = {};
    // Forget the stopped replicas (`absent`) whose version is too old to restore this snapshot. The
    // group tracks them to keep its snapshot readable for them, which is no longer possible.
    std::erase_if(control.absent,
                  [&](auto version) { return version < control.snapshot_report.version; });
    std::erase_if(control.lost_observers,
                  [&](auto version) { return version < control.snapshot_report.version; });
    if (control.snapshot_report.version > 0) control.unseen = 0;
    control.claims.clear();
    std::erase_if(control.waived, [&](std::uint64_t index) { return index < control.snapshot_id; });
    // A replica offers no snapshot that lacks the effect of a provisional command.
    std::erase_if(control.provisional,
                  [&](std::uint64_t index) { return index < control.snapshot_id; });
}

/// Ends the collection of reports. A replica that has not reported must attach again, so that it
/// delays only one checkpoint.
void decide_checkpoint(UserMachine& machine) {
    UserMachine::Control& control = edit(machine);
    Checkpoint& checkpoint = control.checkpoint;
    std::erase_if(control.replicas, [&](MemberId id) { return !checkpoint.has_report_of(id); });
    checkpoint.chosen = choose_snapshot(checkpoint.reports);
    checkpoint.phase = checkpoint.chosen ? Phase::uploading : Phase::abandoned;
    if (checkpoint.chosen) finish_if_uploaded(machine);
}

void decide_if_all_reported(UserMachine& machine) {
    const UserMachine::Control& control = *machine.control;
    const auto has_reported = [&](MemberId id) { return control.checkpoint.has_report_of(id); };
    if (std::ranges::all_of(control.replicas, has_reported)) decide_checkpoint(machine);
}

void attach_replica(UserMachine& machine, MemberId member) {
    if (machine.control->has_replica(member)) return;
    std::vector<MemberId>& replicas = edit(machine).replicas;
    replicas.insert(std::ranges::lower_bound(replicas, member), member);
}

void detach_replica(UserMachine& machine, MemberId member) {
    UserMachine::Control& control = edit(machine);
    std::erase(control.replicas, member);
    Checkpoint& checkpoint = control.checkpoint;
    if (checkpoint.phase == Phase::collecting) {
        // Withdraw its report, or a faulty replica could confirm itself after a restart.
        std::erase_if(checkpoint.reports,
                      [member](const SnapshotReport& each) { return each.replica == member; });
        decide_if_all_reported(machine);
    } else if (checkpoint.phase == Phase::uploading && checkpoint.chosen->replica == member) {
        abandon_checkpoint(machine);
    }
}

void open_checkpoint(UserMachine& machine, std::uint64_t id) {
    UserMachine::Control& control = edit(machine);
    control.checkpoint = {id, machine.commands.end(), Phase::collecting};
    control.before_checkpoint =
        highest_of(control.before_checkpoint, std::exchange(control.after_checkpoint, {}));
}

void erase_note(UserMachine::Control& control, MemberId member) {
    std::erase_if(control.notes, [member](const auto& note) { return note.replica == member; });
}

/// Records that the replica of `note` has started. A restart can change a member's id, so this
/// function guesses which of the expected replicas it is, in this order:
/// - a stopped replica (Control::absent) with the version that it runs, because a replica that has
///   confirmed its update is unconfirmed again after a restart;
/// - a stopped replica with the version to which it may fall back;
/// - the stopped replica with the lowest version, which was presumably upgraded;
/// - a replica that has never run before (Control::unseen).
void record_arrival(UserMachine::Control& control, const ReplicaNote& note) {
    auto same = std::ranges::find(control.absent, note.running_version());
    if (same == control.absent.end()) same = std::ranges::find(control.absent, note.version);
    if (!control.absent.empty()) {
        control.absent.erase(same != control.absent.end() ? same : control.absent.begin());
    } else if (control.unseen > 0) {
        --control.unseen;
    }
}

void set_note(UserMachine& machine, const ReplicaNote& note) {
    UserMachine::Control& control = edit(machine);
    const bool is_first = control.note_of(note.replica) == nullptr;
    if (!note.observer && control.unseen > 0 && control.members_version() == UINT32_MAX) {
        // Observers have started the new machine just before the first member's replica.
        for (CommandVersions* versions : {&control.before_checkpoint, &control.after_checkpoint})
            versions->submitter = std::min(versions->submitter, note.version);
    }
    if (is_first && !note.observer) record_arrival(control, note);
    erase_note(control, note.replica);
    control.notes.insert(
        std::ranges::lower_bound(control.notes, note.replica, {}, &ReplicaNote::replica), note);
    if (!is_first || note.version == 0) return;
    // A new replica's commands can reach the log before its first ReplicaNote, which states its
    // version. Record that version for the replica's commands that are already stored.
    const std::uint32_t version = std::min(note.version, control.members_version());
    for (std::uint64_t at = machine.commands.begin(); at < machine.commands.end();) {
        const CommandRecord record = CommandRecord::read(machine.commands.from(at).data());
        CommandVersions& versions =
            at < control.checkpoint.offset ? control.before_checkpoint : control.after_checkpoint;
        if (record.sender == note.replica) versions = highest_of(versions, {version, 0});
        at += record.size();
    }
}

void set_claim(UserMachine& machine, const ReplyClaim& claim) {
    std::vector<ReplyClaim>& claims = edit(machine).claims;
    std::erase_if(claims, [&](const auto& each) { return each.submitter == claim.submitter; });
    if (claims.size() == UserMachines::max_claims) claims.erase(claims.begin());
    claims.push_back(claim);
}

/// Returns the indexes (CommandRecord::index) of the stored commands that `sender` submitted,
/// omitting those below `first`.
std::vector<std::uint64_t> commands_of(const UserMachine& machine, MemberId sender,
                                       std::uint64_t first) {
    std::vector<std::uint64_t> indexes;
    for (std::uint64_t at = machine.commands.begin(); at < machine.commands.end();) {
        const CommandRecord record = CommandRecord::read(machine.commands.from(at).data());
        if (record.sender == sender && record.index >= first) indexes.push_back(record.index);
        at += record.size();
    }
    return indexes;
}

/// Removes the oldest elements of `indexes`, a list of `control`, until at most `limit` remain.
void forget_oldest(UserMachine::Control& control, std::vector<std::uint64_t>& indexes,
                   std::size_t limit) {
    if (indexes.size() <= limit) return;
    const auto kept = indexes.end() - static_cast<std::ptrdiff_t>(limit);
    control.tracked_from = std::max(control.tracked_from, *(kept - 1) + 1);
    indexes.erase(indexes.begin(), kept);
}

void add_provisional(UserMachine& machine, std::uint64_t index) {
    if (!machine.control->runs_on_member()) return;
    UserMachine::Control& control = edit(machine);
    control.provisional.push_back(index);
    forget_oldest(control, control.provisional, UserMachines::max_provisional);
}

/// Gives `fate` to those of the sorted `indexes` that are still provisional.
void settle_provisional(UserMachine& machine, const std::vector<std::uint64_t>& indexes,
                        CommandFate fate) {
    std::vector<std::uint64_t> settled;
    std::ranges::set_intersection(indexes, machine.control->provisional,
                                  std::back_inserter(settled));
    if (settled.empty()) return;
    UserMachine::Control& control = edit(machine);
    std::erase_if(control.provisional,
                  [&](std::uint64_t index) { return std::ranges::binary_search(settled, index); });
    if (fate == CommandFate::forgotten) {
        control.tracked_from = std::max(control.tracked_from, settled.back() + 1);
    } else if (fate == CommandFate::dropped) {
        control.dropped.insert(control.dropped.end(), settled.begin(), settled.end());
        std::ranges::sort(control.dropped);
        // The full members derive their waivers from this list, so those that lack one must stay.
        const auto unwaived = std::ranges::find_if_not(control.dropped, [&](std::uint64_t index) {
            return control.is_waived_or_replaced(index);
        });
        forget_oldest(control, control.dropped,
                      std::clamp(static_cast<std::size_t>(control.dropped.end() - unwaived),
                                 UserMachines::max_dropped, UserMachines::max_provisional));
    }
}

void add_waivers(UserMachine& machine, const std::vector<std::uint64_t>& indexes) {
    if (indexes.empty()) return;
    std::vector<std::uint64_t> all = machine.control->waived;
    all.insert(all.end(), indexes.begin(), indexes.end());
    std::ranges::sort(all);
    all.erase(std::unique(all.begin(), all.end()), all.end());
    std::erase_if(all, [&](std::uint64_t index) { return index < machine.control->snapshot_id; });
    if (all.size() > machine.commands.size() / CommandRecord::header_bytes) return;
    edit(machine).waived = std::move(all);
    settle_provisional(machine, indexes, CommandFate::dropped);
}

/// Deletes the ReplicaNote of `member`, if it has one. A full member's replica may return, so its
/// version is added to Control::absent. So may an observer's, if it was lost or may fall back.
///
/// The members need not be able to apply the commands of an observer that is newer than all of
/// them. Only the note identifies those commands, so they are waived before it is deleted.
void record_departure(UserMachine& machine, MemberId member, Departure reason) {
    const auto before = machine.control;
    const ReplicaNote* const note = before->note_of(member);
    if (note == nullptr) return;
    if (note->running_version() > before->members_version()) {
        const std::vector<std::uint64_t> commands = commands_of(machine, member, 0);
        // They do not count as dropped, because apply() need not have thrown for them.
        settle_provisional(machine, commands, CommandFate::forgotten);
        add_waivers(machine, commands);
    }
    UserMachine::Control& control = edit(machine);
    std::vector<std::uint32_t>& versions = note->observer ? control.lost_observers : control.absent;
    const bool may_return =
        !note->observer || reason == Departure::lost || note->unconfirmed_version != 0;
    if (may_return && versions.size() < GroupSpec::max_size)
        versions.insert(std::ranges::lower_bound(versions, note->version), note->version);
    erase_note(control, member);
}

void annotate(UserMachine& machine, const ControlMachine& command) {
    if (command.note) set_note(machine, *command.note);
    if (command.closed) record_departure(machine, command.from, Departure::left);
    if (command.forgets_observers) edit(machine).lost_observers.clear();
    if (command.max_absent) {
        UserMachine::Control& control = edit(machine);
        control.absent.resize(std::min<std::size_t>(control.absent.size(), *command.max_absent));
        control.unseen = 0;
    }
    if (command.claim != 0 && command.claim_snapshot == machine.control->snapshot_id) {
        set_claim(machine, {command.from, command.claim});
    }
    settle_provisional(machine, command.confirmed, CommandFate::confirmed);
    settle_provisional(machine, command.dropped, CommandFate::dropped);
    add_waivers(machine, command.waived);
    if (command.waived_from != 0) {
        add_waivers(machine, commands_of(machine, command.from, command.waived_from));
    }
}

/// Returns the state machine versions that a new command from `sender` requires.
CommandVersions versions_for(const UserMachine::Control& control, MemberId sender) {
    const ReplicaNote* const note = control.note_of(sender);
    if (note == nullptr) return {};
    std::uint32_t common = control.common_version();
    if (note->awaits_absent) common = std::min(common, control.oldest_absent());
    return {std::min(note->version, control.members_version()), common};
}

/// Control::after_checkpoint holds the highest requirements of all commands since the latest
/// checkpoint, so this function never lowers its values.
void raise_versions(UserMachine& machine, CommandVersions needed) {
    const CommandVersions versions = highest_of(machine.control->after_checkpoint, needed);
    if (versions != machine.control->after_checkpoint) edit(machine).after_checkpoint = versions;
}

/// Records which state machine versions a new command from `sender` requires.
void record_versions(UserMachine& machine, MemberId sender) {
    const UserMachine::Control& control = *machine.control;
    const ReplicaNote* const note = control.note_of(sender);
    if (note == nullptr || note->version <= control.after_checkpoint.common) return;
    raise_versions(machine, versions_for(control, sender));
}

bool is_storable(const AddressedCommand& command) {
    return command.command.size() <= UserMachines::max_command_bytes &&
           (!command.is_numbered() || NumberedCommand::read(command.command));
}

/// Returns the error for a command that is not is_storable().
Error unstorable_command(const AddressedCommand& command) {
    const std::size_t bytes = command.command.size();
    if (bytes <= UserMachines::max_command_bytes)
        return {ErrorCode::bad_argument, "invalid source or sequence number in a command"};
    return {ErrorCode::too_large,
            "command of " + std::to_string(bytes) + " bytes exceeds the limit of 48 MiB"};
}

/// Returns would_block if the stored commands have reached their limit.
std::optional<Error> check_command_limit(const UserMachine& machine) {
    if (machine.commands.size() < machine.command_limit()) return std::nullopt;
    return Error{ErrorCode::would_block,
                 "the commands of state machine \"" + std::string(machine.name()) +
                     "\" since its last snapshot have reached the limit of " +
                     std::to_string(machine.command_limit() >> 20) +
                     " MiB: retry when a replica has taken a snapshot"};
}

void apply_step(UserMachine& machine, std::uint64_t index, const ControlMachine& command) {
    if (command.is_annotation()) return annotate(machine, command);
    // The steps replace machine.control, so keep the old value alive.
    const auto before = machine.control;
    const Checkpoint& checkpoint = before->checkpoint;
    using Step = ControlMachine::Step;
    if (command.step != Step::attach && command.checkpoint != checkpoint.id) return;
    const bool collects = checkpoint.phase == Phase::collecting;
    const bool uploads = checkpoint.phase == Phase::uploading;
    switch (command.step) {
        case Step::attach:
            return attach_replica(machine, command.from);
        case Step::detach:
            return detach_replica(machine, command.from);
        case Step::open:
            if (checkpoint.is_running()) return;
            return open_checkpoint(machine, index);
        case Step::report:
            if (!collects || checkpoint.has_report_of(command.from)) return;
            attach_replica(machine, command.from);
            edit(machine).checkpoint.reports.emplace_back(command.report).replica = command.from;
            return decide_if_all_reported(machine);
        case Step::decide:
            if (collects) decide_checkpoint(machine);
            return;
        case Step::upload:
            if (!uploads || command.from != checkpoint.chosen->replica ||
                command.offset != machine.upload.size() ||
                command.data.size() > checkpoint.chosen->total_bytes - command.offset) {
                return;
            }
            machine.add_to_upload(command.data.view());
            return finish_if_uploaded(machine);
        case Step::abandon:
            if (uploads) abandon_checkpoint(machine);
            return;
    }
}

}  // namespace

bool Checkpoint::has_report_of(MemberId replica) const {
    return report_of(replica) != nullptr;
}

const SnapshotReport* Checkpoint::report_of(MemberId replica) const {
    const auto found = std::ranges::find(reports, replica, &SnapshotReport::replica);
    return found == reports.end() ? nullptr : &*found;
}

CommandFate UserMachine::Control::fate_of(std::uint64_t index) const {
    if (is_provisional(index)) return CommandFate::provisional;
    if (std::ranges::binary_search(dropped, index)) return CommandFate::dropped;
    return index < tracked_from ? CommandFate::forgotten : CommandFate::confirmed;
}

bool UserMachine::Control::is_waived_or_replaced(std::uint64_t index) const {
    return index < snapshot_id || std::ranges::binary_search(waived, index);
}

bool UserMachine::Control::runs_on_member() const {
    return !std::ranges::all_of(notes, &ReplicaNote::observer);
}

bool UserMachine::Control::members_confirm() const {
    return std::ranges::all_of(
        notes, [](const ReplicaNote& note) { return note.observer || note.confirms; });
}

bool UserMachine::Control::has_replica(MemberId id) const {
    return std::ranges::binary_search(replicas, id);
}

const ReplicaNote* UserMachine::Control::note_of(MemberId id) const {
    const auto found = std::ranges::lower_bound(notes, id, {}, &ReplicaNote::replica);
    return found == notes.end() || found->replica != id ? nullptr : &*found;
}

std::uint32_t UserMachine::Control::oldest_absent() const {
    if (unseen > 0 && required_version() == 0) return 0;
    const auto oldest_in = [this](const std::vector<std::uint32_t>& versions) {
        const auto oldest = std::ranges::lower_bound(versions, required_version());
        return oldest != versions.end() ? *oldest : UINT32_MAX;
    };
    return std::min(oldest_in(absent), oldest_in(lost_observers));
}

std::uint32_t UserMachine::Control::common_version() const {
    const auto is_unknown = [this](MemberId id) { return note_of(id) == nullptr; };
    if (notes.empty() || std::ranges::any_of(replicas, is_unknown)) return 0;
    return std::ranges::min_element(notes, {}, &ReplicaNote::version)->version;
}

std::uint32_t UserMachine::Control::required_version() const {
    return std::max(before_checkpoint.common, after_checkpoint.common);
}

std::uint32_t UserMachine::Control::members_version() const {
    bool has_member = !absent.empty();
    std::uint32_t highest = has_member ? absent.back() : 0;
    for (const ReplicaNote& note : notes) {
        if (note.observer) continue;
        has_member = true;
        highest = std::max(highest, note.running_version());
    }
    return has_member ? highest : UINT32_MAX;
}

/// The limit grows with the state, because more commands arrive while a larger snapshot is taken
/// and uploaded.
std::uint64_t UserMachine::command_limit() const {
    const Checkpoint& checkpoint = control->checkpoint;
    return UserMachines::min_command_limit + 2 * std::uint64_t{control->snapshot.size()} +
           (checkpoint.phase == Phase::uploading ? checkpoint.chosen->total_bytes : 0);
}

char* UserMachine::append(const CommandRecord& record) {
    // Blocks grow with the log. The allocator would round their size up to a power of two anyway.
    const std::size_t size = record.size();
    const auto target =
        static_cast<std::size_t>(std::clamp<std::uint64_t>(commands.size() / 2, 4 << 10, 1 << 20));
    char* const at = commands.append(size, std::bit_ceil(target));
    base::store_le64(at + size - 8, 0);  // the padding
    record.write(at);
    return at + CommandRecord::header_bytes;
}

/// The first call reserves the whole snapshot, so that restore() gets it without another copy.
void UserMachine::add_to_upload(std::string_view bytes) {
    if (bytes.empty()) return;
    const auto rest =
        static_cast<std::size_t>(control->checkpoint.chosen->total_bytes - upload.size());
    bytes.copy(upload.append(bytes.size(), rest), bytes.size());
}

const UserMachine* UserMachines::find(std::string_view name) const {
    const auto found = std::ranges::find(machines_, name, &UserMachine::name);
    return found == machines_.end() ? nullptr : &*found;
}

std::optional<Error> UserMachines::check_name(std::string_view name) const {
    if (!base::is_identifier(name)) {
        return Error{ErrorCode::bad_argument,
                     "invalid state machine name \"" + support::excerpt(name) +
                         "\": expected 1 to 64 letters, digits, '_' or '-'"};
    }
    if (machines_.size() < max_machines || find(name) != nullptr) return std::nullopt;
    return Error{ErrorCode::too_large,
                 "cannot create the state machine \"" + std::string(name) +
                     "\": the limit is 64 machines per group; remove one, or use another group"};
}

/// A new machine starts with a checkpoint, which reveals replicas whose initial states differ.
UserMachine* UserMachines::find_or_create(std::uint64_t index, std::uint16_t level,
                                          std::string_view name, bool may_create) {
    if (const UserMachine* found = find(name)) return &machines_[found - machines_.data()];
    if (!may_create || check_name(name)) return nullptr;
    machines_.push_back({std::make_shared<const UserMachine::Control>(UserMachine::Control{
        .name = Payload(std::string(name)),
        .checkpoint = {index_base_ + index, 0, Phase::collecting},
        .created_at = level >= level_of_machine_versions ? index_base_ + index : 0,
        .tracked_from = index_base_ + index})});
    control_changed_at_ = index;
    return &machines_.back();
}

std::optional<Error> UserMachines::add_commands(std::uint64_t index, std::uint16_t level,
                                                MemberId sender, std::int64_t timestamp_ns,
                                                AddressedCommand command, bool provisional,
                                                RunTail& tail) {
    if (!is_storable(command)) return unstorable_command(command);
    const bool has_versions = level >= level_of_machine_versions;
    UserMachine* const machine = find_or_create(index, level, command.name(), !has_versions);
    if (machine == nullptr) return missing(command.name());
    if (auto full = check_command_limit(*machine)) return full;
    // Storing a command changes neither the limit nor the versions that the sender's next one
    // needs.
    if (has_versions) record_versions(*machine, sender);
    const std::uint64_t limit = machine->command_limit();
    const bool is_numbered = command.is_numbered();
    for (RunTail rest = tail;; tail = rest, ++index) {
        const std::size_t bytes = command.command.size();
        command.command.copy(
            machine->append({index_base_ + index, sender, timestamp_ns, bytes, is_numbered}),
            bytes);
        if (provisional) add_provisional(*machine, index_base_ + index);
        if (rest.empty() || machine->commands.size() >= limit) break;
        command = *AddressedCommand::read(rest.pop_front());
        if (!is_storable(command)) break;
    }
    changed_at_ = index;
    return std::nullopt;
}

Error UserMachines::missing(std::string_view name) const {
    return check_name(name).value_or(Error{
        ErrorCode::lost, "the command was not applied, because the state machine \"" +
                             std::string(name) + "\" has been removed or does not exist yet"});
}

Result<CommandVersions> UserMachines::check_proposal(std::string_view name,
                                                     MemberId proposer) const {
    const UserMachine* const machine = find(name);
    if (machine == nullptr) return missing(name);
    if (auto full = check_command_limit(*machine)) return std::move(*full);
    return versions_for(*machine->control, proposer);
}

void UserMachines::add_decided(std::uint64_t index, MemberId proposer, const Proposal& proposal,
                               std::string_view command, bool is_orphaned,
                               std::uint64_t opened_at) {
    const auto machine = std::ranges::find(machines_, proposal.machine, &UserMachine::name);
    if (machine == machines_.end()) return;  // Only an inconsistent Raft snapshot can cause this.
    const CommandRecord record{.index = index_base_ + index,
                               .sender = proposer,
                               .timestamp_ns = proposal.timestamp_ns,
                               .command_bytes = command.size(),
                               .is_proposal = true};
    command.copy(machine->append(record), command.size());
    if (is_orphaned) {
        add_waivers(*machine, {record.index});
        control_changed_at_ = index;
    } else if (proposal.provisional) {
        add_provisional(*machine, record.index);
    } else if (index_base_ + opened_at < machine->control->tracked_from) {
        // A Raft snapshot of release 0.5.0 may have omitted Proposal::provisional.
        edit(*machine).tracked_from = record.index + 1;
    }
    raise_versions(*machine, proposal.versions);
    record_versions(*machine, proposer);
    changed_at_ = index;
}

void UserMachines::control(std::uint64_t index, std::uint16_t level, ControlMachine command,
                           std::uint32_t full_members) {
    const bool is_new = find(command.machine) == nullptr;
    if (level < level_of_machine_versions) {
        // Level 4 chooses a snapshot without regard to the reported version.
        command.report.version = 0;
    } else if (!command.creates_machine() && is_new) {
        return;
    }
    UserMachine* const machine = find_or_create(index, level, command.machine);
    if (machine == nullptr) return;
    if (is_new) edit(*machine).unseen = full_members;
    const std::uint64_t snapshot_id = machine->control->snapshot_id;
    apply_step(*machine, index_base_ + index, command);
    if (machine->control->snapshot_id != snapshot_id) edit(*machine).stored_at = index;
    changed_at_ = control_changed_at_ = index;
}

void UserMachines::remove(std::uint64_t index, std::string_view name) {
    if (find(name) != nullptr) {
        Removals removals = removals_ ? *removals_ : Removals();
        std::erase_if(removals, [name](const auto& each) { return each.first == name; });
        if (removals.size() == max_machines) removals.erase(removals.begin());
        removals.emplace_back(name, index);
        removals_ = std::make_shared<const Removals>(std::move(removals));
    }
    std::erase_if(machines_, [name](const UserMachine& each) { return each.name() == name; });
    // Reset index_base_, the offset that keeps command indexes rising across incarnations. All
    // members must agree on its value, but a Raft snapshot stores it only if a machine exists. A
    // member that installs a snapshot without machines gets 0, so this member must use 0 too.
    if (machines_.empty()) index_base_ = 0;
    changed_at_ = control_changed_at_ = index;
}

std::uint64_t UserMachines::removed_at(std::string_view name) const {
    if (!removals_) return 0;
    const auto found = std::ranges::find(*removals_, name, &Removals::value_type::first);
    return found == removals_->end() ? 0 : found->second;
}

void UserMachines::remove_replica(std::uint64_t index, MemberId member, Departure reason) {
    for (UserMachine& machine : machines_) {
        const bool is_attached = machine.control->has_replica(member);
        if (!is_attached && machine.control->note_of(member) == nullptr) continue;
        record_departure(machine, member, reason);
        if (is_attached) detach_replica(machine, member);
        changed_at_ = control_changed_at_ = index;
    }
}

UserMachines UserMachines::carried_over(std::uint64_t last) const {
    if (machines_.empty()) return {};
    UserMachines next;
    next.machines_ = machines_;
    next.index_base_ = index_base_ + last;
    for (UserMachine& machine : next.machines_) {
        while (!machine.control->notes.empty())
            record_departure(machine, machine.control->notes.back().replica, Departure::lost);
        UserMachine::Control& control = edit(machine);
        control.replicas.clear();
        control.stored_at = 0;
        if (machine.control->checkpoint.is_running()) abandon_checkpoint(machine);
    }
    return next;
}

std::uint64_t UserMachines::snapshot_bytes_since(std::uint64_t index) const {
    std::uint64_t total = 0;
    for (const UserMachine& machine : machines_) {
        if (machine.control->stored_at > index) total += machine.control->snapshot.size();
    }
    return total;
}

std::uint64_t UserMachines::bytes() const {
    std::uint64_t total = 0;
    for (const UserMachine& machine : machines_) {
        total += machine.control->snapshot.size() + machine.upload.size() + machine.commands.size();
    }
    return total;
}

}  // namespace quorate::consensus
