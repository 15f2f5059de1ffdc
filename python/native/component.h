// Lets any thread of Python use objects that C++ gives to one thread, and end them in any order.
//
// A Component is a Coordinator (or an Inspector) with all that stands on it. A thread is "the
// component's thread" while it has the Turn. Python's objects reach those of C++ through a Handle.
//
// Invariants:
//   - The interpreter's lock guards everything here.
//   - Objects of a component are used and destroyed in a Turn. The exception are calls that C++
//     allows on any thread. They hold the interpreter's lock from looking at `closed` to their end.
//   - The first object is destroyed last, when no call is under way, and without the interpreter's
//     lock: it waits for threads, and an actuator may wait for that lock.
//   - A forked child touches nothing of its parent's components.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <typeinfo>
#include <utility>
#include <vector>

#include "python/native/interpreter.h"
#include "quorate/log.h"
#include "quorate/spec.h"

namespace quorate::python {

class Handle;

/// Lines that workers have logged. A worker never waits for Python, so they wait for dispatch().
class LogBook {
public:
    /// Any thread. A book that is full drops the line.
    void add(const Kept& sink, const LogLine& line);
    /// False: none waits.
    bool take(Kept& sink, LogLine& line);

private:
    std::mutex mutex_;
    std::deque<std::pair<Kept, LogLine>> lines_;
};

class Component {
public:
    /// Of the innermost Turn of this thread; null: there is none.
    static std::shared_ptr<Component> current();
    /// At the interpreter's exit.
    static void close_all();
    /// In the child, after fork().
    static void disown_all();
    /// Whether this thread is in an actuator. It can't have a turn: the holder may be waiting for
    /// it.
    static thread_local bool in_actuator;

    bool has_ended() const { return closed_ || forked_; }
    bool is_in_turn() const { return holder_ == std::this_thread::get_id(); }
    void count_dispatch() { ++dispatches_; }
    const std::shared_ptr<LogBook>& log() const { return log_; }

private:
    friend class Handle;
    friend class Turn;
    struct Waiter;

    static std::shared_ptr<Component> make();
    /// Turns are given in the order of asking. False: it didn't come in time, or never would.
    bool enter(Duration patience = Duration::max());
    void leave();
    /// Whether whoever has the turn waits for one that this thread has, perhaps through others.
    bool waits_for_this_thread() const;
    void close(Duration patience = Duration::max());
    void destroy_objects();
    void check_open() const;

    std::thread::id holder_;
    unsigned depth_ = 0;
    std::deque<Waiter*> waiters_;

    std::shared_ptr<void> first_;
    std::map<std::uint64_t, Handle*> handles_;  ///< in the order of their making
    std::uint64_t made_ = 0;
    std::vector<std::shared_ptr<void>> dropped_;  ///< wait for the end of another thread's turn
    std::uint64_t dispatches_ = 0;
    std::shared_ptr<LogBook> log_ = std::make_shared<LogBook>();
    bool closed_ = false;
    bool forked_ = false;
};

/// One call of Python into a component. Throws the error `left` if that has ended.
class Turn {
public:
    enum Need : std::uint8_t { needed, not_needed };
    /// Of the first among these objects of Python that has a component. If none has: of a new one.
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

/// What an object of Python has in its attribute `_handle`.
class Handle {
public:
    /// `plain`: it stands on no component. Else it stands on the current one.
    Handle(std::shared_ptr<void> object, const std::type_info& type, bool plain);
    ~Handle();
    Handle(const Handle&) = delete;
    Handle& operator=(const Handle&) = delete;

    /// Null: it has none.
    static Handle* of(py::handle object);

    const std::type_info& type() const { return type_; }
    const std::shared_ptr<Component>& component() const { return component_; }
    bool has_ended() const { return !object_ || (component_ && component_->has_ended()); }
    /// Throws if it has ended, or is not of the current component.
    std::shared_ptr<void> object() const;
    /// The component's first object closes the component.
    void close();

private:
    friend class Component;
    void warn_if_unused() const;

    std::shared_ptr<void> object_;
    const std::type_info& type_;
    std::shared_ptr<Component> component_;
    std::uint64_t number_ = 0;
    std::uint64_t made_after_ = 0;  ///< so many dispatches
};

}  // namespace quorate::python
