// Calls the features through Python. The subject is a process of python/quorate/_bench_features.py.
#include <iostream>

#include "bench/features/interfaces.h"

namespace quorate::bench::features {

namespace {

constexpr const char* python_module = "-m quorate._bench_features";

/// Returns the features that the module has, each between two spaces.
std::string list_python_features() {
    try {
        Process python = start_python(std::string(python_module) + " 2>/dev/null");
        return ' ' + python.expect("features", wait_limit) + ' ';
    } catch (const Failed&) {
        std::cerr << "quorate bench: skipping Python, because python3 is missing or cannot import "
                     "quorate: install the package python3-quorate, or build the target "
                     "quorate_python\n";
        return {};
    }
}

}  // namespace

bool python_has(std::string_view feature) {
    static const std::string listed = list_python_features();
    return listed.find(' ' + std::string(feature) + ' ') != std::string::npos;
}

Burst start_in_python(Stage& stage, std::string_view feature) {
    std::vector arguments{std::string(feature), std::string(stage.profile.name), stage.seed()};
    const Sizes& sizes = stage.sizes;
    for (const std::size_t each : {sizes.members, sizes.listeners, sizes.payload, sizes.state}) {
        arguments.push_back(std::to_string(each));
    }
    Process& python = stage.adopt(start_python(python_module, arguments));
    stage.beside([&] { python.expect("ready", 2 * wait_limit); });
    return [&](std::size_t count) {
        stage.beside([&] {
            python.say(std::to_string(count));
            python.expect("ready", 2 * wait_limit);
        });
    };
}

}  // namespace quorate::bench::features
