// Queues events on the component's thread. The events stay in the batches that the worker
// allocated, and a batch goes back to the worker when its last event has been handled. The
// component's thread therefore queues and pops events without allocating or freeing memory, and so
// without waiting for the worker's malloc arena.
//
//   queue.push_back(batch);                                 // component: as they arrive
//   { const HeldEvent event = queue.pop(); handle(*event); }
//   returned.free_all();                                    // worker: once per loop iteration
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <utility>

#include "base/recycling.h"
#include "io/message_run.h"
#include "quorate/events.h"

namespace quorate::group {

/// Events of one iteration of the worker's loop, or outcomes that the component's thread creates. A
/// batch is never empty.
struct EventBatch {
    static EventBatch* make(base::RecyclingVector<Event> events, io::MessageRun run = {});

    base::RecyclingVector<Event> events;
    io::MessageRun run = {};  ///< follows `events`
    /// The next batch that the worker posted, or null. The worker sets this link only if this batch
    /// is still in the mailbox when it posts the next one. The link saves the worker a socket
    /// message (InprocMailbox::post_batch()).
    EventBatch* posted_next = nullptr;

    // The remaining fields are written by the component's thread.
    EventBatch* next = nullptr;  ///< the next batch in EventQueue or, later, in ReturnedBatches
    std::size_t position = 0;    ///< the index of the first queued event
    std::size_t queued = 0;      ///< the number of events that were neither popped nor extracted
    std::size_t held = 0;        ///< the number of popped events that are still being handled
};

/// A lock-free stack of handled batches for the worker to free. It outlives the worker.
class ReturnedBatches {
public:
    ReturnedBatches() = default;
    ~ReturnedBatches() { free_all(); }
    ReturnedBatches(const ReturnedBatches&) = delete;
    ReturnedBatches& operator=(const ReturnedBatches&) = delete;

    void add(EventBatch* batch);
    void free_all();
    /// Implements io::Mailbox::spare_names(). Only the caller of free_all() may call it.
    std::vector<std::string> take_names();

private:
    std::vector<std::vector<std::string>> spare_names_;  ///< from the freed VoteResults
    std::atomic<EventBatch*> top_{nullptr};
};

/// Keeps a batch from returning to the worker while this object lives.
class HeldBatch {
public:
    HeldBatch(EventBatch& batch, ReturnedBatches& returned) : batch_(&batch), returned_(returned) {
        ++batch.held;
    }
    HeldBatch(HeldBatch&& other) noexcept
        : batch_(std::exchange(other.batch_, nullptr)), returned_(other.returned_) {}
    HeldBatch& operator=(HeldBatch&&) = delete;
    ~HeldBatch() {
        if (batch_ != nullptr && --batch_->held == 0 && batch_->queued == 0) returned_.add(batch_);
    }

private:
    EventBatch* batch_;
    ReturnedBatches& returned_;
};

/// A popped event. It stays valid while this object lives, even if its handler pops further events.
class HeldEvent {
public:
    const Event& operator*() const { return event_; }
    Event& operator*() { return event_; }

private:
    friend class EventQueue;
    HeldEvent(EventBatch& batch, ReturnedBatches& returned)
        : event_(batch.events[batch.position]), batch_(batch, returned) {}

    Event& event_;
    HeldBatch batch_;
};

/// A FIFO queue of events, stored as a list of batches. Only the component's thread may use it.
class EventQueue {
public:
    explicit EventQueue(ReturnedBatches& returned) : returned_(returned) {}
    ~EventQueue();
    EventQueue(const EventQueue&) = delete;
    EventQueue& operator=(const EventQueue&) = delete;

    void push_back(EventBatch* batch);
    void push_front(EventBatch* batch);

    std::size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }
    /// Returns the run to which the next event belongs, or null. The queue must not be empty.
    const io::MessageRun* front_run() const {
        return first_->position == first_->events.size() ? &first_->run : nullptr;
    }
    /// Keeps front_run() and its buffer alive. Let the result outlive any copy of the run's data,
    /// so that the worker releases the last reference, and frees the buffer.
    HeldBatch hold_front_run() { return {*first_, returned_}; }
    /// Removes the next event of front_run(), which may end the run's life.
    void pop_from_run() {
        first_->run.pop_front();
        --size_;
        ++removed_;
        if (--first_->queued == 0) unlink(*first_, nullptr);
    }
    /// front() and pop() require that front_run() returns null.
    const Event& front() const { return first_->events[first_->position]; }
    HeldEvent pop();
    bool ends_with_left() const;
    /// Returns the number of events that have ever been popped or extracted.
    std::size_t removed() const { return removed_; }

    /// Returns whether `matches` is true for a queued event of type E, which must be neither
    /// RequestDone nor Message.
    template <class E, class Predicate>
    bool contains(const Predicate& matches) const {
        for (const EventBatch* batch = first_; batch != nullptr; batch = batch->next) {
            for (std::size_t i = batch->position; i < batch->events.size(); ++i) {
                const auto* event = std::get_if<E>(&batch->events[i]);
                if (event != nullptr && matches(*event)) return true;
            }
        }
        return false;
    }

    /// Removes the outcome of `request` and returns a copy of it, or nullopt if it is not queued.
    /// The function sets `searched` to the last batch known not to hold the outcome, so that a
    /// repeated call resumes after it. Set `searched` to null before the first call, and whenever
    /// an event has been removed. An outcome in a run stays there, and the caller must skip it
    /// later.
    std::optional<RequestDone> extract_outcome(RequestId request, EventBatch*& searched);

private:
    /// Updates the counts after one of the `events` of `batch` was removed, and unlinks the batch
    /// if no queued event remains. `previous` is the preceding batch, or null if `batch` is the
    /// first.
    void removed_from(EventBatch& batch, EventBatch* previous);
    /// Also returns the batch to the worker, unless a HeldBatch still refers to it.
    void unlink(EventBatch& batch, EventBatch* previous);

    ReturnedBatches& returned_;
    // Every linked batch has a queued event at its `position`.
    EventBatch* first_ = nullptr;
    EventBatch* last_ = nullptr;
    std::size_t size_ = 0;
    std::size_t removed_ = 0;
};

}  // namespace quorate::group
