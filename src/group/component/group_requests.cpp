// A component's requests to its group. Any thread may call them.
#include <algorithm>
#include <utility>

#include "base/text.h"
#include "consensus/state_machine.h"
#include "group/component/group_impl.h"
#include "registry/limits.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

std::optional<Error> find_problem_in_topic(std::string_view topic) {
    constexpr std::size_t longest = group::OutstandingRequests::max_news_topic_bytes;
    if (topic.size() <= longest && topic.find('\0') == topic.npos) return std::nullopt;
    return Error{ErrorCode::bad_argument,
                 "invalid topic of " + std::to_string(topic.size()) +
                     " bytes: expected at most 1024 bytes and no zero byte"};
}

std::optional<Error> find_problem_in_timeout(const char* of, Duration timeout) {
    if (timeout >= std::chrono::milliseconds(1) && timeout <= std::chrono::hours(24))
        return std::nullopt;
    return Error{ErrorCode::bad_argument, std::string("invalid ") + of + " timeout " +
                                              base::in_milliseconds(timeout) +
                                              " ms: expected 1 ms to 24 h"};
}

std::optional<Error> find_problem_in_vote(std::string_view topic, Duration timeout,
                                          const char* what = "topic") {
    constexpr std::size_t longest = consensus::StateMachine::max_topic_bytes;
    if (topic.size() > longest) {
        return Error{ErrorCode::too_large,
                     std::string(what) + " of " + std::to_string(topic.size()) +
                         " bytes exceeds the limit of " + std::to_string(longest) + " bytes"};
    }
    return find_problem_in_timeout("vote", timeout);
}

/// Sorts `voters`, and returns an error if they are no valid value of VoteOptions::voters.
std::optional<Error> sort_and_check(std::vector<std::string>& voters) {
    constexpr std::size_t limit = consensus::StateMachine::max_roster;
    if (voters.size() > limit) {
        return Error{ErrorCode::too_large, "list of " + std::to_string(voters.size()) +
                                               " voters exceeds the limit of " +
                                               std::to_string(limit)};
    }
    for (const std::string& name : voters) {
        if (base::is_name(name)) continue;
        return Error{ErrorCode::bad_argument,
                     "invalid voter \"" + support::excerpt(name) +
                         "\": expected a member's name of 1 to 64 printable characters"};
    }
    std::ranges::sort(voters);
    const auto twice = std::ranges::adjacent_find(voters);
    if (twice == voters.end()) return std::nullopt;
    return Error{ErrorCode::bad_argument,
                 "the voter \"" + *twice + "\" is listed twice: name each member once"};
}

/// Also sorts the voters.
std::optional<Error> find_problem_in_action(std::string_view topic, Duration at,
                                            ActionOptions& options, Duration now) {
    if (auto problem = sort_and_check(options.voters)) return problem;
    if (auto problem = find_problem_in_vote(topic, options.timeout)) return problem;
    constexpr Duration longest = std::chrono::hours(1);
    if (options.tolerance <= Duration::zero() || options.tolerance > longest ||
        options.margin < Duration::zero() || options.margin > longest) {
        return Error{
            ErrorCode::bad_argument,
            "invalid action tolerance (" + base::in_milliseconds(options.tolerance) +
                " ms) or margin (" + base::in_milliseconds(options.margin) +
                " ms): expected a tolerance above 0 and up to 1 h, and a margin of 0 to 1 h"};
    }
    if (at <= now + options.timeout || at >= base::never) {
        return Error{
            ErrorCode::bad_argument,
            "invalid action time: expected a finite time later than now plus the vote's timeout (" +
                base::in_milliseconds(options.timeout) + " ms)"};
    }
    return std::nullopt;
}

io::RequestAction action_of(Duration at, ActionOptions options,
                            const base::GroupTimeReading& based_on) {
    return {.topic = {},
            .kind = options.kind,
            .timeout = options.timeout,
            .at = at,
            .tolerance = options.tolerance,
            .margin = options.margin,
            .min_yes = options.min_yes,
            .based_on = based_on,
            .voters = std::move(options.voters)};
}

