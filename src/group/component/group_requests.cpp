// What a component asks its group for, and what it can look up. Any thread may call it.
#include <algorithm>
#include <type_traits>
#include <utility>

#include "consensus/state_machine.h"
#include "group/component/group_impl.h"
#include "group/thread/system_clock.h"
#include "registry/limits.h"

namespace quorate {

namespace {

constexpr Duration longest_wait = std::chrono::hours(24);
constexpr Duration shortest_wait = std::chrono::milliseconds(1);

/// More is freed as soon as the worker needs it no longer.
constexpr std::size_t longest_kept = 4096;

constexpr std::size_t longest_topic = 1024;

std::optional<Error> find_problem_in_topic(const std::string& topic) {
    if (topic.size() <= longest_topic && topic.find('\0') == topic.npos) return std::nullopt;
    return Error{ErrorCode::bad_argument, "a topic has at most 1024 bytes, and no zero byte"};
}

std::optional<Error> find_problem_in_vote(const std::string& topic, Duration timeout) {
    constexpr std::size_t longest = consensus::StateMachine::max_topic_bytes;
    if (topic.size() > longest) {
        return Error{ErrorCode::too_large,
                     "a topic is at most " + std::to_string(longest) + " bytes"};
    }
    if (timeout < shortest_wait || timeout > longest_wait) {
        return Error{ErrorCode::bad_argument, "a vote's timeout is 1 ms to 24 h"};
    }
    return std::nullopt;
}

std::optional<Error> find_problem_in_identities(const std::vector<std::string>& identities) {
    const bool short_enough = std::all_of(
        identities.begin(), identities.end(),
        [](const std::string& each) { return each.size() <= registry::max_identity_bytes; });
    if (short_enough && identities.size() <= consensus::max_identities) return std::nullopt;
    return Error{ErrorCode::bad_argument,
                 "a component has at most 16 identities, of at most 1024 bytes each"};
}

Error no_member() {
    return {ErrorCode::unknown_member, "no member was named"};
}
Error no_poll() {
    return {ErrorCode::unknown_poll, "no poll was named"};
}

}  // namespace

Error Group::Impl::has_left() {
    return {ErrorCode::left, "this member has left the group, or is leaving: join it again"};
}

Error Group::Impl::forked() {
    return {ErrorCode::left,
            "this process was forked from the member and is none itself: make a Coordinator of its "
            "own after fork()"};
}

std::optional<Error> Group::Impl::find_why_not() const {
    if (stage_ != Stage::inside) return outside_;
    if (outstanding_.size() >= options_.mailbox_commands) {
        return Error{ErrorCode::would_block,
                     std::to_string(outstanding_.size()) +
                         " requests are outstanding: dispatch their outcomes, then try again"};
    }
    return std::nullopt;
}

/// What this member can't do with a registry, whatever it waits for.
std::optional<Error> Group::Impl::find_why_never() const {
    std::lock_guard lock(mutex_);
    if (stage_ != Stage::inside) return std::nullopt;  // it may be joined again
    if (spec_.kind == Kind::membership) {
        return Error{ErrorCode::not_coordinated,
                     "a group of kind membership agrees on nothing: that takes Kind::coordinated"};
    }
    if (options_.role == Role::witness) {
        return Error{ErrorCode::bad_argument, "a witness holds no registry, and so changes none"};
    }
    return std::nullopt;
}

Request Group::Impl::issue_locked(io::Command command, Completion done, Payload kept) {
    const RequestId request = ++last_request_;
    std::visit([request](auto& value) { value.request = request; }, command);
    outstanding_.add(request, {std::move(done), std::move(kept)});
    thread_->mailbox().push(std::move(command));
    return request;
}

template <class Command>
Request Group::Impl::issue(Command command, Completion done) {
    Payload given;  // what its owner does when it ends is its own affair: not under lock
    Payload kept;
    std::lock_guard lock(mutex_);
    if constexpr (requires { command.data.owner(); }) {
        const std::size_t bytes = command.data.size();
        if (bytes > options_.message_bytes) {
            return Error{ErrorCode::too_large, "a message of " + std::to_string(bytes) +
                                                   " bytes is over the bound of " +
                                                   std::to_string(options_.message_bytes)};
        }
    }
    if (auto problem = find_why_not()) return *problem;
    if constexpr (std::is_same_v<Command, io::SendOrdered>) {
        if (command.data.size() <= longest_kept) {
            // The worker has no share in the copy (io::SendOrdered): where two threads count who
            // has one, each waits for the other.
            kept = copies_.copy(command.data.view());
            given = std::exchange(command.data, Payload(kept.view(), nullptr));
        }
    } else if constexpr (requires { command.data.owner(); }) {
        if (command.data.size() <= longest_kept) kept = command.data;
    }
    return issue_locked(std::move(command), std::move(done), std::move(kept));
}

group::ServingBackend Group::Impl::serving_backend() {
    return {.published = published_,
            .ask =
                [this](io::ClientRequests requests) {
                    serves_clients_ = true;
                    std::lock_guard lock(mutex_);
                    if (thread_) thread_->mailbox().push(std::move(requests));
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

Request Group::send(Payload data, Completion done) {
    return impl().issue(io::SendToGroup{0, std::move(data)}, std::move(done));
}
Request Group::send_ordered(Payload data, Completion done) {
    return impl().issue(io::SendOrdered{0, std::move(data)}, std::move(done));
}
Request Group::send_ordered_as_leader(Payload data, Completion done) {
    return impl().issue(io::SendOrdered{0, std::move(data), true}, std::move(done));
}
Request Group::send_to_leader(Payload data, Completion done) {
    return impl().issue(io::SendToLeader{0, std::move(data)}, std::move(done));
}

Request Group::send_to_member(MemberId to, Payload data, Completion done) {
    if (!to) to = impl().last_direct_from();
    if (!to) {
        return Error{ErrorCode::unknown_member,
                     "no direct message was dispatched yet whose sender could be answered"};
    }
    return impl().issue(io::SendToMember{0, to, std::move(data)}, std::move(done));
}

Request Group::ask(MemberId member, Payload question, Duration timeout, Completion done) {
    if (timeout < shortest_wait || timeout > longest_wait) {
        return Error{ErrorCode::bad_argument, "a question's timeout is 1 ms to 24 h"};
    }
    if (!member) return no_member();
    return impl().issue(io::Ask{0, member, std::move(question), timeout}, std::move(done));
}

Request Group::answer(QuestionId question, Payload data, Completion done) {
    if (!question) return Error{ErrorCode::too_late, "no question was named, or it is answered"};
    return impl().issue(io::Answer{0, question, std::move(data)}, std::move(done));
}

Request Group::publish(std::string topic, Payload data, Completion done) {
    if (auto problem = find_problem_in_topic(topic)) return *problem;
    return impl().issue(io::Publish{0, std::move(topic), std::move(data)}, std::move(done));
}
Request Group::subscribe(std::string topic, Completion done) {
    if (auto problem = find_problem_in_topic(topic)) return *problem;
    return impl().issue(io::Subscribe{0, std::move(topic), true}, std::move(done));
}
Request Group::unsubscribe(std::string topic, Completion done) {
    if (auto problem = find_problem_in_topic(topic)) return *problem;
    return impl().issue(io::Subscribe{0, std::move(topic), false}, std::move(done));
}

Request Group::set_property(std::string name, std::string value, Completion done) {
    Property property{std::move(name), std::move(value)};
    if (!consensus::is_property(property)) {
        return Error{ErrorCode::bad_argument,
                     "a property's name has 1 to 64 printable characters, its value at most 1024 "
                     "bytes"};
    }
    return impl().issue(io::SetProperty{0, std::move(property)}, std::move(done));
}

// ---- votes and actions ----

Request Group::request_vote(std::string topic, VoteOptions options, Completion done) {
    if (auto problem = find_problem_in_vote(topic, options.timeout)) return *problem;
    return impl().issue(io::StartPoll{0, std::move(topic), options.kind, options.timeout},
                        std::move(done));
}

Request Group::send_vote(PollId poll, bool yes, Completion done) {
    if (!poll) return no_poll();
    return impl().issue(io::SendVote{0, poll, yes}, std::move(done));
}

Request Group::request_action(std::string topic, Duration at, ActionOptions options,
                              Completion done) {
    if (auto problem = find_problem_in_vote(topic, options.timeout)) return *problem;
    constexpr Duration longest = std::chrono::hours(1);
    if (options.tolerance <= Duration::zero() || options.tolerance > longest ||
        options.margin < Duration::zero() || options.margin > longest) {
        return Error{ErrorCode::bad_argument,
                     "an action's tolerance is above 0 and up to 1 h, its margin 0 to 1 h"};
    }
    if (at <= action_time() + options.timeout || at >= base::never) {
        return Error{ErrorCode::bad_argument,
                     "an action's moment comes after its vote's timeout: later than that from now"};
    }
    return impl().issue(io::RequestAction{0, std::move(topic), options.kind, options.timeout, at,
                                          options.tolerance, options.margin},
                        std::move(done));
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
        return Error{ErrorCode::bad_argument, "a group's size is 1 to 1000"};
    }
    return impl().issue(io::AskForSize{0, size}, std::move(done));
}

Request Group::retime(const Timing& timing, Completion done) {
    GroupSpec wanted = spec();
    wanted.timing = timing;
    if (auto problem = find_problem(wanted)) return *problem;
    // A group that can't elect can't take its timing back. Mostly seconds were meant.
    if (timing.election_min < std::chrono::milliseconds(10)) {
        return Error{ErrorCode::bad_argument,
                     "a living group takes no Timing::election_min below 10 ms"};
    }
    return impl().issue(io::AskForTiming{0, timing}, std::move(done));
}

Request Group::transfer_leadership(MemberId to, Completion done) {
    if (!to) return no_member();
    return impl().issue(io::TransferLeadership{0, to}, std::move(done));
}

Request Group::resign(Duration pause, Completion done) {
    if (pause < Duration::zero() || pause > std::chrono::hours(24)) {
        return Error{ErrorCode::bad_argument, "the pause of who resigns must be 0 to 24 h"};
    }
    return impl().issue(io::Resign{0, pause}, std::move(done));
}

Request Group::set_priority(std::uint8_t priority, Completion done) {
    return impl().issue(io::SetPriority{0, priority}, std::move(done));
}

Request Group::retry(RequestId request, Completion done) {
    return impl().retry(request, std::move(done));
}

Request Group::Impl::retry(RequestId request, Completion done) {
    if (in_child()) return forked();
    std::lock_guard lock(mutex_);
    if (outstanding_.contains(request)) {
        return Error{ErrorCode::bad_argument, "the outcome of this request was not told yet"};
    }
    if (auto problem = find_why_not()) return *problem;
    return issue_locked(io::RetryOrdered{0, request}, std::move(done));
}

Request Group::Impl::change_registry(std::vector<registry::Part> parts,
                                     std::vector<std::string> identities, Completion done) {
    if (auto problem = registry::find_problem_in(parts)) return *problem;
    if (auto problem = find_problem_in_identities(identities)) return *problem;
    std::size_t bytes = 0;
    for (const registry::Part& part : parts) bytes += registry::bytes_of(part);
    if (in_child()) return forked();
    std::lock_guard lock(mutex_);
    if (bytes > options_.message_bytes) {
        return Error{ErrorCode::too_large, "a transaction of " + std::to_string(bytes) +
                                               " bytes is over the bound of a message, " +
                                               std::to_string(options_.message_bytes)};
    }
    if (auto problem = find_why_not()) return *problem;
    return issue_locked(io::SendTransaction{0, std::move(parts), std::move(identities)},
                        std::move(done));
}

Request Group::Impl::leave(bool stays_member) {
    std::lock_guard lock(mutex_);
    if (stage_ != Stage::inside) return outside_;
    stage_ = Stage::leaving;
    // Over the bound if need be: who can't be heard must be able to go.
    Request request = issue_locked(io::LeaveGroup{0, stays_member}, {});
    leave_request_ = *request;
    return request;
}

Group::Impl::Stage Group::Impl::stage() const {
    std::lock_guard lock(mutex_);
    return stage_;
}

bool Group::Impl::am_leader() const {
    const base::Nanos until = published_.lease_until();
    // The clock after the lease: a caller that is held up between the two finds it expired.
    return group::read_elapsed() < until;
}

group::ActionTime Group::Impl::action_clock() const {
    std::lock_guard lock(mutex_);
    return {options_.clock, {options_.clock_error, published_.group_time()}};
}

/// Lease and fencing token are of one moment: a lease is shown behind the status of its term, and
/// withdrawn before the next one.
GroupStatus Group::Impl::status() const {
    std::shared_ptr<const GroupStatus> published = published_.status();
    base::Nanos until = published_.lease_until();
    for (auto later = published_.status(); later != published; later = published_.status()) {
        published = std::move(later);
        until = published_.lease_until();
    }
    GroupStatus status = *published;
    status.commit_index = std::max(status.commit_index, published_.commit_index());
    // In this order, a caller that is held up is told too little of its lease.
    const auto now = std::chrono::steady_clock::now();
    const base::Nanos elapsed = group::read_elapsed();
    status.lease = elapsed < until && status.state == State::leader;
    // Leases run by an unslewed clock. A time service may slow the steady one by up to a tenth.
    if (status.lease) status.lease_until = now + (until - elapsed) / 10 * 9;
    status.loop_lateness = published_.lateness();
    return status;
}

std::optional<std::string> Group::Impl::find_difference_in(GroupSpec spec) const {
    const std::uint32_t agreed = published_.status()->size;
    const std::optional<Timing> timing = published_.status()->timing;
    std::lock_guard lock(mutex_);
    if (spec.size == agreed) spec.size = spec_.size;
    if (spec.timing == timing) spec.timing = spec_.timing;
    return find_difference(spec_, spec);
}

GroupSpec Group::Impl::spec() const {
    const std::uint32_t agreed = published_.status()->size;
    const std::optional<Timing> timing = published_.status()->timing;
    std::lock_guard lock(mutex_);
    GroupSpec spec = spec_;
    if (stage_ != Stage::outside && agreed != 0) spec.size = agreed;
    if (stage_ != Stage::outside && timing) spec.timing = *timing;
    return spec;
}

}  // namespace quorate
