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
      hand_over_(services, messages_, [&membership](MemberId id, std::uint64_t nonce) {
          membership.challenge_behind_messages(id, nonce);
      }) {}

void MessageSubsystem::handle(io::SendToGroup& command) {
    if (!context_.life.is_joined()) {
        context_.failed(command.request, ErrorCode::no_quorum, not_in_the_group);
        return;
    }
    messages_.send(MemberId{}, wire::AppMessage::Address::group, command.request,
                   std::move(command.data), command.leader_term);
}

void MessageSubsystem::handle(io::SendToLeader& command) {
    if (const auto error = log_.proposer().check_can_commit()) {
        return context_.failed(command.request, *error);
    }
    messages_.send(group_.leader(), wire::AppMessage::Address::leader, command.request,
                   std::move(command.data));
}

void MessageSubsystem::handle(io::SendToMember& command) {
    if (const auto error = messages_.check_receiver(command.to)) {
        return context_.failed(command.request, *error);
    }
    messages_.send(command.to, wire::AppMessage::Address::member, command.request,
                   std::move(command.data), command.leader_term);
}

void MessageSubsystem::handle(io::Ask& command) {
    if (const auto error = messages_.check_receiver(command.to)) {
        return context_.failed(command.request, *error);
    }
    questions_.ask(command);
}

void MessageSubsystem::handle(io::Publish& command, const Intake& intake) {
    if (!context_.life.is_joined()) {
        context_.failed(command.request, ErrorCode::no_quorum, not_in_the_group);
        return;
    }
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

void MessageSubsystem::handle(const wire::Header& from, const wire::MirrorRequest& frame) {
    mirrors_.handle(from.sender, frame);
}

void MessageSubsystem::handle(const wire::Header& from, const wire::MirrorBlock& frame) {
    mirrors_.handle(from.sender, frame);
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
    questions_.forget_all();
}

void MessageSubsystem::on_heartbeat() {
    messages_.on_heartbeat();
    news_.on_heartbeat();
    questions_.on_heartbeat();
}

void MessageSubsystem::run() {
    messages_.flush();
    questions_.on_turn();
    if (const auto order = hand_over_.take_due())
        sender_.send_to(order->to, wire::RaftFrame{order->message});
}

}  // namespace quorate::group
