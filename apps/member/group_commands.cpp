// The part of GroupSession that executes commands from standard input and writes their replies.
#include <functional>

#include "apps/member/group_session.h"
#include "quorate/recipes/remove_all.h"

namespace quorate::apps {

/// Executes one parsed command.
struct GroupSession::Execution {
    GroupSession& session;
    const CommandName& name;
    Group& group = session.group_;
    RegistryHandler& registry = session.registry_;

    void operator()(const command::Send& it) { expect(group.send(it.text)); }
    void operator()(const command::SendOrdered& it) { expect(group.send_ordered(it.text)); }
    void operator()(const command::SendToLeader& it) { expect(group.send_to_leader(it.text)); }
    void operator()(const command::SendToMember& it) {
        if (!it.to) return expect(group.reply(it.text));
        if (const auto to = member(*it.to)) expect(group.send_to_member(*to, it.text));
    }
    void operator()(const command::Ask& it) {
        if (const auto to = member(it.to)) expect(group.ask(*to, it.text, it.timeout));
    }
    void operator()(const command::Answer& it) {
        if (const auto question = or_fail(session.questions_.find(it.question)))
            expect(group.answer(*question, it.text));
    }
    void operator()(const command::Publish& it) { expect(group.publish(it.topic, it.text)); }
    void operator()(const command::Subscribe& it) { expect(group.subscribe(it.topic)); }

    void operator()(const command::Create& it) {
        expect_before_reads(group.registry().create(it.path, it.data, it.options));
    }
    void operator()(const command::Set& it) {
        expect_before_reads(group.registry().set(it.path, it.data, it.version));
    }
    void operator()(const command::Remove& it) {
        expect_before_reads(group.registry().remove(it.path, it.version));
    }
    void operator()(const command::Transaction& it) {
        expect_before_reads(group.registry().commit(it.parts));
    }
    void operator()(const command::RemoveAll& it) {
        remove_all(group.registry(), it.path, [on_done = replying()](const RequestDone& done) {
            on_done(done.error ? Result<>(*done.error) : Result<>(Done{}));
        });
    }
    void operator()(const command::Sync&) { expect_before_reads(group.sync()); }
    void operator()(const command::Get& it) {
        const std::size_t limit = session.options_.member.mailbox_commands;
        if (session.reads_.size() >= limit) {
            return fail({ErrorCode::would_block,
                         "too many get commands are waiting (the limit is " +
                             std::to_string(limit) + "): wait for replies, then retry"});
        }
        session.reads_.add({name, it.path}, now_ms());
        session.answer_reads();
    }
    void operator()(const command::View& it) { reply(registry.view(it.path, it.only_changes)); }
    void operator()(const command::Unview& it) { reply(registry.unview(it.path)); }
    void operator()(const command::Announce& it) { registry.announce(it, replying()); }
    void operator()(const command::Withdraw& it) { registry.withdraw(it.path, replying()); }
    void operator()(const command::Lock& it) { reply(registry.lock(it.path, session.name_)); }
    void operator()(const command::Unlock& it) { registry.unlock(it.path, replying()); }

    void operator()(const command::RequestVote& it) {
        expect(group.request_vote(it.topic,
                                  {.kind = it.kind, .timeout = it.timeout, .min_yes = it.min_yes}));
    }
    void operator()(const command::RequestAction& it) {
        const Duration at = group.action_time() + it.in;
        const ActionOptions options{.kind = it.kind, .timeout = it.timeout, .min_yes = it.min_yes};
        // This command reports `at` as the action's time, so prefer request_action(), which
        // schedules the action exactly at `at`. However, request_action() needs a known bound on
        // the clock's error, for example from NTP. Without a bound, fall back to
        // request_action_in(), which takes a delay. The reported `at` is then only approximate.
        expect(group.action_time_error() ? group.request_action(it.topic, at, options)
                                         : group.request_action_in(it.topic, it.in, options),
               at);
    }
    void operator()(const command::Cancel& it) {
        if (const auto poll = or_fail(session.polls_.find(it.poll)))
            expect(group.cancel_action(*poll));
    }
    void operator()(const command::Vote& it) {
        const auto poll =
            or_fail(it.poll ? session.polls_.find(*it.poll) : session.open_polls_.latest_open());
        if (poll) expect(group.send_vote(*poll, it.yes), {}, *poll);
    }

    void operator()(const command::SetProperty& it) {
        expect(group.set_property(it.name, it.value));
    }
    void operator()(const command::Transfer& it) {
        if (const auto to = member(it.to)) expect(group.transfer_leadership(*to));
    }
    void operator()(const command::Resize& it) { expect(group.resize(it.size)); }
    void operator()(const command::Retime& it) { expect(group.retime(it.timing)); }
    void operator()(const command::SetReady& it) { expect(group.set_ready(it.ready, it.reason)); }
    void operator()(const command::ContinueAlone&) { expect(group.continue_alone()); }
    void operator()(const command::Leave&) {
        const Request request = session.coordinator_.leave_group(group);
        session.begin_to_leave(request);
        expect(request);
    }
    void operator()(const command::Status&) {
        Json line = describe_success(name);
        add_status(line, group.status());
        const auto error = group.action_time_error();
        line["action_time_ns"] = group.action_time().count();
        line["action_error_ns"] = error ? Json(error->count()) : Json(nullptr);
        session.write(line);
    }
    void operator()(const command::Help&) {
        Json line = describe_success(name);
        if (session.output_.style() == Style::readable) {
            session.output_.write_text(command_help());
        } else {
            for (const CommandForm& form : command_forms()) {
                line["commands"].push_back(
                    {{"command", form.word}, {"arguments", form.arguments}, {"what", form.what}});
            }
        }
        session.write(line);
    }
    void operator()(const command::Bad& it) { fail({ErrorCode::bad_argument, it.sentence}); }

    void fail(const Error& error) { session.fail(name, error); }
    void reply(const Result<>& done) { session.reply(name, done); }
    /// Replies when `request` completes, or now if it was rejected.
    void expect(const Request& request, Duration at = {}, PollId poll = {}) {
        if (!request) return fail(request.error());
        session.awaited_[*request] = {name, at, poll};
    }
    /// Like expect(), and makes later `get` commands wait for the reply.
    void expect_before_reads(const Request& request) {
        session.reads_.begin(name.seq);
        expect(request);
    }
    /// Returns a callback that replies to this command. Later `get` commands wait for that reply.
    RegistryHandler::OnDone replying() {
        session.reads_.begin(name.seq);
        return std::bind_front(&GroupSession::reply, &session, name);
    }
    /// Returns `found`. If that is an error, also replies with it.
    template <class SomeId>
    Result<SomeId> or_fail(Result<SomeId> found) {
        if (!found) fail(found.error());
        return found;
    }
    Result<MemberId> member(const Written& written) {
        return or_fail(find_member(written, group.members()));
    }
};

void GroupSession::execute(const CommandName& name, const std::string& line) {
    const MemberCommand parsed = parse_command(line);
    const bool needs_group = !std::holds_alternative<command::Status>(parsed) &&
                             !std::holds_alternative<command::Help>(parsed) &&
                             !std::holds_alternative<command::Bad>(parsed);
    if (leaving() && needs_group) {
        return fail(name, {ErrorCode::no_quorum, "this member is leaving the group"});
    }
    std::visit(Execution{*this, name}, parsed);
}

void GroupSession::reply(const CommandName& name, const Result<>& done) {
    done ? write_reply(name, describe_success(name)) : fail(name, done.error());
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
