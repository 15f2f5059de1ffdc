// The interfaces through which users call the features of table.h.
#pragma once

#include <functional>
#include <map>
#include <string_view>

#include "bench/features/stage.h"

namespace quorate::bench::features {

/// Calls a feature once, and waits for the outcome.
using Operation = std::function<void()>;
/// Performs `count` operations, one after the other.
using Burst = std::function<void(std::size_t count)>;

/// Maps each feature to a function that sets it up on a `Subject`, and returns its operation.
template <class Subject>
using Operations = std::map<std::string_view, Operation (*)(Stage&, Subject&)>;

inline Burst repeated(Operation operation) {
    return [operation = std::move(operation)](std::size_t count) {
        for (std::size_t i = 0; i < count; ++i) operation();
    };
}

/// Like repeated(), for an operation that blocks without dispatching.
inline Burst repeated_beside(Stage& stage, Operation operation) {
    return [&stage, burst = repeated(std::move(operation))](std::size_t count) {
        stage.beside([&] { burst(count); });
    };
}

struct Interface {
    std::string_view name;
    bool (*has)(std::string_view feature);
    /// Starts the subject, and sets up a feature for which `has` is true.
    Burst (*start)(Stage& stage, std::string_view feature);
};

bool cpp_has(std::string_view feature);
Burst start_in_cpp(Stage& stage, std::string_view feature);
bool c_has(std::string_view feature);
Burst start_in_c(Stage& stage, std::string_view feature);
/// Returns false, and warns once, if the Python package is missing.
bool python_has(std::string_view feature);
Burst start_in_python(Stage& stage, std::string_view feature);
bool command_line_has(std::string_view feature);
Burst start_on_command_line(Stage& stage, std::string_view feature);
bool zookeeper_has(std::string_view feature);
Burst start_on_zookeeper_port(Stage& stage, std::string_view feature);

inline constexpr Interface interfaces[] = {{"cpp", cpp_has, start_in_cpp},
                                           {"c", c_has, start_in_c},
                                           {"python", python_has, start_in_python},
                                           {"cli", command_line_has, start_on_command_line},
                                           {"zookeeper", zookeeper_has, start_on_zookeeper_port}};

}  // namespace quorate::bench::features
