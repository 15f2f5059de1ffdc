// Queue is a distributed work queue. Any component can add items, and each item is delivered to one
// component.
//
//   quorate::Queue jobs(registry, "/jobs");
//   jobs.put("bake 12 loaves");
//   jobs.put("put out the fire", quorate::Queue::Priority{1});
//   jobs.take([](std::string job) { work(job); });  // receives the first available item
//
// take() removes the item from the queue, so the item is lost if its consumer fails. To avoid that,
// use hold(), and call finish() when the work is done:
//
//   jobs.hold([](quorate::Queue::Held job) {
//       if (work(job.data())) job.finish();         // otherwise the item is delivered again
//   });
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

/// One component's handle to a queue. No function blocks. Use it only on the component's thread.
class Queue {
public:
    /// Items with a lower number are delivered first. Items of equal priority are delivered oldest
    /// first. With several consumers, neither order is strict: for example, an item that waited for
    /// a stalled consumer can arrive after later ones.
    struct Priority {
        explicit Priority(std::uint32_t its_number) : number(its_number) {}
        std::uint32_t number;  ///< 0 to 999; the default priority is 100
    };

    /// An item that stays in the queue while this component processes it. No other consumer
    /// receives the item in the meantime, unless this member drops out of the group. A Held must be
    /// destroyed before its Coordinator.
    class Held {
    public:
        Held(Held&&) noexcept;
        Held& operator=(Held&&) noexcept;
        ~Held();  ///< Returns the item to the queue, unless finish() was called.

        /// Returns the item's data, or "" after finish() or a move.
        const std::string& data() const;
        /// Removes the item from the queue. If `done` receives an error, the item may still be in
        /// the queue, or another component may have received it because this member dropped out of
        /// the group. bad_argument means that this object was already finished or moved from.
        void finish(const Completion& done = {});

    private:
        friend class Queue;
        struct Work;
        explicit Held(std::unique_ptr<Work> work);
        std::unique_ptr<Work> work_;
    };

    Queue(Registry& registry, std::string path);
    Queue(Queue&&) noexcept;
    Queue& operator=(Queue&&) noexcept;
    /// Cancels pending take() and hold() calls. An item that such a call had already reserved, but
    /// not yet passed to its handler, returns to the queue.
    ~Queue();

    /// Adds an item with the default priority. The request completes when the item is in the queue.
    Request put(std::string data, Completion done = {});
    /// Adds an item with `priority`. Fails immediately with bad_argument if the priority exceeds
    /// 999.
    Request put(std::string data, Priority priority, Completion done = {});
    /// Removes the next item from the queue as soon as there is one, and passes its data to
    /// `handler`. Each call receives one item, and no other component receives the same item.
    void take(std::function<void(std::string data)> handler);
    /// Like take(), but the item stays in the queue until Held::finish() is called.
    void hold(std::function<void(Held work)> handler);
    /// Sets the handler that is called if this component cannot consume items, like
    /// Lock::on_refused(). After an error, the component tries again when the queue changes.
    void on_refused(std::function<void(const Error&)> handler);

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace quorate
