// Helpers for the GIL, and for Python objects that C++ holds references to.
//
// While one thread shuts down the interpreter, Python terminates any other thread that tries to
// acquire the GIL, by unwinding its stack. That is not safe for C++ frames. So WithGil, WithoutGil,
// call() and the release of a SharedObject catch the unwind, and block the thread until the process
// exits.
#pragma once

#include <pybind11/pybind11.h>

#include <exception>
#include <initializer_list>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

namespace quorate::python {

namespace py = pybind11;

/// Releases the GIL for the lifetime of this object, so that other Python threads can run.
class WithoutGil {
public:
    WithoutGil() : state_(PyEval_SaveThread()) {}
    ~WithoutGil();
    WithoutGil(const WithoutGil&) = delete;
    WithoutGil& operator=(const WithoutGil&) = delete;

private:
    PyThreadState* state_;
};

template <class Wait>
auto without_gil(Wait wait) {
    const WithoutGil released;
    return wait();
}

/// Holds the GIL for the lifetime of this object. It works on any thread.
class WithGil {
public:
    WithGil();
    ~WithGil() { PyGILState_Release(state_); }
    WithGil(const WithGil&) = delete;
    WithGil& operator=(const WithGil&) = delete;

private:
    PyGILState_STATE state_ = PyGILState_UNLOCKED;
};

/// Identifies a flow of control: a thread, or under gevent and eventlet one of its greenlets.
struct Task {
    static Task current();
    /// A task that was recorded before use_greenlets() equals every greenlet of its thread.
    bool operator==(const Task& other) const {
        return thread == other.thread &&
               (greenlet == other.greenlet || greenlet == nullptr || other.greenlet == nullptr);
    }

    std::thread::id thread;
    const void* greenlet = nullptr;
};
/// Makes Task distinguish greenlets. `current()` returns the running greenlet, and `pause()` lets
/// the thread's other greenlets run for a moment.
void use_greenlets(py::handle current, py::handle pause);
/// Calls the `pause` of use_greenlets(). Returns false if there is none.
bool pause_greenlet();

class Turn;
/// This thread's innermost Turn (component.h), or null. It is also null while call() runs Python
/// code, because that code may switch to another greenlet, which moves the Turn off the stack.
inline thread_local const Turn* innermost = nullptr;

/// Takes ownership of a new reference from the Python C API. Throws the pending Python exception if
/// `result` is null.
py::object checked(PyObject* result);
/// Calls `function`. The caller must keep the arguments alive until it returns.
py::object call(py::handle function, std::initializer_list<py::handle> arguments);
/// Runs the Python handlers of pending signals, and throws any exception that they raise, such as
/// KeyboardInterrupt.
void check_signals();

/// The exception that this thread's innermost raising_deferred() will throw, or null.
inline thread_local std::exception_ptr deferred_exception;
/// Stores the exception that is being handled for raising_deferred(), unless one is already stored.
void defer_exception();
/// Returns `step()`, or throws the first exception that `step` deferred or threw. The library
/// catches all exceptions of a state machine, so a KeyboardInterrupt must take this path to the
/// caller.
template <class Step>
auto raising_deferred(Step step) {
    const std::exception_ptr outer = std::exchange(deferred_exception, nullptr);
    std::optional<decltype(step())> result;
    try {
        result.emplace(step());
    } catch (const std::exception&) {
        defer_exception();
    }
    if (const auto raised = std::exchange(deferred_exception, outer))
        std::rethrow_exception(raised);
    return std::move(*result);
}

/// A reference to a Python object that any thread may copy or destroy, with or without the GIL.
/// Destruction never waits for the GIL, because the caller may hold a library mutex that the GIL's
/// holder is waiting for.
using SharedObject = std::shared_ptr<PyObject>;
SharedObject keep(py::handle object);
/// Releases the references that were destroyed on threads that did not hold the GIL.
void release_dropped();

}  // namespace quorate::python
