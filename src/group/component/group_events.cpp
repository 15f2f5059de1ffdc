// Group's events: what belongs to the component's thread.
#include <algorithm>
#include <chrono>

#include "base/check.h"
#include "group/component/group_impl.h"
#include "group/thread/scheduling.h"
#include "io/machine_refusals.h"

namespace quorate {

namespace {

/// Returns whether the lease waits for the component to dispatch a newer registry.
bool lease_awaits_registry(const io::LeaseSignals& signals) {
    return signals.awaits_component && signals.registry_seen < signals.registry_published;
}

/// Completes the age of a message (core/message_age.h), and leaves other events unchanged.
template <class E>
void complete_age(E& event, group::RecentBoottime& clock) {
    if constexpr (requires { event.age; }) {
        if (event.received_ns != 0) event.age = std::max(event.age + clock.read(), Duration{});
    }
}

}  // namespace

Group::Impl::~Impl() {
    link_->group_ = nullptr;
}

Result<> Group::Impl::join(group::LoopOptions options) {
    if (!events_wait_.retain_descriptor()) return io::no_descriptors(name_);
    Result<> started = Done{};
    try {
        started = start_worker(std::move(options));
    } catch (const std::bad_alloc&) {
        started = Error{ErrorCode::not_permitted, "cannot reserve memory for " + name_ +
                                                      ": lower mailbox_commands, or " +
                                                      io::how_to_get_memory};
    }
    if (!started) events_wait_.release_descriptor();
    return started;
}

Result<> Group::Impl::start_worker(group::LoopOptions options) {
    const std::size_t reserved = group::OutstandingRequests::bytes_per_request();
    if (auto fits = platform_.fit_memory(options, reserved); !fits) return fits;
    published_.set_lease(base::long_ago);
    published_.session().show(0, base::long_ago);
    published_.set_commit(0);
    published_.set_silent_since(clock_.monotonic());
    published_.group_time().set({});
    published_.group_time().majority_time.store({});
    const GroupSpec spec = options.spec;
    MemberOptions member = options.member;
    options.retained = retained_;
    {
        const std::scoped_lock lock(mutex_);
        retained_->readiness = readiness_;
    }
    missed_wake_up_ = false;
    max_outstanding_ = member.mailbox_commands;
    // Allocate before the worker starts, because nothing may fail afterwards.
    auto outstanding = std::make_unique<group::OutstandingRequests>(member.mailbox_commands);
    auto no_requests = std::make_unique<io::ClientRequests>();
    auto queue_full = std::make_shared<const Error>(
        Error{ErrorCode::would_block, std::to_string(member.mailbox_commands) +
                                          " requests are outstanding: call dispatch() "
                                          "until some have completed, then try again"});
    auto started = platform_.start(std::move(options), {published_, actuator_, events_wait_});
    if (!started) return started.error();
    std::lock_guard lock(mutex_);
    spec_ = spec;
    clock_options_.store({member.clock, member.clock_error});
    std::swap(options_, member);
    queue_full_ = std::move(queue_full);
    outstanding_ = std::move(outstanding);
    thread_ = std::move(*started);
    if (serves_clients_) thread_->mailbox().push(std::move(no_requests));
    stage_ = Stage::inside;
    running_ = true;
    if (missed_wake_up_) events_wait_.raise();
    return Done{};
}

void Group::Impl::crash(std::shared_ptr<const Error> error) {
    crashed_ = true;
    outside_ = std::move(error);
    stage_ = Stage::outside;
    published_.set_lease(base::long_ago);
    published_.session().show(0, base::long_ago);
    published_.set_status({});
    replicas_.stop_all();
}

void Group::Impl::free_state() {
    close();
    published_.replication().reset();
    published_.registry().show({});
    published_.registry().latest();
    published_.registry().release_unused();
}

void Group::Impl::show_life(bool waits) {
    count_call();
    if (running_ && options_.component_timeout.value_or(Duration{}) == Duration{}) return;
    published_.set_silent_since(waits ? base::never : clock_.monotonic());
}

/// Returns whether the next event, which must exist, has to wait for a replica.
inline bool Group::Impl::holds_back_front() const {
    if (replicas_.empty()) return false;
    const io::MessageRun* const run = pending_.front_run();
    if (run == nullptr) return replicas_.holds_back(pending_.front());
    return replicas_.holds_back(run->starts_with_outcome() ? run->index() : 0);
}

template <class Deliver>
std::size_t Group::Impl::deliver_events(std::size_t most, bool is_pulled, const Deliver& deliver) {
    std::size_t delivered = 0;
    while (delivered < most && !is_defunct() && !pending_.empty() && !holds_back_front()) {
        if (pending_.front_run() != nullptr) {
            delivered += deliver_run(most - delivered, deliver);
        } else if (const std::optional<Taken> taken = take_event(is_pulled)) {
            deliver(taken->event(), [&] { taken->run_callback(); });
            ++delivered;
        }
    }
    return delivered;
}

/// The events are copies, because a handler may take further events and so end the run.
template <class Deliver>
std::size_t Group::Impl::deliver_run(std::size_t most, const Deliver& deliver) {
    const group::HeldBatch held = pending_.hold_front_run();
    const io::MessageRun& run = *pending_.front_run();
    RequestDone done;
    Message message = run.message();
    std::size_t delivered = 0;
    do {
        if (run.starts_with_outcome()) {
            done.request = run.request();
            done.index = run.index();
            pending_.pop_from_run();
            const std::optional<Answered> answered = take_completion(done.request, {});
            if (!answered) continue;  // await() has reported it
            deliver(done, [&] {
                if (answered->completion) answered->completion(done);
            });
        } else {
            run.update(message);
            pending_.pop_from_run();
            thread_->mailbox().taken_from_run(message);
            complete_age(message, boottime_);
            deliver(message, [] {});
        }
        ++delivered;
    } while (delivered < most && !is_defunct() && !pending_.empty() &&
             pending_.front_run() == &run && !holds_back_front());
    return delivered;
}

std::size_t Group::Impl::dispatch(std::size_t& budget) {
    if (is_defunct()) return 0;
    if (pulled_) {
        // Consume a wake-up that brought no event, or a loop that polls and dispatches would spin.
        if (pending_.empty() && events_wait_.is_raised()) show_pending();
        return 0;
    }
    if (!has_pulled_) published_.set_ignores_votes(!handlers_.has<VoteRequest>());
    const ShowAtEnd show_at_end{*this};
    if (pending_.size() < budget) collect(budget);
    // What an event tells of is in the registry by now, and whoever looks at it is told first.
    std::size_t handled = registry_.dispatch();
    // Replicas run before the events, so that handlers see their state. They get only half of a
    // limited budget, so that a backlog of commands does not starve the events.
    favours_replicas_ = !favours_replicas_;
    const std::size_t half = budget / 2 + (favours_replicas_ ? budget % 2 : 0);
    handled += run_replicas(budget, pending_.empty() ? budget : half);
    // What waits now, not what comes of it: a handler that answers each event with a request must
    // not keep dispatch() from returning.
    group::EventHandlers::Runner runner(handlers_);
    const auto run_handlers = [&](const auto& event, const auto& run_callback) {
        ++handled;
        --budget;
        run_callback();
        if (!crashed_) runner.run(event);
    };
    deliver_events(std::min(pending_.size(), budget), false, run_handlers);
    if (budget > 0 && replicas_.has_backlog()) handled += run_replicas(budget, budget);
    return handled;
}

std::optional<Event> Group::Impl::next_event() {
    platform_.check_dispatch();
    if (crashed_) return std::nullopt;
    has_pulled_ = true;
    take_votes();
    const CountedCall call(*this);
    if (pending_.empty()) collect();
    // In the middle of many events, all look now and then: there may be many of them, too.
    constexpr base::Nanos between_looks = std::chrono::milliseconds(10);
    const base::Nanos now = clock_.monotonic();
    if (not_told_ || pending_.empty() || now >= told_at_ + between_looks) {
        not_told_ = false;
        told_at_ = now;
        registry_.dispatch();
    } else {
        registry_.dispatch_due();
    }
    run_replicas();
    if (crashed_) return std::nullopt;
    std::optional<Event> next;
    const auto keep = [&](const auto& event, const auto& run_callback) {
        show_pending();
        run_callback();
        next.emplace(event);  // a copy, so that the worker's strings go back to the worker
    };
    if (deliver_events(1, true, keep) == 0) show_pending();
    return next;
}

void Group::Impl::Taken::run_callback() const {
    if (completion) completion(std::get<RequestDone>(event()));
    if (on_result) on_result(std::get<VoteResult>(event()));
}

bool Group::Impl::pulled_events_wait() {
    if (!pulled_) return false;
    collect(1);
    show_pending();
    return has_work();
}

bool Group::Impl::has_work() {
    return !pending_.empty() || published_.has_news() || replicas_.has_work() ||
           lease_awaits_registry(published_.replication().lease_signals());
}

void Group::Impl::collect(std::size_t enough) {
    // A handler has forked, and the child has returned from it. libzmq reports EINTR forever there.
    if (is_defunct()) return;
    if (!running_) {
        events_wait_.lower();
        // Either a concurrent join() sees this flag, or this thread sees that the join is complete.
        missed_wake_up_ = true;
        if (!running_) return;
    }
    const std::size_t before = pending_.size();
    thread_->mailbox().collect(pending_, mutex_, enough);
    not_told_ |= pending_.size() > before;
}

/// To be called at the end of whatever collects, so that the descriptor tells of what was left.
void Group::Impl::show_pending() {
    if (pending_.empty()) collect(1);
    if (has_work() || published_.clients().has_newer_tree()) events_wait_.raise();
}

/// Pops an event that is not part of a run, and does the bookkeeping that goes with it.
std::optional<Group::Impl::Taken> Group::Impl::take_event(bool is_pulled) {
    if (std::holds_alternative<Left>(pending_.front()) && fail_outstanding()) return std::nullopt;
    Taken taken{pending_.pop(), {}, {}};
    const Event& event = *taken.posted;
    thread_->mailbox().taken(event);
    std::visit([this](auto& each) { complete_age(each, boottime_); }, *taken.posted);
    if (const auto* done = std::get_if<RequestDone>(&event)) {
        if (replicas_.defers(*done)) return std::nullopt;
        if (steps_.contains(done->request)) {
            auto& last = std::get<RequestDone>(taken.replaced.emplace(*done));
            if (take_step(last)) return std::nullopt;
            done = &last;
        }
        std::optional<Answered> answered = take_completion(done->request, done->poll);
        if (!answered) return std::nullopt;  // await() has reported it
        taken.completion = std::move(answered->completion);
        if (auto outcome = replica_outcome(*done, answered->synced.get())) {
            taken.replaced.emplace(std::move(*outcome));
        }
    } else if (const auto* result = std::get_if<VoteResult>(&event)) {
        if (result->request != 0) taken.on_result = take_vote_callback(result->request);
    } else if (const auto* due = std::get_if<ActionDue>(&event)) {
        if (auto missed = thread_->mailbox().due_actions()->dispatch(*due, clock_.elapsed()))
            taken.replaced.emplace(std::move(*missed));
        wake_worker();  // It records the outcome.
    } else if (const auto* lease = std::get_if<LeaseChanged>(&event)) {
        if (!admits(*lease, is_pulled)) return std::nullopt;
    } else if (const auto* message = std::get_if<MessageToMember>(&event)) {
        std::lock_guard lock(mutex_);
        last_direct_from_ = message->from;
    } else if (const auto* to_leader = std::get_if<MessageToLeader>(&event)) {
        std::lock_guard lock(mutex_);
        last_direct_from_ = to_leader->from;
    } else if (std::holds_alternative<Left>(event)) {
        // Release the last batch now, because no worker would free it after close().
        taken.replaced.emplace(event);
        (void)group::HeldEvent(std::move(taken.posted));
        close();
        published_.release_older_trees();
        replicas_.member_left();
        events_wait_.release_descriptor();
        mark_outside();
    }
    return taken;
}

bool Group::Impl::admits(const LeaseChanged& event, bool is_pulled) {
    const bool is_reported = event.held && (is_pulled || handlers_.has<LeaseChanged>());
    if (lease_events_.admits(event, is_reported ? fencing_token() : peek_lease())) return true;
    if (!lease_events_.has_delivered_start()) {
        // The lease may resume before the worker has noticed its interruption.
        published_.replication().lease_signals().wants_lease_event = true;
        wake_worker();
    }
    return false;
}

/// Queues, ahead of Left, the outcomes and vote results that the worker has not posted. Returns
/// false if there are none.
bool Group::Impl::fail_outstanding() {
    {
        std::lock_guard lock(mutex_);
        stage_ = Stage::leaving;  // also after Refused, when the component did not ask to leave
    }
    // No lock: no thread adds a request any more, and only this one changes or erases an entry.
    base::RecyclingVector<Event> events;
    for (const auto* entry : outstanding_->all()) {
        if (!entry->answered) {
            RequestDone done;
            done.request = entry->request;
            if (done.request != leave_request_) done.error = left_before_done();
            events.emplace_back(std::move(done));
        }
        if (entry->on_result) {
            events.emplace_back(VoteResult{
                .poll = entry->poll, .request = entry->request, .error = left_before_done()});
        }
    }
    if (events.empty()) return false;
    pending_.push_front(group::EventBatch::make(std::move(events)));
    return true;
}

/// Records that a request's outcome is being reported, and returns its completion. Returns nothing
/// if the outcome was reported before. The caller destroys the completion, outside the lock.
std::optional<Group::Impl::Answered> Group::Impl::take_completion(RequestId request, PollId poll) {
    std::lock_guard lock(mutex_);
    auto* const entry = outstanding_->find(request);
    if (entry == nullptr || entry->answered) return std::nullopt;
    Answered answered{std::exchange(entry->completion, nullptr), std::move(entry->synced)};
    if (entry->on_result) {
        outstanding_->keep_for_result(*entry, poll);
    } else {
        outstanding_->erase(*entry);
    }
    return answered;
}

/// Ends a request that has a result callback, and returns the callback.
VoteCallback Group::Impl::take_vote_callback(RequestId request) {
    std::lock_guard lock(mutex_);
    auto* const entry = outstanding_->find(request);
    QUORATE_CHECK(entry != nullptr && entry->answered,
                  "a vote's result must be delivered once, after the outcome of its request");
    VoteCallback on_result = std::exchange(entry->on_result, nullptr);
    outstanding_->erase(*entry);
    return on_result;
}

void Group::Impl::close() {
    steps_.clear();
    std::unique_ptr<group::OutstandingRequests> emptied;
    std::unique_ptr<group::GroupRunner> ended;
    std::lock_guard lock(mutex_);
    emptied.swap(outstanding_);
    queue_full_.reset();
    ended.swap(thread_);  // it said Left as its last word: there is nothing to wait for
    running_ = false;
}

/// Allows the next join(), which may start on another thread at once. So call it only when nothing
/// of the previous worker remains to be cleaned up.
void Group::Impl::mark_outside() {
    std::lock_guard lock(mutex_);
    stage_ = Stage::outside;
}

}  // namespace quorate