std::optional<Error> find_problem_in_identities(const std::vector<std::string>& identities) {
    const bool short_enough = std::all_of(
        identities.begin(), identities.end(),
        [](const std::string& each) { return each.size() <= registry::max_identity_bytes; });
    if (short_enough && identities.size() <= consensus::max_identities) return std::nullopt;
    return Error{ErrorCode::bad_argument,
                 "invalid list of " + std::to_string(identities.size()) +
                     " identities: expected at most 16 identities of at most 1024 bytes each"};
}

/// Returns the size that counts against MemberOptions::message_bytes.
template <class Command>
std::size_t user_bytes_of(const Command& command) {
    if constexpr (requires { command.for_machine; }) {
        if (command.for_machine) {
            const std::string_view bytes =
                consensus::AddressedCommand::read(command.data.view())->command;
            return command.is_numbered ? consensus::NumberedCommand::read(bytes)->command.size()
                                       : bytes.size();
        }
    }
    return command.data.size();
}

Error no_member() {
    return {ErrorCode::unknown_member, "the member id is empty"};
}
Error no_poll() {
    return {ErrorCode::unknown_poll, "the poll id is empty"};
}

}  // namespace

Error Group::Impl::has_left() {
    return {
        ErrorCode::left,
        "this member has left the group, is leaving it, or has not joined it: call join_group()"};
}

Error Group::Impl::forked() {
    return {
        ErrorCode::left,
        "a forked process cannot use its parent's group: create a new Coordinator after fork()"};
}

std::shared_ptr<const Error> Group::Impl::find_refusal(bool has_result_callback) const {
    if (stage_ != Stage::inside) return outside_;
    if (auto misuse = platform_.check_request()) return misuse;
    // Callbacks that wait for a result limit only further callbacks. They must not keep this member
    // from sending the votes that they wait for.
    const std::size_t count =
        has_result_callback ? outstanding_->size() : outstanding_->unanswered();
    return count >= options_.mailbox_commands ? queue_full_ : nullptr;
}

std::optional<Error> Group::Impl::find_why_never(const std::string& what) const {
    std::unique_lock lock(mutex_);
    if (stage_ != Stage::inside) return std::nullopt;  // it may be joined again
    const Kind kind = spec_.kind;
    const Role role = options_.role;
    lock.unlock();
    if (kind == Kind::membership) {
        return Error{ErrorCode::not_coordinated, "a leaderless group (kind membership) has no " +
                                                     what + ": use Kind::coordinated"};
    }
    if (role == Role::witness) {
        return Error{ErrorCode::bad_argument,
                     "a witness holds no " + what + ": use a member with another role"};
    }
    return std::nullopt;
}

group::OutstandingRequests::Entry& Group::Impl::accept(Completion&& done, std::string_view topic,
                                                       std::string_view data) {
    auto& entry = outstanding_->add(++last_request_, topic, data);
    entry.completion = std::move(done);
    return entry;
}

template <class Command>
Request Group::Impl::send_to_worker(Command&& command,
                                    const group::OutstandingRequests::Entry& entry) {
    command.request = entry.request;
    thread_->mailbox().push(std::forward<Command>(command), entry.topic);
    return entry.request;
}

template <class Command>
Request Group::Impl::issue(Command command, Completion done, std::string_view topic,
                           VoteCallback on_result) {
    constexpr bool has_data = requires {
        command.data;
    };
    count_call();
    // The caller's payload is destroyed after the lock is released.
    Payload given_data;
    if constexpr (requires { command.topic; }) {
        if (topic.size() > preallocated_message_bytes) command.topic = std::exchange(topic, {});
    }
    if constexpr (requires { command.leader_term; }) {
        const group::StatusSummary seen = published_.summary();
        if (seen.lease_until != base::long_ago) command.leader_term = seen.term;
    }
    std::unique_lock lock(mutex_);
    if constexpr (has_data) {
        const std::size_t bytes = user_bytes_of(command);
        const std::size_t bound = options_.message_bytes;
        if (bytes > bound) {
            lock.unlock();
            return Error{ErrorCode::too_large, "message of " + std::to_string(bytes) +
                                                   " bytes exceeds the limit (message_bytes is " +
                                                   std::to_string(bound) + ")"};
        }
        if (command.data.size() <= preallocated_message_bytes)
            given_data = std::exchange(command.data, {});
    }
    if (auto refusal = find_refusal(on_result != nullptr)) return Request(std::move(refusal));
    if constexpr (requires { command.machine; }) {
        // A proposal stays outstanding until its decision, which may need this member's vote.
        const std::size_t bound = options_.mailbox_commands;
        if (!command.machine.empty() && 2 * outstanding_->unanswered() >= bound) {
            lock.unlock();
            return Error{ErrorCode::would_block,
                         "cannot propose while half of mailbox_commands (" + std::to_string(bound) +
                             ") requests are outstanding: retry when some have completed"};
        }
    }
    auto& entry = accept(std::move(done), topic, given_data.view());
    if constexpr (has_data) {
        if (!entry.data.empty()) command.data = Payload(entry.data, nullptr);
    }
    if constexpr (requires { command.wants_result; }) {
        command.wants_result = on_result != nullptr;
        entry.on_result = std::move(on_result);
    }
    return send_to_worker(std::move(command), entry);
}

