// Group's events: what belongs to the component's thread.
#include <algorithm>
#include <chrono>

#include "group/component/group_impl.h"
#include "group/thread/system_clock.h"

namespace quorate {

Group::Impl::~Impl() = default;

Result<> Group::Impl::join(group::LoopOptions options, group::Shared& shared) {
    published_.set_lease(base::long_ago);
    published_.session().show(0, base::long_ago);
    published_.set_commit(0);
    published_.set_silent_since(group::read_monotonic());
    published_.group_time().set({});
    const GroupSpec spec = options.spec;
    const MemberOptions member = options.member;
    auto started =
        group::GroupThread::start(std::move(options), shared, published_, actuator_, events_wait_);
    if (!started) return started.error();
    std::lock_guard lock(mutex_);
    spec_ = spec;
    options_ = member;
    thread_ = std::move(*started);
    if (serves_clients_) thread_->mailbox().push(io::ClientRequests{});
    stage_ = Stage::inside;
    return Done{};
}

void Group::Impl::show_life(bool waits) {
    // No lock: only this thread writes the options.
    if (options_.component_timeout == Duration::zero()) return;
    published_.set_silent_since(waits ? base::never : group::read_monotonic());
}

std::size_t Group::Impl::dispatch() {
    if (pulled_ || in_child()) return 0;
    const ShowAtEnd show_at_end{*this};
    collect();
    // What an event tells of is in the registry by now, and whoever looks at it is told first.
    std::size_t handled = registry_.tell();
    // What waits now, not what comes of it: a handler that answers each event with a request must
    // not keep dispatch() from returning.
    for (std::size_t left = pending_.size(); left > 0 && !in_child(); --left) {
        std::optional<Taken> taken = take_next();
        if (!taken) break;
        ++handled;
        if (taken->completion) taken->completion(std::get<RequestDone>(taken->event));
        handlers_.run(taken->event);
    }
    return handled;
}

std::optional<Event> Group::Impl::next_event() {
    if (pending_.empty()) collect();
    // In the middle of many events, all look now and then: there may be many of them, too.
    constexpr base::Nanos between_looks = std::chrono::milliseconds(10);
    const base::Nanos now = group::read_monotonic();
    if (not_told_ || pending_.empty() || now >= told_at_ + between_looks) {
        not_told_ = false;
        told_at_ = now;
        registry_.tell();
    } else {
        registry_.tell_due();
    }
    std::optional<Taken> taken = take_next();
    show_pending();
    if (!taken) return std::nullopt;
    if (taken->completion) taken->completion(std::get<RequestDone>(taken->event));
    return std::move(taken->event);
}

bool Group::Impl::pulled_events_wait() {
    if (!pulled_) return false;
    collect();
    show_pending();
    return !pending_.empty() || published_.has_news();
}

void Group::Impl::collect() {
    // A handler has forked, and the child has returned from it. libzmq reports EINTR forever there.
    if (in_child()) return;
    if (thread_) {
        const std::size_t before = pending_.size();
        thread_->mailbox().collect(pending_, mutex_);
        not_told_ |= pending_.size() > before;
    } else {
        events_wait_.lower();
    }
}

/// To be called at the end of whatever collects, so that the descriptor tells of what was left.
void Group::Impl::show_pending() {
    if (pending_.empty()) collect();
    if (!pending_.empty() || published_.has_news() || published_.clients().has_newer_tree()) {
        events_wait_.raise();
    }
}

/// The next event, with the bookkeeping that goes with it done.
std::optional<Group::Impl::Taken> Group::Impl::take_next() {
    while (!pending_.empty()) {
        if (std::holds_alternative<Left>(pending_.front())) {
            if (auto taken = take_unanswered()) return taken;
        }
        Taken taken{std::move(pending_.front()), {}};
        pending_.pop_front();
        thread_->mailbox().taken(taken.event);
        if (const auto* done = std::get_if<RequestDone>(&taken.event)) {
            std::optional<Completion> completion = end_request(done->request);
            if (!completion) continue;  // nobody waits for it
            taken.completion = std::move(*completion);
        } else if (const auto* message = std::get_if<MessageToMember>(&taken.event)) {
            std::lock_guard lock(mutex_);
            last_direct_from_ = message->from;
        } else if (const auto* to_leader = std::get_if<MessageToLeader>(&taken.event)) {
            std::lock_guard lock(mutex_);
            last_direct_from_ = to_leader->from;
        } else if (std::holds_alternative<Left>(taken.event)) {
            close();
        }
        return taken;
    }
    return std::nullopt;
}

/// Left comes last: whatever the worker took no more, or could not answer, is answered before it.
std::optional<Group::Impl::Taken> Group::Impl::take_unanswered() {
    std::optional<Outstanding> ended;  // the component's own may be freed with it: not under lock
    std::lock_guard lock(mutex_);
    // Refused: nobody asked to leave, and yet no request is taken any more.
    stage_ = Stage::leaving;
    if (outstanding_.empty()) return std::nullopt;
    RequestDone done;
    done.request = outstanding_.lowest();
    if (done.request != leave_request_) {
        done.error =
            Error{ErrorCode::left, "this member left the group before the request was done"};
    }
    ended = outstanding_.take(done.request);
    return Taken{std::move(done), std::move(ended->completion)};
}

std::optional<Completion> Group::Impl::end_request(RequestId request) {
    std::optional<Outstanding> ended;
    {
        std::lock_guard lock(mutex_);
        ended = outstanding_.take(request);
    }
    if (!ended) return std::nullopt;
    return std::move(ended->completion);
}

void Group::Impl::close() {
    std::unique_ptr<group::GroupThread> ended;
    std::lock_guard lock(mutex_);
    ended.swap(thread_);  // it said Left as its last word: there is nothing to wait for
    stage_ = Stage::outside;
}

Result<RequestDone> Group::Impl::await(const Request& request, Duration timeout) {
    if (!request) return request.error();
    {
        std::lock_guard lock(mutex_);
        if (!outstanding_.contains(*request)) {
            return Error{ErrorCode::bad_argument, "the outcome of this request was told already"};
        }
    }
    const base::Nanos deadline =
        group::read_monotonic() + std::min<base::Nanos>(timeout, std::chrono::hours(24));
    std::size_t looked_at = 0;
    const ShowAtEnd show_at_end{*this};  // no sooner: the descriptor is what this sleeps on
    while (true) {
        collect();
        std::optional<RequestDone> done = extract_outcome(*request, looked_at);
        if (done) registry_.follow();
        if (done && done->error) return *done->error;
        if (done) return *done;
        if (!pending_.empty() && std::holds_alternative<Left>(pending_.back())) {
            end_request(*request);
            return Error{ErrorCode::left, "this member left the group before the request was done"};
        }
        pollfd more{events_wait_.get(), POLLIN, 0};
        const group::Woken woken = group::wait_until({&more, 1}, deadline);
        if (woken == group::Woken::timeout) {
            return Error{ErrorCode::unknown_outcome,
                         "no outcome within the timeout: it comes as an event later"};
        }
    }
}

/// Looks through what arrived since the last look.
std::optional<RequestDone> Group::Impl::extract_outcome(RequestId request, std::size_t& looked_at) {
    for (; looked_at < pending_.size(); ++looked_at) {
        const auto* done = std::get_if<RequestDone>(&pending_[looked_at]);
        if (done == nullptr || done->request != request) continue;
        RequestDone outcome = *done;
        pending_.erase(pending_.begin() + static_cast<std::ptrdiff_t>(looked_at));
        end_request(request);
        return outcome;
    }
    return std::nullopt;
}

}  // namespace quorate
