#include "python/native/functions.h"

#include <new>

#include "python/native/testing.h"

namespace quorate::python {

void translate(std::exception& thrown) {
    if (auto* const raised = dynamic_cast<py::error_already_set*>(&thrown))
        return raised->restore();
    if (auto* const builtin = dynamic_cast<py::builtin_exception*>(&thrown)) {
        return builtin->set_error();
    }
    if (translate_failure(thrown)) return;
    const bool is_memory = dynamic_cast<std::bad_alloc*>(&thrown) != nullptr;
    PyErr_SetString(is_memory ? PyExc_MemoryError : PyExc_RuntimeError, thrown.what());
}

}  // namespace quorate::python
