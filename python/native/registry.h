// Reads and watches the registry without creating Python Nodes, each of which would copy its data.
//
// Each read takes a Registry and a path. It returns None if there is no node at that path.
#pragma once

#include "python/native/interpreter.h"

namespace quorate::python {

void add_registry(py::module_& module);

}  // namespace quorate::python
