// Writes the record of votes and timed actions (quorate/polls.h) from the effects of the log, and
// from what became of actions here. It changes nothing of what the member does.
//
//   recorder.opened(poll);
//   recorder.counted(poll.id, voter);
//   recorder.closed(result);
//   recorder.records();               // when somebody asks
//
// A new record takes the room of an old one, and names are looked up only when somebody asks, or
// when their member leaves the roster: so a vote allocates nothing. Outlives the incarnation. One
// loop owns it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "consensus/state_machine.h"
#include "group/core/context.h"
#include "group/core/group_state.h"
#include "quorate/polls.h"

namespace quorate::group {

class PollRecorder {
public:
    PollRecorder(const Context& context, const GroupState& group)
        : context_(context), group_(group) {}

    // ---- effects of the log, in their order ----
    void opened(const consensus::Poll& poll);
    void counted(PollId poll, MemberId voter);
    void closed(const consensus::PollClosed& result);
    void left_roster(const consensus::MemberRecord& member);

    /// This member is about to take that state in place of its own.
    void will_restore(const consensus::StateMachine& next);
    /// The agreed state is new: the polls that are open in it are recorded.
    void restored();
    /// This member is about to give up the incarnation, and its open polls with it.
    void will_give_up();

    /// `reason`: of `missed`.
    void became_of(const consensus::Action& action, ActionFate fate,
                   std::optional<Nanos> lateness = {}, const std::string& reason = {});
    /// It doesn't undo what this member has done, or missed, already.
    void called_off(PollId poll);

    /// The oldest first.
    std::vector<PollRecord> records() const;

private:
    struct Kept {
        PollRecord record;
        std::uint64_t sequence = 0;  ///< grows with each record
        Nanos opened_at{};
        MemberId decided_by;  ///< whose vote has closed it
    };

    Kept* find(PollId poll);
    Kept& begin(PollId poll, const Payload& topic,
                const std::optional<consensus::ActionTerms>& action);
    void end(Kept& kept, Outcome outcome);
    void write_names(PollRecord& record) const;

    const Context& context_;
    const GroupState& group_;
    std::vector<Kept> kept_;  ///< at most kept_polls, in no order
    std::uint64_t sequence_ = 0;
};

}  // namespace quorate::group
