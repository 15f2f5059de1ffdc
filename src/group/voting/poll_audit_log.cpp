#include "group/voting/poll_audit_log.h"

#include "base/text.h"

namespace quorate::group {

namespace {

std::string escaped_topic(std::string_view topic) {
    return base::quote_for_log(topic, kept_topic_bytes);
}

std::string member_label(const std::string& name, MemberId id) {
    return name + " (" + id.hex().substr(0, 8) + ")";
}

std::string member_label(const consensus::StateMachine& machine, MemberId id) {
    const consensus::MemberRecord* member = machine.find_member(id);
    return member_label(member != nullptr ? member->name : "a former member", id);
}

const char* voted_text(PollAnswer answer) {
    if (answer == PollAnswer::unsynchronised)
        return " voted no automatically (clock unsynchronised)";
    return answer == PollAnswer::yes ? " voted yes" : " voted no";
}

}  // namespace

std::string describe_absent(std::uint32_t absent) {
    return std::to_string(absent) +
           (absent == 1 ? " absent member counts" : " absent members count") + " as not yes";
}

PollAnswer answer_on(const consensus::Poll::Ballot& ballot) {
    using Choice = consensus::Poll::Ballot::Choice;
    if (ballot.choice == Choice::none) return ballot.gone ? PollAnswer::gone : PollAnswer::none;
    if (ballot.choice == Choice::yes) return PollAnswer::yes;
    return ballot.unsynchronised ? PollAnswer::unsynchronised : PollAnswer::no;
}

void PollAuditLog::write(PollId poll, const std::string& text) const {
    context_.log(LogModule::group, LogLevel::info, "poll " + poll.hex().substr(0, 8) + ": " + text);
}

void PollAuditLog::opened(const consensus::Poll& poll,
                          const consensus::StateMachine& machine) const {
    if (!is_on() || !context_.life.is_joined()) return;
    std::string text = member_label(machine, poll.requester) + " requested a vote on " +
                       (poll.action ? "the action " : "") + escaped_topic(poll.topic.view()) +
                       ": " + std::string(to_string(poll.kind)) + " of " +
                       std::to_string(poll.electorate.size());
    if (poll.min_yes > 0) text += ", min_yes " + std::to_string(poll.min_yes);
    if (poll.action) {
        text += ", due at " + base::in_milliseconds(poll.action->shown_at()) + " ms on the " +
                std::string(poll.action->origin == Nanos{} ? to_string(poll.action->clock)
                                                           : "requester's") +
                " clock";
    }
    write(poll.id, text);
    // A poll from a snapshot may already have votes.
    for (const auto& [voter, ballot] : poll.electorate) counted(poll.id, voter, ballot, machine);
}

void PollAuditLog::counted(PollId poll, MemberId voter, const consensus::Poll::Ballot& ballot,
                           const consensus::StateMachine& machine) const {
    // An abstention leaves the ballot open, and the leader's later vote is not the member's.
    const bool is_cast = ballot.choice != consensus::Poll::Ballot::Choice::none;
    if (!is_on() || !context_.life.is_joined() || is_cast == ballot.abstains) return;
    write(poll, member_label(machine, voter) +
                    (ballot.abstains ? " abstained" : voted_text(answer_on(ballot))));
}

void PollAuditLog::cancelled_by(PollId poll, MemberId member,
                                const consensus::StateMachine& machine) const {
    if (is_on() && context_.life.is_joined())
        write(poll, member_label(machine, member) + " cancelled the action");
}

void PollAuditLog::voted_late(PollId poll, PollAnswer answer) const {
    if (!is_on()) return;
    write(poll, member_label(context_.options.name, context_.self) + voted_text(answer) +
                    ", too late to be counted");
}

void PollAuditLog::closed(const VoteResult& result) const {
    if (!is_on()) return;
    std::string text = "the outcome of " + escaped_topic(result.topic) + " is " +
                       std::string(to_string(result.outcome)) + " (" +
                       std::to_string(result.yes_votes) + " yes and " +
                       std::to_string(result.no_votes) + " no of " +
                       std::to_string(result.electorate) + ")";
    if (result.absent > 0) {
        text.append(": ").append(describe_absent(result.absent));
    } else if (result.min_yes_unreachable) {
        text.append(": ").append(min_yes_unreachable_reason);
    }
    write(result.poll, text);
}

void PollAuditLog::performed(const consensus::Action& done, Nanos lateness) const {
    if (is_on())
        action(done.poll, "performed the", done.topic,
               ", " + base::in_milliseconds(lateness) + " ms late");
}

void PollAuditLog::action(PollId poll, std::string_view verb, const Payload& topic,
                          std::string_view rest) const {
    if (is_on())
        write(poll, std::string(verb) + " action " + escaped_topic(topic.view()).append(rest));
}

}  // namespace quorate::group