group::ServingBackend Group::Impl::serving_backend() {
    return {.published = published_,
            .ask =
                [this](io::ClientRequests requests) {
                    auto owned = std::make_unique<io::ClientRequests>(std::move(requests));
                    std::lock_guard lock(mutex_);
                    serves_clients_ = true;
                    if (thread_) thread_->mailbox().push(std::move(owned));
                },
            .collect =
                [this] {
                    collect();
                    show_pending();
                },
            .sync = [this](Completion done) { return issue(io::Sync{}, std::move(done)); }};
}

MemberId Group::Impl::last_direct_from() const {
    std::lock_guard lock(mutex_);
    return last_direct_from_;
}

// ---- messages ----

Request Group::send(ByteArgument data, Completion done) {
    return impl().issue(io::SendToGroup{0, data.take()}, std::move(done));
}
Request Group::send_ordered(ByteArgument data, Completion done) {
    return impl().issue(io::SendOrdered{0, data.take()}, std::move(done));
}
Request Group::send_ordered_as_leader(ByteArgument data, Completion done) {
    return impl().issue(io::SendOrdered{0, data.take(), true}, std::move(done));
}
Request Group::send_to_leader(ByteArgument data, Completion done) {
    return impl().issue(io::SendToLeader{0, data.take()}, std::move(done));
}

Request Group::send_to_member(MemberId to, ByteArgument data, Completion done) {
    if (!to) {
        return Error{ErrorCode::unknown_member,
                     "cannot send to a null member id: pass an id from members(), or use reply()"};
    }
    return impl().issue(io::SendToMember{0, to, data.take()}, std::move(done));
}

Request Group::reply(ByteArgument data, Completion done) {
    const MemberId to = impl().last_direct_from();
    if (!to) {
        return Error{ErrorCode::unknown_member,
                     "cannot reply, because no direct message has been dispatched"};
    }
    return send_to_member(to, std::move(data), std::move(done));
}

Request Group::ask(MemberId member, ByteArgument question, Duration timeout, Completion done) {
    if (auto problem = find_problem_in_timeout("question", timeout)) return *problem;
    if (!member) return no_member();
    return impl().issue(io::Ask{0, member, question.take(), timeout}, std::move(done));
}

Request Group::answer(QuestionId question, ByteArgument data, Completion done) {
    if (!question) {
        return Error{ErrorCode::too_late,
                     "the question id is empty, or the question was already answered"};
    }
    return impl().issue(io::Answer{0, question, data.take()}, std::move(done));
}

Request Group::publish(std::string_view topic, ByteArgument data, Completion done) {
    if (auto problem = find_problem_in_topic(topic)) return *problem;
    return impl().issue(io::Publish{0, {}, data.take()}, std::move(done), topic);
}
Request Group::subscribe(std::string_view topic, Completion done) {
    if (auto problem = find_problem_in_topic(topic)) return *problem;
    return impl().issue(io::Subscribe{0, {}, true}, std::move(done), topic);
}
Request Group::unsubscribe(std::string_view topic, Completion done) {
    if (auto problem = find_problem_in_topic(topic)) return *problem;
    return impl().issue(io::Subscribe{0, {}, false}, std::move(done), topic);
}

