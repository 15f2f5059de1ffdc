// The interpreter's lock (the GIL), and functions of Python that C++ keeps.
//
// While the interpreter ends, it ends each other thread that asks for its lock, by unwinding that
// thread's stack. Frames of C++ don't survive that. So wherever the lock may be asked for, such a
// thread is caught, and sleeps until the process is gone.
#pragma once

#include <pybind11/pybind11.h>

#include <initializer_list>
#include <memory>

namespace quorate::python {

namespace py = pybind11;

/// Other threads of Python run while this lives.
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

/// Any thread may use Python while this lives.
class WithGil {
public:
    WithGil();
    ~WithGil() { PyGILState_Release(state_); }
    WithGil(const WithGil&) = delete;
    WithGil& operator=(const WithGil&) = delete;

private:
    PyGILState_STATE state_ = PyGILState_UNLOCKED;
};

/// Takes over what a function of Python's C interface has returned, or throws its exception.
py::object checked(PyObject* result);
py::object call(py::handle function, std::initializer_list<py::handle> arguments);
/// Runs the handlers of signals that have come. Throws what they raise: KeyboardInterrupt.
void check_signals();

/// Any thread may copy and drop it, with the lock or without. Dropping it never waits for the lock:
/// the library may hold a mutex then, for which the holder of the lock waits.
using Kept = std::shared_ptr<PyObject>;
Kept keep(py::handle object);
/// Lets go of what was dropped without the lock.
void release_dropped();

}  // namespace quorate::python
