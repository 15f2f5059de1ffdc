#include "python/native/interpreter.h"

#include <unistd.h>

namespace quorate::python {

namespace {

/// `step` is C, and throws nothing. What is caught is the end of this thread.
template <class Step>
auto or_sleep_for_ever(Step step) {
    try {
        return step();
    } catch (...) {
        while (true) pause();
    }
}

}  // namespace

WithoutGil::~WithoutGil() {
    or_sleep_for_ever([this] { PyEval_RestoreThread(state_); });
}

WithGil::WithGil() : state_(or_sleep_for_ever([] { return PyGILState_Ensure(); })) {}

py::object checked(PyObject* result) {
    if (result == nullptr) throw py::error_already_set();
    return py::reinterpret_steal<py::object>(result);
}

py::object call(py::handle function, std::initializer_list<py::handle> arguments) {
    const py::tuple listed(arguments.size());
    Py_ssize_t index = 0;
    for (const py::handle each : arguments) {
        PyTuple_SET_ITEM(listed.ptr(), index++, each.inc_ref().ptr());
    }
    return checked(
        or_sleep_for_ever([&] { return PyObject_Call(function.ptr(), listed.ptr(), nullptr); }));
}

void check_signals() {
    if (PyErr_CheckSignals() != 0) throw py::error_already_set();
}

Kept keep(py::handle object) {
    return {object.inc_ref().ptr(), [](PyObject* kept) {
                if (Py_IsInitialized() == 0) return;
                const WithGil locked;
                or_sleep_for_ever([kept] { Py_DecRef(kept); });
            }};
}

}  // namespace quorate::python
