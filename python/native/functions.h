// Adds functions to the extension module.
//
// pybind11's def() is not used, because it keeps a per-thread stack of the calls in progress, and
// aborts the process if two greenlets leave their calls out of order.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include "python/native/interpreter.h"

namespace quorate::python {

template <class Returned, class... Arguments>
constexpr std::size_t arity_of(Returned (*)(Arguments...)) {
    return sizeof...(Arguments);
}

template <auto Function, std::size_t... Index>
py::object call_with([[maybe_unused]] PyObject* const* arguments, std::index_sequence<Index...>) {
    using Returned = decltype(Function(py::handle(arguments[Index])...));
    if constexpr (std::is_void_v<Returned>) {
        Function(py::handle(arguments[Index])...);
        return py::none();
    } else if constexpr (std::is_base_of_v<py::object, Returned>) {
        return Function(py::handle(arguments[Index])...);
    } else {
        return py::cast(Function(py::handle(arguments[Index])...));
    }
}

/// Sets the Python exception that corresponds to `thrown`.
void translate(std::exception& thrown);

template <auto Function>
PyObject* entry_point(PyObject* /*module*/, PyObject* const* arguments, Py_ssize_t count) {
    constexpr std::size_t arity = arity_of(Function);
    try {
        if (std::cmp_not_equal(count, arity)) throw py::type_error("wrong number of arguments");
        return call_with<Function>(arguments, std::make_index_sequence<arity>()).release().ptr();
    } catch (std::exception& thrown) {
        translate(thrown);
        return nullptr;
    }
}

/// Adds `Function`, whose parameters must all be py::handle, to `module`.
template <auto Function>
void define(py::module_& module, const char* name) {
    // The C API declares every kind of function as PyCFunction. METH_FASTCALL states the real type.
    auto* const untyped = reinterpret_cast<void (*)()>(&entry_point<Function>);
    static PyMethodDef method{name, reinterpret_cast<PyCFunction>(untyped), METH_FASTCALL, nullptr};
    module.attr(name) = checked(PyCFunction_New(&method, nullptr));
}

}  // namespace quorate::python
