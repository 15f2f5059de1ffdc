// Keeps the history of recent polls and timed actions (quorate/polls.h), built from the applied
// entries and from the local outcome of each action. It is for diagnostics only and does not affect
// the member's behaviour.
//
//   recorder.opened(poll);
//   recorder.counted(poll.id, voter);
//   recorder.closed(result);
//   recorder.records();               // on request
//
// Recording a poll does not allocate in the steady state: a new record reuses the storage of an old
// record, and member names are filled in later, on request or before they can disappear from the
// roster. The history outlives the incarnation.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "consensus/state_machine.h"
#include "group/core/context.h"
#include "group/core/group_state.h"
#include "quorate/polls.h"

namespace quorate::group {

class RecentPolls {
public:
    RecentPolls(const Context& context, const GroupState& group)
        : context_(context), group_(group) {}

    // ---- effects of applied entries, in log order ----
    void opened(const consensus::Poll& poll);
    void counted(PollId poll, MemberId voter);
    void closed(const consensus::PollClosed& result);
    void left_roster(const consensus::MemberRecord& member);
    /// Records and logs that this member voted too late to be counted. Does nothing if the poll's
    /// record already has a vote from this member.
    void voted_late(PollId poll, PollAnswer answer);

    /// Call before the snapshot `next` replaces the state machine. Completes the records of polls
    /// that are no longer open in `next`: with their result if `next` has it, and otherwise as
    /// lost.
    void will_restore(const consensus::StateMachine& next);
    /// Call after the state machine has been replaced. Records the polls that are open in it.
    void restored();
    /// Records all open polls as lost. Call before this member abandons or leaves its incarnation.
    void will_give_up();

    /// Records the local outcome of an action. `reason` is used only with ActionFate::missed.
    void record_outcome(const consensus::Action& action, ActionFate fate,
                        std::optional<Nanos> lateness = {}, const std::string& reason = {});
    /// Records the action as cancelled, unless this member has already run or missed it.
    void record_cancellation(PollId poll);

    /// Returns the records, oldest first.
    std::vector<PollRecord> records() const;

private:
    struct Kept {
        PollRecord record;
        std::uint64_t sequence = 0;  ///< The creation order of the record.
        Nanos opened_at{};
        MemberId decided_by;  ///< The voter whose vote closed the poll; empty if no vote did.
        /// The undecided voters whose names are not in `record` yet; sorted.
        consensus::MemberIds undecided;
    };

    Kept* find(PollId poll);
    Kept& begin(PollId poll, const Payload& topic,
                const std::optional<consensus::ActionTerms>& action);
    void end(Kept& kept, Outcome outcome);
    void write_names(Kept& kept) const;

    const Context& context_;
    const GroupState& group_;
    std::vector<Kept> kept_;  ///< At most kept_polls records, unordered.
    std::uint64_t sequence_ = 0;
};

}  // namespace quorate::group
