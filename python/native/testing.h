// The native part of quorate.testing, and what the rest of the module needs from it.
#pragma once

#include <exception>
#include <functional>

#include "python/native/interpreter.h"
#include "quorate/events.h"

namespace quorate::python {

void add_testing(py::module_& module);
/// Returns whether `object` belongs to a Coordinator of a test cluster.
bool is_simulated(py::handle object);
/// Wraps an actuator of the current component, which is simulated. It runs on the test's thread,
/// and its exceptions reach the test.
std::function<void(const ActionDue&)> simulated_actuator(const SharedObject& function);
/// Sets the Python exception for a testing::Failure. Returns false if `thrown` is not one.
bool translate_failure(std::exception& thrown);

}  // namespace quorate::python
