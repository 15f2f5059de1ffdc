// Runs quorate so that thread creation fails: the default stack size exceeds the address space.
#pragma once

#include <string>

#include "process.h"

namespace quorate::blackbox {

inline Process::Program without_threads(const std::string& command) {
    return {.path = "/bin/sh",
            .arguments = {"-c", "ulimit -s 1099511627776 && exec " +
                                    std::string(QUORATE_EXECUTABLE) + " " + command}};
}

#ifdef __SANITIZE_THREAD__
constexpr bool works_without_threads = false;  // the sanitizer needs its own thread
#else
constexpr bool works_without_threads = true;
#endif

}  // namespace quorate::blackbox
