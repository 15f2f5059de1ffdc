// Runs a StateMachine that is written in Python.
#pragma once

#include "python/native/interpreter.h"

namespace quorate::python {

/// Constructs the C++ object of the Python Replicated `self`. `call_machine(method, *arguments)`
/// must return the method's result as bytes, or a description of its failure as str.
void replicate(py::handle self, py::handle group, py::handle name, py::handle call_machine,
               py::handle options);

}  // namespace quorate::python