Request Group::set_property(std::string name, std::string value, Completion done) {
    Property property{std::move(name), std::move(value)};
    if (property.name == consensus::tie_breaker_property().name) {
        return Error{ErrorCode::bad_argument, "the property \"" + support::excerpt(property.name) +
                                                  "\" is reserved: set MemberOptions::tie_breaker"};
    }
    if (!consensus::is_property(property)) {
        return Error{ErrorCode::bad_argument,
                     "invalid property: expected a name of 1 to 64 printable characters (got " +
                         std::to_string(property.name.size()) +
                         " bytes) and a value of at most 1024 bytes (got " +
                         std::to_string(property.value.size()) + ")"};
    }
    return impl().issue(io::SetProperty{0, std::move(property)}, std::move(done));
}

// ---- votes and actions ----

Request Group::request_vote(ByteArgument topic, VoteOptions options, Completion done,
                            VoteCallback on_result) {
    return impl().start_poll({}, topic.view(), std::move(options), std::move(done),
                             std::move(on_result));
}

Request Group::send_vote(PollId poll, bool yes, Completion done) {
    if (!poll) return no_poll();
    return impl().issue(io::SendVote{0, poll, yes}, std::move(done));
}

Request Group::request_action(ByteArgument topic, Duration at, ActionOptions options,
                              Completion done, VoteCallback on_result) {
    const group::ActionTime clock = impl_->action_clock();
    if (auto problem = find_problem_in_action(topic.view(), at, options, clock.read()))
        return *problem;
    return impl().issue(action_of(at, std::move(options), clock.last_reading()), std::move(done),
                        topic.view(), std::move(on_result));
}

Request Group::request_action_in(ByteArgument topic, Duration delay, ActionOptions options,
                                 Completion done, VoteCallback on_result) {
    const base::GroupTimeReading now = impl_->action_clock().reading();
    // The clamp prevents an overflow. find_problem_in_action() rejects both limits.
    const Duration at = now.time + std::clamp(delay, Duration::zero(), base::never);
    if (auto problem = find_problem_in_action(topic.view(), at, options, now.time)) return *problem;
    io::RequestAction action = action_of(at, std::move(options), now);
    action.is_relative = true;
    return impl().issue(std::move(action), std::move(done), topic.view(), std::move(on_result));
}

Request Group::cancel_action(PollId poll, Completion done) {
    if (!poll) return no_poll();
    return impl().issue(io::CallOffAction{0, poll}, std::move(done));
}

// ---- the group itself ----

Request Group::sync(Completion done) {
    return impl().issue(io::Sync{}, std::move(done));
}

Request Group::resize(std::uint32_t size, Completion done) {
    if (size < 1 || size > GroupSpec::max_size) {
        return Error{ErrorCode::bad_argument,
                     "invalid group size " + std::to_string(size) + ": expected 1 to 1000"};
    }
    return impl().issue(io::AskForSize{0, size}, std::move(done));
}

Request Group::retime(const Timing& timing, Completion done) {
    GroupSpec wanted = spec();
    wanted.timing = timing;
    if (auto problem = find_problem(wanted)) return *problem;
    // A group that can't elect can't take its timing back. Mostly seconds were meant.
    if (timing.election_min < std::chrono::milliseconds(10)) {
        return Error{ErrorCode::bad_argument, "cannot set Timing::election_min to " +
                                                  base::in_milliseconds(timing.election_min) +
                                                  " ms in a running group: the minimum is 10 ms"};
    }
    return impl().issue(io::AskForTiming{0, timing}, std::move(done));
}

Request Group::transfer_leadership(MemberId to, Completion done) {
    if (!to) return no_member();
    return impl().issue(io::TransferLeadership{0, to}, std::move(done));
}

Request Group::resign(Duration pause, Completion done) {
    if (pause < Duration::zero() || pause > std::chrono::hours(24)) {
        return Error{
            ErrorCode::bad_argument,
            "invalid resign pause " + base::in_milliseconds(pause) + " ms: expected 0 to 24 h"};
    }
    return impl().issue(io::Resign{0, pause}, std::move(done));
}

Request Group::set_priority(std::uint8_t priority, Completion done) {
    return impl().issue(io::SetPriority{0, priority}, std::move(done));
}

