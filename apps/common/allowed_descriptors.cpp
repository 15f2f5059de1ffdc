#include "apps/common/allowed_descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace quorate::apps {

namespace {

/// The lowest usable limit. A member without peers already needs about 30 descriptors.
constexpr rlim_t fewest_descriptors = 64;

}  // namespace

std::optional<std::string> allow_descriptors(unsigned long wanted) {
    rlimit limit{};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return std::nullopt;
    rlimit raised = limit;
    raised.rlim_cur = std::max(limit.rlim_cur, std::min<rlim_t>(limit.rlim_max, wanted));
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
    if (limit.rlim_cur >= fewest_descriptors) return std::nullopt;
    return "a member needs at least " + std::to_string(fewest_descriptors) +
           " file descriptors, but the limit is " + std::to_string(limit.rlim_cur) +
           ": raise it with ulimit -n";
}

}  // namespace quorate::apps
