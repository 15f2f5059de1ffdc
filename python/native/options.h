// Gives quorate/_options.py the table of options and its parser.
#pragma once

#include "python/native/interpreter.h"

namespace quorate::python {

void add_options(py::module_& module);

}  // namespace quorate::python
