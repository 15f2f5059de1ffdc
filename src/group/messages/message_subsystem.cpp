#include "group/messages/message_subsystem.h"

#include "group/lease/lease_subsystem.h"
#include "group/log/log_subsystem.h"
#include "group/membership/membership_subsystem.h"

namespace quorate::group {

MessageSubsystem::MessageSubsystem(const Services& services, LogSubsystem& log,
                                   MembershipSubsystem& membership, LeaseSubsystem& lease)
    : Subsystem(services, {Timer::questions, Timer::questions}),
      log_(log),
      messages_(services,
                [this, &lease](MemberId from, const wire::AppMessage& message) {
                    if (message.address != wire::AppMessage::Address::news)
                        return questions_.arrived(from, message);
                    lease.on_news(message.data.view());
                    news_.arrived(from, message);
                }),
      drain_(services,
             std::bind_front(&MembershipSubsystem::challenge_behind_messages, &membership)) {}

void MessageSubsystem::handle(io::SendToGroup& command) {
    if (!context_.life.is_joined())
        return context_.failed(command.request, ErrorCode::no_quorum, not_in_the_group);
    messages_.send(MemberId{}, wire::AppMessage::Address::group, command.request,
                   std::move(command.data), command.leader_term);
}

void MessageSubsystem::handle(io::SendToLeader& command) {
    if (const auto error = log_.proposer().check_can_commit())
        return context_.failed(command.request, *error);
    messages_.send(group_.leader(), wire::AppMessage::Address::leader, command.request,
                   std::move(command.data));
}

void MessageSubsystem::handle(io::SendToMember& command) {
    if (const auto error = messages_.check_receiver(command.to))
        return context_.failed(command.request, *error);
    messages_.send(command.to, wire::AppMessage::Address::member, command.request,
                   std::move(command.data), command.leader_term);
}

void MessageSubsystem::handle(io::Ask& command) {
    if (const auto error = messages_.check_receiver(command.to))
        return context_.failed(command.request, *error);
    questions_.ask(command);
}

void MessageSubsystem::handle(io::Publish& command, const Intake& intake) {
    if (!context_.life.is_joined())
        return context_.failed(command.request, ErrorCode::no_quorum, not_in_the_group);
    news_.publish(command, intake.staged);
}

void MessageSubsystem::handle(const wire::Header& from, const wire::AppMessages& frame) {
    messages_.arrived(from, frame);
    if (frame.filter_query != 0) news_.grant(from.sender, frame.filter_query);
}

void MessageSubsystem::handle(const wire::Header& from, const wire::TopicFilter& frame) {
    if (frame.step == wire::TopicFilter::Step::confirm)
        return news_.confirmed(from.sender, frame.number);
    messages_.update_filter(from.sender, frame);
}

void MessageSubsystem::handle(const consensus::RosterJoined& effect) {
    messages_.on_member_joined(effect.member.id);
    messages_.admit_waiting();
}

void MessageSubsystem::member_ends() {
    mirrors_.stop();
    messages_.stop_awaiting_filters();
    news_.stop();
}

void MessageSubsystem::incarnation_ends(LifeEvent) {
    messages_.stop_awaiting_filters();
    questions_.forget_received();
}

void MessageSubsystem::on_heartbeat() {
    messages_.on_heartbeat();
    news_.on_heartbeat();
    questions_.on_heartbeat();
}

/// Raft treats the delay as network latency. The lease has already ended, so the wait is bounded
/// and skips unresponsive receivers.
bool MessageSubsystem::hold(const raft::Outgoing& timeout_now) {
    // The transfer fails after election_max, and the successor needs a part of that time.
    const Timing& timing = context_.timing();
    drain_.begin(messages_,
                 std::min<Nanos>(context_.options.drain_timeout, timing.election_max / 2),
                 now() - timing.election_min);
    held_ = drain_.on_turn() ? std::nullopt : std::optional(timeout_now);
    return held_.has_value();
}

void MessageSubsystem::run() {
    messages_.flush();
    questions_.on_turn();
    if (!group_.leads()) held_.reset();
    if (!held_ || !drain_.on_turn()) return;
    sender_.send_to(held_->to, wire::RaftFrame{held_->message});
    held_.reset();
}

}  // namespace quorate::group
