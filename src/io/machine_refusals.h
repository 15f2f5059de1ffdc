// Error messages for exhausted system resources (descriptors, threads, memory). Each names the
// limit to raise.
#pragma once

#include <string>

#include "quorate/result.h"

namespace quorate::io {

inline constexpr const char* how_to_get_threads =
    "raise RLIMIT_NPROC (ulimit -u, LimitNPROC=) or the cgroup's pids.max, or free some memory";
inline constexpr const char* how_to_get_memory =
    "raise RLIMIT_MEMLOCK (ulimit -l, LimitMEMLOCK=) if memory is locked, or RLIMIT_AS "
    "(ulimit -v), or the cgroup's memory.max";
inline constexpr const char* how_to_get_descriptors =
    "raise RLIMIT_NOFILE (ulimit -n, LimitNOFILE=)";

/// Returns the error for running out of file descriptors. `what` names the object that needs them,
/// such as "the group feeder.A".
inline Error no_descriptors(const std::string& what) {
    return {ErrorCode::not_permitted,
            "no file descriptors left for " + what + ": " + how_to_get_descriptors};
}
/// Returns the error for failing to start a thread for `what`. `why` is the system's error text.
inline Error no_threads(const std::string& what, const std::string& why) {
    return {ErrorCode::not_permitted,
            "cannot start a thread for " + what + " (" + why + "): " + how_to_get_threads};
}

}  // namespace quorate::io
