// Writes the audit trail of polls and timed actions to the diagnostic log (module `group`, level
// info). Runs on the worker thread, and formats no messages if that log level is disabled.
//
//   PollAuditLog(context).opened(poll, machine);
#pragma once

#include <string>

#include "consensus/state_machine.h"
#include "group/core/context.h"
#include "quorate/polls.h"

namespace quorate::group {

inline constexpr const char* min_yes_unreachable_reason =
    "too few members can still vote yes to reach min_yes";

/// Returns a message that reports `absent` planned members, which must not be 0.
std::string describe_absent(std::uint32_t absent);
PollAnswer answer_on(const consensus::Poll::Ballot& ballot);

class PollAuditLog {
public:
    explicit PollAuditLog(const Context& context) : context_(context) {}

    // These three log nothing while a joining member replays old entries.
    void opened(const consensus::Poll& poll, const consensus::StateMachine& machine) const;
    void counted(PollId poll, MemberId voter, const consensus::Poll::Ballot& ballot,
                 const consensus::StateMachine& machine) const;
    void cancelled_by(PollId poll, MemberId member, const consensus::StateMachine& machine) const;

    /// Logs a vote of this member that came too late to be counted.
    void voted_late(PollId poll, PollAnswer answer) const;
    void closed(const VoteResult& result) const;

    void performed(const consensus::Action& done, Nanos lateness) const;
    /// Logs another step of the action on `topic`, as "`verb` action TOPIC`rest`".
    void action(PollId poll, std::string_view verb, const Payload& topic,
                std::string_view rest = {}) const;

private:
    bool is_on() const { return context_.logs(LogModule::group, LogLevel::info); }
    void write(PollId poll, const std::string& text) const;

    const Context& context_;
};

}  // namespace quorate::group
