#include "python/native/interpreter.h"

#include <unistd.h>

#include <atomic>

namespace quorate::python {

namespace {

/// Clears `innermost` for the lifetime of this object.
class OutsideTurns {
public:
    OutsideTurns() : saved_(std::exchange(innermost, nullptr)) {}
    ~OutsideTurns() { innermost = saved_; }
    OutsideTurns(const OutsideTurns&) = delete;
    OutsideTurns& operator=(const OutsideTurns&) = delete;

private:
    const Turn* saved_;
};

/// The arguments of use_greenlets(), or null.
PyObject* current_greenlet = nullptr;
PyObject* greenlet_pause = nullptr;

/// Runs `step` and returns its result, or blocks forever if Python terminates this thread at
/// shutdown by unwinding its stack. `step` must call only the Python C API, so that no other
/// exception can occur.
template <class Step>
auto block_if_terminated(Step step) {
    try {
        const OutsideTurns outside;
        return step();
    } catch (...) {
        while (true) pause();
    }
}

void release(PyObject* object) {
    block_if_terminated([object] { Py_DecRef(object); });
}

/// A node in the list of references that await release. The list is lock-free because fork() could
/// leave a mutex locked.
struct Dropped {
    PyObject* object;
    Dropped* before;
};
std::atomic<Dropped*> last_dropped{nullptr};

/// Returns true if this thread certainly holds the GIL. PyGILState_Check() cannot be used: once the
/// process has created a subinterpreter, it returns true on every thread.
bool holds_gil() {
    const PyThreadState* const own = PyGILState_GetThisThreadState();
    return own != nullptr && own == py::detail::get_thread_state_unchecked();
}

void drop(PyObject* object) {
    if (Py_IsInitialized() == 0) return;
    if (holds_gil()) return release(object);
    auto* const dropped = new Dropped{object, last_dropped.load()};
    while (!last_dropped.compare_exchange_weak(dropped->before, dropped)) {
    }
}

}  // namespace

WithoutGil::~WithoutGil() {
    block_if_terminated([this] { PyEval_RestoreThread(state_); });
}

WithGil::WithGil() : state_(block_if_terminated([] { return PyGILState_Ensure(); })) {}

Task Task::current() {
    Task task{std::this_thread::get_id()};
    if (current_greenlet == nullptr) return task;
    const py::error_scope
        raised;  // also discards the error of a greenlet module that has shut down
    PyObject* const greenlet = PyObject_CallNoArgs(current_greenlet);
    task.greenlet = greenlet;
    Py_XDECREF(greenlet);
    return task;
}

void use_greenlets(py::handle current, py::handle pause) {
    current_greenlet = current.inc_ref().ptr();
    greenlet_pause = pause.inc_ref().ptr();
}

bool pause_greenlet() {
    if (greenlet_pause != nullptr) call(greenlet_pause, {});
    return greenlet_pause != nullptr;
}

py::object checked(PyObject* result) {
    if (result == nullptr) throw py::error_already_set();
    return py::reinterpret_steal<py::object>(result);
}

py::object call(py::handle function, std::initializer_list<py::handle> arguments) {
    static_assert(sizeof(py::handle) == sizeof(void*), "a py::handle must be only a PyObject*");
    const auto* const listed = reinterpret_cast<PyObject* const*>(arguments.begin());
    return checked(block_if_terminated(
        [&] { return PyObject_Vectorcall(function.ptr(), listed, arguments.size(), nullptr); }));
}

void check_signals() {
    if (PyErr_CheckSignals() != 0) throw py::error_already_set();
}

void defer_exception() {
    if (!deferred_exception) deferred_exception = std::current_exception();
}

SharedObject keep(py::handle object) {
    return {object.inc_ref().ptr(), drop};
}

void release_dropped() {
    if (last_dropped.load(std::memory_order_relaxed) == nullptr) return;
    const py::error_scope raised;
    for (Dropped* next = last_dropped.exchange(nullptr); next != nullptr;) {
        const std::unique_ptr<Dropped> each(next);
        next = each->before;
        release(each->object);
    }
}

}  // namespace quorate::python
