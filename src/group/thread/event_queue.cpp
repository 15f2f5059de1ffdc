#include "group/thread/event_queue.h"

#include <limits>
#include <memory>
#include <variant>

namespace quorate::group {

namespace {

/// The request id that marks an outcome as removed by extract_outcome(). Such an event stays in its
/// batch, and the queue skips it.
constexpr RequestId extracted_request = std::numeric_limits<RequestId>::max();

bool was_extracted(const Event& event) {
    const auto* done = std::get_if<RequestDone>(&event);
    return done != nullptr && done->request == extracted_request;
}

}  // namespace

EventBatch* EventBatch::make(base::RecyclingVector<Event> events, io::MessageRun run) {
    return new (base::take_block(sizeof(EventBatch))) EventBatch{std::move(events), std::move(run)};
}

void ReturnedBatches::add(EventBatch* batch) {
    batch->next = top_.load(std::memory_order_relaxed);
    while (!top_.compare_exchange_weak(batch->next, batch, std::memory_order_release,
                                       std::memory_order_relaxed)) {
    }
}

void ReturnedBatches::free_all() {
    if (top_.load(std::memory_order_relaxed) == nullptr) return;
    EventBatch* batch = top_.exchange(nullptr, std::memory_order_acquire);
    while (batch != nullptr) {
        EventBatch* const freed = std::exchange(batch, batch->next);
        for (Event& event : freed->events) {
            constexpr std::size_t max_spares = 16;
            auto* const result = std::get_if<VoteResult>(&event);
            if (result != nullptr && result->undecided.capacity() > 0 &&
                spare_names_.size() < max_spares)
                spare_names_.push_back(std::move(result->undecided));
        }
        std::destroy_at(freed);
        base::give_block_back(freed, sizeof(EventBatch));
    }
}

std::vector<std::string> ReturnedBatches::take_names() {
    if (spare_names_.empty()) return {};
    std::vector<std::string> names = std::move(spare_names_.back());
    spare_names_.pop_back();
    return names;
}

EventQueue::~EventQueue() {
    while (first_ != nullptr) returned_.add(std::exchange(first_, first_->next));
}

void EventQueue::push_back(EventBatch* batch) {
    batch->queued = batch->events.size() + batch->run.events();
    size_ += batch->queued;
    (last_ != nullptr ? last_->next : first_) = batch;
    last_ = batch;
}

void EventQueue::push_front(EventBatch* batch) {
    batch->queued = batch->events.size() + batch->run.events();
    size_ += batch->queued;
    batch->next = std::exchange(first_, batch);
    if (last_ == nullptr) last_ = batch;
}

HeldEvent EventQueue::pop() {
    HeldEvent event(*first_, returned_);
    ++first_->position;
    removed_from(*first_, nullptr);
    return event;
}

bool EventQueue::ends_with_left() const {
    return last_ != nullptr && !last_->events.empty() &&
           std::holds_alternative<Left>(last_->events.back());
}

std::optional<RequestDone> EventQueue::extract_outcome(RequestId request, EventBatch*& searched) {
    while (EventBatch* const batch = searched != nullptr ? searched->next : first_) {
        for (std::size_t i = batch->position; i < batch->events.size(); ++i) {
            auto* done = std::get_if<RequestDone>(&batch->events[i]);
            if (done == nullptr || done->request != request) continue;
            // Copy instead of moving, so that the worker frees the strings that it allocated.
            RequestDone outcome = *done;
            done->request = extracted_request;
            removed_from(*batch, searched);
            return outcome;
        }
        if (auto outcome = batch->run.find_outcome(request)) return outcome;
        searched = batch;
    }
    return std::nullopt;
}

void EventQueue::removed_from(EventBatch& batch, EventBatch* previous) {
    --size_;
    ++removed_;
    if (--batch.queued == 0) return unlink(batch, previous);
    while (batch.position < batch.events.size() && was_extracted(batch.events[batch.position]))
        ++batch.position;
}

void EventQueue::unlink(EventBatch& batch, EventBatch* previous) {
    (previous != nullptr ? previous->next : first_) = batch.next;
    if (last_ == &batch) last_ = previous;
    if (batch.held == 0) returned_.add(&batch);
}

}  // namespace quorate::group
