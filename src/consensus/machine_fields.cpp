#include "consensus/machine_fields.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace quorate::consensus {

namespace {

void describe(Fields<schema_log::SnapshotReport> fields, SnapshotReport& report) {
    ID(Replica, report.replica);
    FIELD(HasSnapshot, report.has_snapshot);
    FIELD(Leads, report.leads);
    FIELD(NeedsConfirmation, report.needs_confirmation);
    FIELD(Failures, report.failures);
    FIELD(Checksum, report.checksum);
    FIELD(TotalBytes, report.total_bytes, UserMachines::max_snapshot_bytes);
    FIELD(StateBytes, report.state_bytes, report.total_bytes);
    FIELD(Version, report.version);
    FIELD(OwnReplies, report.own_replies);
    FIELD(AllReplies, report.all_replies);
}

bool is_replica_problem(std::string_view text) {
    return text.size() <= ReplicaNote::max_problem_bytes && base::count_printable(text);
}

void describe(Fields<schema_log::ReplicaNote> fields, ReplicaNote& note) {
    ID(Replica, note.replica);
    FIELD(Version, note.version);
    FIELD(Current, note.current);
    FIELD(Restoring, note.restoring);
    if (FLAG(Lags, note.cursor)) FIELD(Cursor, *note.cursor);
    FIELD(Problem, note.problem, is_replica_problem);
    FIELD(Unverified, note.unverified);
    FIELD(Observer, note.observer);
    FIELD(AwaitsAbsent, note.awaits_absent);
    FIELD(UnconfirmedVersion, note.unconfirmed_version);
    FIELD(Confirms, note.confirms);
    FIELD(FailedThrough, note.failed_through);
}

void describe(Fields<schema_log::ReplyClaim> fields, ReplyClaim& claim) {
    ID(Submitter, claim.submitter);
    FIELD(Digest, claim.digest);
}

void describe(Fields<schema_log::UserMachine> fields, UserMachine::Control& control) {
    constexpr std::size_t max_replicas = StateMachine::max_roster;
    Checkpoint& checkpoint = control.checkpoint;
    FIELD(Name, control.name);
    LIST(Replicas, control.replicas, max_replicas);
    FIELD(SnapshotId, control.snapshot_id);
    RECORD(Snapshot, control.snapshot_report);
    FIELD(CheckpointId, checkpoint.id);
    FIELD(CheckpointOffset, checkpoint.offset);
    FIELD(Phase, checkpoint.phase, Checkpoint::Phase::uploading);
    LIST(Reports, checkpoint.reports, max_replicas);
    OPTIONAL(Chosen, checkpoint.chosen);
    LIST(Notes, control.notes, max_replicas);
    LIST(Waived, control.waived, any_size);
    LIST(Claims, control.claims, UserMachines::max_claims);
    FIELD(CreatedAt, control.created_at);
    LIST(AbsentVersions, control.absent, max_replicas);
    FIELD(Unseen, control.unseen);
    if (fields.carries(control.lost_observers))
        LIST(LostObservers, control.lost_observers, max_replicas);
    FIELD(SubmitterVersionBefore, control.before_checkpoint.submitter);
    FIELD(CommonVersionBefore, control.before_checkpoint.common);
    FIELD(SubmitterVersionAfter, control.after_checkpoint.submitter);
    FIELD(CommonVersionAfter, control.after_checkpoint.common);
    LIST(Provisional, control.provisional, UserMachines::max_provisional);
    LIST(Dropped, control.dropped, UserMachines::max_provisional);
    FIELD(TrackedFrom, control.tracked_from);
    if (!fields.reads()) return;
    control.name = Payload(control.name.str());  // The name outlives the snapshot's bytes.
    std::ranges::sort(control.absent);
    std::ranges::sort(control.lost_observers);
    require(is_strictly_ascending(control.notes, &ReplicaNote::replica) &&
                is_strictly_ascending(control.waived) &&
                is_strictly_ascending(control.provisional) &&
                is_strictly_ascending(control.dropped),
            "unsorted notes or command indexes");
}

/// `machine` is null if the pass decodes. The metadata is then appended to `decoded`.
void describe(Fields<schema_log::UserMachine> fields, const UserMachine* machine,
              std::vector<UserMachinesParser::Expected>& decoded) {
    UserMachinesParser::Expected sizes;
    if (machine != nullptr)
        sizes = {{}, machine->upload.size(), machine->commands.begin(), machine->commands.end()};
    FIELD(UploadBytes, sizes.upload_bytes);
    FIELD(CommandsBegin, sizes.commands_begin);
    FIELD(CommandsEnd, sizes.commands_end);
    describe(fields, machine != nullptr ? const_cast<UserMachine::Control&>(*machine->control)
                                        : decoded.emplace_back(sizes).control);
}

}  // namespace

void describe(Fields<schema_log::ControlMachine> fields, ControlMachine& command) {
    using Step = ControlMachine::Step;
    ID(From, command.from, required);
    FIELD(Machine, command.machine, base::is_identifier);
    FIELD(Step, command.step, Step::detach);
    FIELD(Checkpoint, command.checkpoint);
    if (fields.reads() || command.step == Step::report) RECORD(Report, command.report);
    FIELD(Offset, command.offset);
    if (fields.carries(command.data)) FIELD(Data, command.data);
    OPTIONAL(Note, command.note);
    if (fields.carries(command.waived)) LIST(Waived, command.waived, any_size);
    if (fields.carries(command.confirmed)) LIST(Confirmed, command.confirmed, any_size);
    if (fields.carries(command.dropped)) LIST(Dropped, command.dropped, any_size);
    FIELD(Closed, command.closed);
    FIELD(WaivedFrom, command.waived_from);
    if (FLAG(ForgetsAbsent, command.max_absent)) FIELD(MaxAbsent, *command.max_absent);
    FIELD(ForgetsObservers, command.forgets_observers);
    FIELD(Claim, command.claim);
    FIELD(ClaimSnapshot, command.claim_snapshot);
    if (!fields.reads()) return;
    require(!command.note || command.note->replica == command.from, "a note about another replica");
    require(is_strictly_ascending(command.waived) && is_strictly_ascending(command.confirmed) &&
                is_strictly_ascending(command.dropped),
            "unsorted command indexes");
}

void describe(Fields<schema_log::UserMachines> fields, const UserMachines& machines,
              std::uint64_t applied, UserMachinesParser& parser) {
    std::uint64_t index_base = machines.index_base();
    std::vector<UserMachinesParser::Expected> decoded;
    FIELD(IndexBase, index_base);
    EACH(Machines, machines.all(), UserMachines::max_machines,
         [&](auto element, const UserMachine* machine) { describe(element, machine, decoded); });
    if (!fields.reads()) return;
    for (UserMachinesParser::Expected& each : decoded) {
        // Release 0.5.0 has written this snapshot, and does not track provisional commands.
        if (each.control.tracked_from == 0) each.control.tracked_from = index_base + applied + 1;
    }
    require(parser.expect(std::move(decoded), index_base, applied),
            "inconsistent metadata of user state machines");
}

}  // namespace quorate::consensus
