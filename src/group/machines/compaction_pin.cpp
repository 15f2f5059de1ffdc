#include "group/machines/compaction_pin.h"

#include <algorithm>
#include <string>
#include <utility>

#include "group/machines/checkpoint_rules.h"

namespace quorate::group {

namespace {

/// Returns whether `member`, whose replica has missed a checkpoint, is merely stalled: the replica
/// makes no progress, but the member's worker still runs. Compaction need not wait for such a
/// member. The worker still writes a digest of the member's replies to the log
/// (consensus::ReplyClaim), and the other replicas can check that digest.
///
/// Returns false if the member has ever restarted, because the digest would not cover its commands
/// from before the restart.
bool is_stalled_replica(const Context& context, const GroupState& group, const Peers& peers,
                        const consensus::UserMachine::Control& control, MemberId member) {
    const MemberRecord* const record = group.find(member);
    if (record == nullptr || record->run > 1) return false;
    const consensus::ReplicaNote* const note = control.note_of(member);
    const Peer* const peer = peers.find(member);
    return note != nullptr && (note->current || note->cursor) && peer != nullptr &&
           !peer->is_dead() && peer->heard_at + context.timing().election_min > context.now();
}

/// Returns whether the roster has the planned size, and all full members have reported a snapshot
/// for `checkpoint`. If so, any full member that had crashed is back and has reported, even if it
/// has a new id.
bool all_members_have_reported(const Context& context, const GroupState& group,
                               const consensus::Checkpoint& checkpoint) {
    const auto count = std::ranges::count_if(group.roster(), [&](const MemberRecord& member) {
        const consensus::SnapshotReport* const report = checkpoint.report_of(member.id);
        return member.role == Role::witness ||
               (member.role == Role::member && report != nullptr && report->has_snapshot);
    });
    return std::cmp_greater_equal(count, context.options.spec.size);
}

}  // namespace

void CompactionPin::update(const Context& context, const GroupState& group, const Peers& peers,
                           const io::LocalSnapshot& own, const consensus::UserMachine& machine) {
    const consensus::UserMachine::Control& control = *machine.control;
    const consensus::Checkpoint& checkpoint = control.checkpoint;
    if (snapshot_ != control.snapshot_id) *this = {};
    snapshot_ = control.snapshot_id;
    max_replicas_ = std::max(max_replicas_, control.replicas.size());
    if (!checkpoint.chosen || own.checkpoint != checkpoint.id || snapshot_ == checkpoint.id) return;
    if (std::exchange(checkpoint_, checkpoint.id) == checkpoint.id) return;

    std::vector<MemberId> submitters = find_unconfirmed_submitters(own, machine);
    std::erase_if(submitters, [&](MemberId id) {
        return !std::ranges::binary_search(submitters_, id) &&
               is_stalled_replica(context, group, peers, control, id);
    });
    const bool has_dissenter = static_cast<bool>(find_dissenter(own, checkpoint));
    if (has_dissenter || !std::ranges::includes(submitters_, submitters)) {
        until_ = context.now() + context.options.compaction.unconfirmed_commands_for;
    }
    submitters_ = std::move(submitters);
    // Check whether `submitters_` have returned and applied the stored commands again. They may
    // have new ids, so require a report from every replica. The planned size does not include
    // observers, so the comparison with `max_replicas_` covers those.
    const bool all_have_replayed = checkpoint.reports.size() >= max_replicas_ &&
                                   all_members_have_reported(context, group, checkpoint);
    // Stop deferring compaction if a replica needs a new snapshot to recover. That is the case if
    // its apply() threw even on a retry, which its report shows as `failures` without
    // `needs_confirmation`.
    const bool needs_snapshot = std::ranges::any_of(checkpoint.reports, [](const auto& report) {
        return report.failures > 0 && !report.needs_confirmation;
    });
    const bool is_released = !has_dissenter && (all_have_replayed || needs_snapshot);
    const bool was_active = is_active_;
    is_active_ = !submitters_.empty() && !is_released && context.now() < until_ &&
                 machine.commands.size() <= max_bytes;
    if (is_active_ && !was_active && checkpoint.chosen->replica == context.self) {
        context.log_info("state machine \"" + std::string(machine.name()) +
                         "\": deferring compaction, because member " +
                         submitters_.front().hex().substr(0, 8) +
                         " has not confirmed the replies to its last commands");
    }
}

}  // namespace quorate::group
