#include "group/core/event_outbox.h"

#include <iterator>
#include <utility>

namespace quorate::group {

void EventOutbox::post(Event event) {
    if (auto* done = std::get_if<RequestDone>(&event)) {
        const bool opens_poll = opening_polls_.erase(done->request) != 0;
        done->request -= requests_before_;
        if (done->index != 0) ++indexed_outcomes_;
        if (opens_poll) return post_opening(std::move(*done));
    } else if (auto* result = std::get_if<VoteResult>(&event)) {
        if (const auto expected = open_polls_.extract(result->poll)) {
            result->request = expected.mapped();
        }
    }
    enqueue(std::move(event));
}

bool EventOutbox::post_run(io::MessageRun run) {
    const std::size_t outcomes = run.outcomes();
    run.renumber(requests_before_);
    if (!kept_.empty() || !replay_.empty() || lost_ > 0 || !mailbox_.accept_run(run)) return false;
    indexed_outcomes_ += outcomes;
    return true;
}

/// Posts the outcome of a request that expects a result. A failure is also its result.
void EventOutbox::post_opening(RequestDone done) {
    if (done.ok()) {
        open_polls_.emplace(done.poll, done.request);
        return enqueue(std::move(done));
    }
    VoteResult failed;
    failed.request = done.request;
    failed.error = done.error;
    enqueue(std::move(done));
    enqueue(std::move(failed));
}

void EventOutbox::enqueue(Event&& event) {
    if (!kept_.empty() && std::holds_alternative<Left>(kept_.back())) {
        kept_.insert(std::prev(kept_.end()), std::move(event));  // Left comes last
        return;
    }
    if (std::holds_alternative<Left>(event)) give_up_replay();
    flush();
    // A vote's result keeps its position in the order of the log, also behind a replay.
    const bool follows_replay = !replay_.empty() && std::holds_alternative<VoteResult>(event);
    if (io::must_arrive(event) && !follows_replay) {
        if (kept_.empty() && mailbox_.accept(event)) return;
        kept_.push_back(std::move(event));
    } else if (!replay_.empty()) {
        post_behind_replay(std::move(event));
    } else if (!kept_.empty() || !report_losses_before(event) || !mailbox_.accept(event)) {
        ++lost_;
        ++dropped_;
    }
}

void EventOutbox::replay(std::deque<Event> events, std::size_t max_bytes) {
    replayed_left_ = events.size();
    behind_replay_.emplace(io::EventLimits{2 * events.size(), max_bytes});
    replay_ = std::move(events);
    flush();
}

void EventOutbox::post_behind_replay(Event event) {
    if (behind_replay_->try_add(event)) {
        replay_.push_back(std::move(event));
        return;
    }
    ++dropped_;
    if (auto* lost = std::get_if<EventsLost>(&replay_.back())) {
        ++lost->count;
    } else {
        behind_replay_->try_add(replay_.emplace_back(EventsLost{1}));
    }
}

void EventOutbox::flush() {
    const bool losses_told = lost_ == 0 || report_losses_before(EventsLost{});
    while (!kept_.empty() && mailbox_.accept(kept_.front())) kept_.pop_front();
    if (!losses_told) return;
    while (!replay_.empty() && post_next_of_replay()) replay_.pop_front();
}

bool EventOutbox::post_next_of_replay() {
    if (!mailbox_.has_room_for(replay_.front()) || !mailbox_.post(replay_.front())) return false;
    if (replayed_left_ > 0) {
        --replayed_left_;
    } else {
        behind_replay_->remove(replay_.front());
    }
    return true;
}

/// Posts an EventsLost if events were dropped and `next` fits. Returns false if losses remain
/// unreported.
bool EventOutbox::report_losses_before(const Event& next) {
    if (lost_ > 0 && mailbox_.has_room_for(next) && mailbox_.post(EventsLost{lost_})) lost_ = 0;
    return lost_ == 0;
}

/// Nothing comes behind Left: the rest is lost, and that is told before it.
void EventOutbox::give_up_replay() {
    const std::uint64_t told_as_lost = untold();
    for (const Event& event : replay_)
        dropped_ += std::holds_alternative<EventsLost>(event) ? 0 : 1;
    lost_ = told_as_lost > 0 && !mailbox_.post(EventsLost{told_as_lost}) ? told_as_lost : 0;
    replay_.clear();
}

std::uint64_t EventOutbox::untold() const {
    std::uint64_t count = lost_;
    for (const Event& event : replay_) {
        const auto* lost = std::get_if<EventsLost>(&event);
        count += lost != nullptr ? lost->count : 1;
    }
    return count;
}

}  // namespace quorate::group
