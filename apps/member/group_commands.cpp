// The part of GroupSession that executes commands from standard input and writes their replies.
#include "apps/member/group_session.h"
#include "quorate/recipes/remove_all.h"

namespace quorate::apps {

void GroupSession::execute(const CommandName& name, const std::string& line) {
    const MemberCommand parsed = parse_command(line);
    const bool needs_group = !std::holds_alternative<command::Status>(parsed) &&
                             !std::holds_alternative<command::Help>(parsed) &&
                             !std::holds_alternative<command::Bad>(parsed);
    if (leaving() && needs_group) {
        return fail(name, {ErrorCode::no_quorum, "this member is leaving the group"});
    }
    std::visit([&](const auto& command) { execute(name, command); }, parsed);
}

void GroupSession::execute(const CommandName& name, const command::Send& command) {
    expect(name, group_.send(command.text));
}
void GroupSession::execute(const CommandName& name, const command::SendOrdered& command) {
    expect(name, group_.send_ordered(command.text));
}
void GroupSession::execute(const CommandName& name, const command::SendToLeader& command) {
    expect(name, group_.send_to_leader(command.text));
}
void GroupSession::execute(const CommandName& name, const command::SendToMember& command) {
    if (!command.to) return expect(name, group_.reply(command.text));
    const auto to = find_member(*command.to, group_.members());
    if (!to) return fail(name, to.error());
    expect(name, group_.send_to_member(*to, command.text));
}
void GroupSession::execute(const CommandName& name, const command::Ask& command) {
    const auto to = find_member(command.to, group_.members());
    if (!to) return fail(name, to.error());
    expect(name, group_.ask(*to, command.text, command.timeout));
}
void GroupSession::execute(const CommandName& name, const command::Answer& command) {
    const auto question = questions_.find(command.question);
    if (!question) return fail(name, question.error());
    expect(name, group_.answer(*question, command.text));
}
void GroupSession::execute(const CommandName& name, const command::Publish& command) {
    expect(name, group_.publish(command.topic, command.text));
}
void GroupSession::execute(const CommandName& name, const command::Subscribe& command) {
    expect(name, group_.subscribe(command.topic));
}
void GroupSession::execute(const CommandName& name, const command::SetProperty& command) {
    expect(name, group_.set_property(command.name, command.value));
}
void GroupSession::execute(const CommandName& name, const command::Get& command) {
    if (reads_.size() >= options_.member.mailbox_commands) {
        return fail(name,
                    {ErrorCode::would_block, "too many get commands are waiting (the limit is " +
                                                 std::to_string(options_.member.mailbox_commands) +
                                                 "): wait for replies, then retry"});
    }
    reads_.add({name, command.path}, now_ms());
    answer_reads();
}
void GroupSession::execute(const CommandName& name, const command::View& command) {
    reply(name, registry_.view(command.path, command.only_changes));
}
void GroupSession::execute(const CommandName& name, const command::Unview& command) {
    reply(name, registry_.unview(command.path));
}
void GroupSession::execute(const CommandName& name, const command::RemoveAll& command) {
    remove_all(group_.registry(), command.path,
               [on_done = replying(name)](const RequestDone& done) {
                   on_done(done.error ? Result<>(*done.error) : Result<>(Done{}));
               });
}
void GroupSession::execute(const CommandName& name, const command::Announce& command) {
    registry_.announce(command, replying(name));
}
void GroupSession::execute(const CommandName& name, const command::Withdraw& command) {
    registry_.withdraw(command.path, replying(name));
}
void GroupSession::execute(const CommandName& name, const command::Lock& command) {
    reply(name, registry_.lock(command.path, name_));
}
void GroupSession::execute(const CommandName& name, const command::Unlock& command) {
    registry_.unlock(command.path, replying(name));
}
void GroupSession::execute(const CommandName& name, const command::RequestVote& command) {
    expect(name, group_.request_vote(command.topic, {.kind = command.kind,
                                                     .timeout = command.timeout,
                                                     .min_yes = command.min_yes}));
}
void GroupSession::execute(const CommandName& name, const command::RequestAction& command) {
    const Duration at = group_.action_time() + command.in;
    const ActionOptions options{
        .kind = command.kind, .timeout = command.timeout, .min_yes = command.min_yes};
    // This command reports `at` as the action's time, so prefer request_action(), which schedules
    // the action exactly at `at`. However, request_action() needs a known bound on the clock's
    // error, for example from NTP. Without a bound, fall back to request_action_in(), which takes a
    // delay. The reported `at` is then only approximate.
    expect({.name = name, .at = at},
           group_.action_time_error()
               ? group_.request_action(command.topic, at, options)
               : group_.request_action_in(command.topic, command.in, options));
}
void GroupSession::execute(const CommandName& name, const command::Cancel& command) {
    const auto poll = polls_.find(command.poll);
    if (!poll) return fail(name, poll.error());
    expect(name, group_.cancel_action(*poll));
}
void GroupSession::execute(const CommandName& name, const command::Vote& command) {
    const auto poll = command.poll ? polls_.find(*command.poll) : polls_.latest_open();
    if (!poll) return fail(name, poll.error());
    expect({.name = name, .poll = *poll}, group_.send_vote(*poll, command.yes));
}
void GroupSession::execute(const CommandName& name, const command::Status&) {
    Json reply = describe_success(name);
    const GroupStatus status = group_.status();
    add_status(reply, status);
    const auto error = group_.action_time_error();
    reply["action_time_ns"] = group_.action_time().count();
    reply["action_error_ns"] = error ? Json(error->count()) : Json(nullptr);
    write(reply);
}
void GroupSession::execute(const CommandName& name, const command::Sync&) {
    reads_.begin(name.seq);
    expect(name, group_.sync());
}
void GroupSession::execute(const CommandName& name, const command::Transfer& command) {
    const auto to = find_member(command.to, group_.members());
    if (!to) return fail(name, to.error());
    expect(name, group_.transfer_leadership(*to));
}
void GroupSession::execute(const CommandName& name, const command::Resize& command) {
    expect(name, group_.resize(command.size));
}
void GroupSession::execute(const CommandName& name, const command::Retime& command) {
    expect(name, group_.retime(command.timing));
}
void GroupSession::execute(const CommandName& name, const command::SetReady& command) {
    expect(name, group_.set_ready(command.ready, command.reason));
}
void GroupSession::execute(const CommandName& name, const command::ContinueAlone&) {
    expect(name, group_.continue_alone());
}
void GroupSession::execute(const CommandName& name, const command::Help&) {
    if (output_.style() == Style::readable) output_.write_text(command_help());
    Json reply = describe_success(name);
    if (output_.style() == Style::json) {
        for (const CommandForm& form : command_forms()) {
            reply["commands"].push_back(
                {{"command", form.word}, {"arguments", form.arguments}, {"what", form.what}});
        }
    }
    write(reply);
}
void GroupSession::execute(const CommandName& name, const command::Leave&) {
    const Request request = coordinator_.leave_group(group_);
    begin_to_leave(request);
    expect(name, request);
}
void GroupSession::execute(const CommandName& name, const command::Bad& command) {
    fail(name, {ErrorCode::bad_argument, command.sentence});
}

void GroupSession::expect(const Awaited& awaited, const Request& request) {
    if (request) {
        awaited_[*request] = awaited;
    } else {
        fail(awaited.name, request.error());
    }
}

void GroupSession::reply(const CommandName& name, const Result<>& done) {
    done ? write_reply(name, describe_success(name)) : fail(name, done.error());
}

RegistryHandler::OnDone GroupSession::replying(const CommandName& name) {
    reads_.begin(name.seq);
    return [this, name](const Result<>& done) { reply(name, done); };
}

void GroupSession::reply_when_done(const Awaited& awaited, const RequestDone& done) {
    const CommandName& name = awaited.name;
    const bool transaction = name.word == "transaction" && !done.parts.empty();
    Json reply = done.error
                     ? describe_failure(name, error_word(done.error->code), done.error->message)
                     : describe_success(name);
    if (transaction) reply["results"] = describe_parts(done.parts);
    if (done.error) return write_reply(name, reply);
    if (name.word == "create" && !done.parts.empty()) reply["path"] = done.parts.front().path;
    if (name.word == "set" && !done.parts.empty()) reply["version"] = done.parts.front().version;
    if (name.word == "send-ordered" || name.word == "sync") reply["index"] = done.index;
    if (name.word == "ask") reply["data"] = describe_bytes(done.data.view());
    if (const PollId poll = done.poll ? done.poll : awaited.poll) reply["poll"] = poll.hex();
    if (name.word == "request-action") reply["at_ns"] = awaited.at.count();
    write_reply(name, reply);
}

void GroupSession::fail(const CommandName& name, const Error& error) {
    write_reply(name, describe_failure(name, error_word(error.code), error.message));
}

void GroupSession::write_reply(const CommandName& name, const Json& reply) {
    write(reply);
    reads_.end(name.seq);
    answer_reads();
}

void GroupSession::answer_reads() {
    while (const auto read = reads_.take(now_ms())) answer(*read);
}

void GroupSession::answer(const OrderedReads::Read& read) {
    const bool out = leaving() && group_.registry().session() == Session::lost;
    const Result<Json> node = out ? Error{ErrorCode::no_quorum, "this member has left the group"}
                                  : registry_.get(read.path);
    // fail() is not used here, because it would call answer_reads() recursively.
    if (!node) {
        return write(
            describe_failure(read.name, error_word(node.error().code), node.error().message));
    }
    Json reply = describe_success(read.name);
    reply.update(*node);
    write(reply);
}

}  // namespace quorate::apps
