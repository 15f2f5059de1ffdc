// Checks that datagrams never hurt, by running the same links and load with and without UDP.
#pragma once

#include "tests/sim/world/counters.h"
#include "tests/sim/world/profile.h"
#include "tests/sim/world/story.h"

namespace quorate::sim {

struct LinkPerformance {
    std::uint64_t requests = 0;
    std::uint64_t failed = 0;
    Nanos commit_p90{};
    Nanos mirror_age_p90{};
    std::uint64_t bytes = 0;
    std::uint64_t commits = 0;  ///< completed while `bytes` were counted
};

/// Forms a volatile group on a perfect LAN, then applies the links of `profile` and a steady load
/// that fits them.
LinkPerformance measure_links(const Profile& profile, std::uint64_t seed, bool with_udp,
                              const Story& story);

/// Returns how `udp` is worse than `tcp` by more than the tolerance in tests/sim/README.md, or
/// nullopt if it is not.
std::optional<std::string> find_shortfall(const LinkPerformance& udp, const LinkPerformance& tcp,
                                          bool is_rate_limited);

/// Returns whether more than 0.5% of the seeds that `batch` has compared with TCP had a shortfall.
inline bool misses_tcp_too_often(const Counters& batch) {
    return 200 * batch.tcp_misses > batch.tcp_comparisons;
}

}  // namespace quorate::sim