Request Group::set_ready(bool ready, std::string reason, Completion done) {
    // Even if JSON escapes every byte, the reason must fit into a property.
    constexpr std::size_t longest_reason = 150;
    reason.resize(ready ? 0 : std::min(reason.size(), longest_reason));
    return impl().set_ready(ready, std::move(reason), std::move(done));
}

Request Group::Impl::set_ready(bool ready, std::string reason, Completion done) {
    std::optional<group::RetainedSettings::Readiness> latest({ready, reason});
    {
        const std::scoped_lock lock(mutex_);
        readiness_.swap(latest);
    }
    return issue(io::SetReady{0, ready, std::move(reason)}, std::move(done));
}

Request Group::continue_alone(Completion done) {
    return impl().issue(io::ContinueAlone{}, std::move(done));
}

Request Group::retry(RequestId request, Completion done) {
    return impl().retry(request, std::move(done));
}

Request Group::Impl::retry(RequestId request, Completion done) {
    if (in_child()) return forked();
    std::unique_lock lock(mutex_);
    if (outstanding_ && outstanding_->find(request) != nullptr) {
        lock.unlock();
        return Error{ErrorCode::bad_argument, "cannot retry request " + std::to_string(request) +
                                                  ": its outcome has not been delivered yet"};
    }
    if (auto refusal = find_refusal()) return Request(std::move(refusal));
    return send_to_worker(io::RetryOrdered{0, request}, accept(std::move(done)));
}

Request Group::Impl::submit(io::SendOrdered&& command, Completion&& done) {
    command.for_machine = true;
    return issue(std::move(command), std::move(done));
}

Request Group::Impl::start_poll(std::string machine, std::string_view topic, VoteOptions options,
                                Completion done, VoteCallback on_result) {
    const char* const what = machine.empty() ? "topic" : "proposed command";
    if (auto problem = find_problem_in_vote(topic, options.timeout, what)) return *problem;
    if (auto problem = sort_and_check(options.voters)) return *problem;
    io::StartPoll poll{.topic = {},
                       .kind = options.kind,
                       .timeout = options.timeout,
                       .min_yes = options.min_yes,
                       .machine = std::move(machine),
                       .voters = std::move(options.voters)};
    return issue(std::move(poll), std::move(done), topic, std::move(on_result));
}

Request Group::Impl::sync_replica(std::shared_ptr<const group::MachineReplica> replica,
                                  Completion done) {
    std::lock_guard lock(mutex_);
    if (auto refusal = find_refusal()) return Request(std::move(refusal));
    auto& entry = accept(std::move(done));
    entry.synced = std::move(replica);
    return send_to_worker(io::Sync{}, entry);
}

Request Group::Impl::change_registry(std::vector<registry::Part> parts,
                                     std::vector<std::string> identities, Completion done) {
    if (auto problem = registry::find_problem_in(parts)) return *problem;
    if (auto problem = find_problem_in_identities(identities)) return *problem;
    std::size_t bytes = 0;
    for (const registry::Part& part : parts) bytes += registry::bytes_of(part);
    if (in_child()) return forked();
    std::unique_lock lock(mutex_);
    if (const std::size_t bound = options_.message_bytes; bytes > bound) {
        lock.unlock();
        return Error{ErrorCode::too_large, "transaction of " + std::to_string(bytes) +
                                               " bytes exceeds the limit (message_bytes is " +
                                               std::to_string(bound) + ")"};
    }
    if (auto refusal = find_refusal()) return Request(std::move(refusal));
    return send_to_worker(io::SendTransaction{0, std::move(parts), std::move(identities)},
                          accept(std::move(done)));
}

Request Group::Impl::leave(bool stays_member) {
    std::lock_guard lock(mutex_);
    if (stage_ != Stage::inside) return Request(outside_);
    if (auto misuse = platform_.check_request()) return Request(std::move(misuse));
    stage_ = Stage::leaving;
    // Over the bound if need be: who can't be heard must be able to go.
    Request request = send_to_worker(io::LeaveGroup{0, stays_member}, accept({}));
    leave_request_ = *request;
    return request;
}

Group::Impl::Stage Group::Impl::stage() const {
    std::lock_guard lock(mutex_);
    return stage_;
}

}  // namespace quorate
