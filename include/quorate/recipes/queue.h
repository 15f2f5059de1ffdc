// A queue of work. Any component puts work in, and one component takes it.
//
//   quorate::Queue jobs(registry, "/jobs");
//   jobs.put("bake 12 loaves");
//   jobs.put("put out the fire", quorate::Queue::Priority{1});
//   jobs.take([](std::string job) { work(job); });  // the first one, as soon as there is one
//
// Work that was taken is gone from the queue, also when the component that took it is lost. If that must not
// happen, hold the work instead, and finish it when it is done:
//
//   jobs.hold([](quorate::Queue::Held job) {
//       if (work(job.data())) job.finish();         // else it goes to another component
//   });
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

/// The component's thread.
class Queue {
public:
    /// Work with a lower number comes first. Among equals the oldest does.
    struct Priority {
        explicit Priority(std::uint32_t its_number) : number(its_number) {}
        std::uint32_t number;  ///< 0 to 999; 100: as without a priority
    };

    /// Work that stays in the queue while this component does it. Nobody else gets it meanwhile. It must end before
    /// its Coordinator does.
    class Held {
    public:
        Held(Held&&) noexcept;
        Held& operator=(Held&&) noexcept;
        ~Held();  ///< gives it back, unless it was finished

        const std::string& data() const;  ///< as it was put in
        /// Removes it from the queue. An error says that it is there still, or that another component has it by now,
        /// because this one was out of the group. bad_argument: it was finished already, or moved elsewhere.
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
    ~Queue();  ///< work that wasn't handed out yet goes to others

    Request put(std::string data, Completion done = {});  ///< done: the work is in the queue
    /// Error: bad_argument (the priority).
    Request put(std::string data, Priority priority, Completion done = {});
    /// Each call takes one piece of work, in the order of the queue. No other component gets the same one.
    void take(std::function<void(std::string data)> handler);
    /// The same, but the work stays in the queue until it is finished.
    void hold(std::function<void(Held work)> handler);
    /// Tells why this component can't take anything, as Lock::on_refused() does. After any other error it tries again
    /// when the queue changes.
    void on_refused(std::function<void(const Error&)> handler);

private:
    struct State;
    std::shared_ptr<State> state_;
};

}  // namespace quorate
