// Lets any Python thread use C++ objects that are not thread-safe, and destroy them in any order.
//
// A Component is a Coordinator (or an Inspector) together with all objects that depend on it. Its
// "turn" is a reentrant lock with a queue of waiters: the thread that holds the turn acts as the
// component's thread. Under gevent and eventlet, each greenlet counts as a thread (see Task).
// Python objects refer to C++ objects through a Handle.
//
// Invariants:
//   - The GIL guards all state here, except that LogQueue has its own mutex.
//   - A component's objects are used and destroyed only while the turn is held, with two
//     exceptions. A thread-safe C++ call instead holds the GIL from the check of `closed_` until it
//     returns, and so does a call after idle_stamp(). A component whose last reference is gone is
//     destroyed without the turn.
//   - join_prepared() runs without the turn and the GIL. Its pin() keeps the Coordinator alive.
//   - The component's first object (the Coordinator or Inspector) is destroyed last, when no call
//     is in progress. The GIL is released meanwhile, because the destructor joins threads, and an
//     actuator on such a thread may be waiting for the GIL.
//   - A forked child never touches its parent's components.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <thread>
#include <typeinfo>
#include <utility>
#include <vector>

#include "python/native/interpreter.h"
#include "quorate/log.h"
#include "quorate/spec.h"

namespace quorate::testing {
class Cluster;
}

namespace quorate::python {

class Handle;

/// Queues log lines until dispatch() passes them to their Python sink, so that a worker thread
/// never waits for the GIL.
class LogQueue {
public:
    /// Queues `line` for `sink`, or drops it if the queue is full. Thread-safe.
    void add(const SharedObject& sink, const LogLine& line);
    /// Moves the oldest queued line and its sink into the arguments. Returns false if the queue is
    /// empty.
    bool take(SharedObject& sink, LogLine& line);

private:
    std::mutex mutex_;
    std::deque<std::pair<SharedObject, LogLine>> lines_;
};

class Component {
public:
    /// Returns the component of this thread's innermost Turn, or null if the thread has no Turn.
    static std::shared_ptr<Component> current();
    /// Closes all components. Called at interpreter exit.
    static void close_all();
    /// Marks all components as belonging to the parent process. Called in the child after fork().
    static void disown_all();
    /// True on a thread that runs an actuator (Group::set_actuator()). Such a thread must not wait
    /// for the component's lock, because the lock's holder may be waiting for the actuator to
    /// return.
    static thread_local bool in_actuator;

    bool has_ended() const { return closed_ || forked_; }
    bool is_in_turn() const { return holder_ == Task::current(); }
    bool is_in_other_turn() const { return holder_ != Task() && !is_in_turn(); }
    /// Marks this component as a process of `cluster`, which its first object must keep alive. Only
    /// the calling thread may use the component from now on.
    void simulate(const testing::Cluster& cluster);
    bool is_simulated() const { return cluster_ != nullptr; }
    /// Returns a lock that delays the destruction of the Coordinator or Inspector. The component
    /// must be open, and the caller must release the lock before it waits for the GIL.
    std::shared_lock<std::shared_mutex> pin() { return std::shared_lock(pins_); }
    void count_dispatch() { ++dispatches_; }
    /// Returns a stamp that keeps its value only while the component's copies of the registry stay
    /// the same: after its first read, a copy advances only in a Turn that is `needed`. Returns
    /// nullopt unless the caller may use the component's objects for as long as it holds the GIL.
    std::optional<std::uint64_t> idle_stamp() const;
    const std::shared_ptr<LogQueue>& log() const { return log_; }

private:
    friend class Handle;
    friend class Turn;
    struct Waiter;

    static std::shared_ptr<Component> make();
    /// Acquires the turn (the component's reentrant lock). Returns false on timeout, or if waiting
    /// would deadlock. Waiters are served in FIFO order, but each one checks for signals every 100
    /// ms and then rejoins the queue at the back.
    bool enter(Duration timeout = Duration::max());
    /// Waits in the queue for the turn, for at most about `longest`.
    void wait_for_turn(Duration longest);
    void leave();
    /// Returns true if the calling thread holds this component's lock. Also returns true if the
    /// lock's holder is waiting for the calling thread, directly or through a chain of other
    /// components' locks.
    bool waits_for_this_thread() const;
    void close(Duration timeout = Duration::max());
    void destroy_objects();
    void check_open() const;

    Task holder_;
    unsigned depth_ = 0;
    std::deque<Waiter*> waiters_;

    std::shared_ptr<void> first_;
    std::shared_mutex pins_;
    std::map<std::uint64_t, Handle*> handles_;  ///< open handles, keyed by creation order
    std::uint64_t made_ = 0;
    /// Objects to destroy when the component's lock is next released.
    std::vector<std::shared_ptr<void>> dropped_;
    std::uint64_t dispatches_ = 0;
    std::shared_ptr<LogQueue> log_ = std::make_shared<LogQueue>();
    bool closed_ = false;
    bool forked_ = false;
    const testing::Cluster* cluster_ = nullptr;
    std::thread::id cluster_thread_;
    std::uint64_t needed_turns_ = 0;
};

/// Scope guard for one call from Python into a component. With `needed`, it holds the component's
/// turn (its lock).
///
/// The constructor raises the error `left` if the component is closed or was inherited through
/// fork(); a daemon thread gets SystemExit instead during interpreter exit. With `needed`, it also
/// raises an error on an actuator thread, or if waiting for the lock would deadlock.
class Turn {
public:
    /// `for_reading` is like `needed`, for a call that only reads the registry (see idle_stamp()).
    enum Need : std::uint8_t { needed, not_needed, for_reading };
    /// Uses the first component found among `objects`, or creates a component if none is found. For
    /// a list or tuple, only its first item is checked.
    Turn(Need need, std::initializer_list<py::handle> objects);
    ~Turn();
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

    Component& component() const { return *component_; }

private:
    friend class Component;
    std::shared_ptr<Component> component_;
    const Turn* outer_;
    Need need_;
};

/// Owns the C++ object behind a Python object, which stores the Handle as a capsule in its
/// attribute `_handle`.
class Handle {
public:
    /// If `plain` is true, the object belongs to no component. Otherwise it belongs to
    /// Component::current().
    Handle(std::shared_ptr<void> object, const std::type_info& type, bool plain);
    ~Handle();
    Handle(const Handle&) = delete;
    Handle& operator=(const Handle&) = delete;

    /// Makes `object` the owner of `handle`.
    static void store(py::handle object, std::unique_ptr<Handle> handle);
    /// Returns the handle of `object`, or null if it has none.
    static Handle* of(py::handle object);

    const std::type_info& type() const { return type_; }
    const std::shared_ptr<Component>& component() const { return component_; }
    bool has_ended() const { return !object_ || (component_ && component_->has_ended()); }
    /// Returns the C++ object. Throws if the object is closed, or belongs to a component other than
    /// Component::current().
    std::shared_ptr<void> object() const;
    /// Destroys the C++ object, or defers that if the calling thread cannot take the component's
    /// lock. Closing a component's first object (such as the Coordinator) closes the whole
    /// component.
    void close();

private:
    friend class Component;
    void warn_if_unused() const;

    std::shared_ptr<void> object_;
    const std::type_info& type_;
    std::shared_ptr<Component> component_;
    std::uint64_t number_ = 0;
    /// The component's dispatch count when this handle was created. warn_if_unused() uses it to
    /// detect that no dispatch has run since then.
    std::uint64_t made_after_ = 0;
};

}  // namespace quorate::python
