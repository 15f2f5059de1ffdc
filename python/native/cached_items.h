// Defines CachedItems, the base class of a mapping whose items are derived from the registry.
//
// dict(mapping) reads the keys, and then each item by itself. So the subclass reads all items at
// once through cached_items(mapping, registry, read), and `mapping[name]` then returns them without
// running Python code, for as long as the registry cannot have changed. For a missing name, a
// mutable value or an outdated cache, it returns `mapping._read_item(name)`.
#pragma once

#include "python/native/interpreter.h"

namespace quorate::python {

void add_cached_items(py::module_& module);

}  // namespace quorate::python
