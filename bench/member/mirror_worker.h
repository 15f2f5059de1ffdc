// The part of a member worker that runs the 1 kHz loop of the `mirror` benchmark. In each cycle it
// reads the newest 4 KiB block and, if it holds the lease, publishes the next one.
// member_worker.h lists the commands and their output.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>

#include "bench/samples.h"
#include "quorate/mirror.h"

namespace quorate::bench {

inline constexpr Duration mirror_cycle = std::chrono::milliseconds(1);

class MirrorWorker {
public:
    /// `record` is the descriptor of a file that all members share. The lease holder writes each
    /// block's sequence number to it before publishing the block. If `ordered` is true, the worker
    /// runs the baseline: it uses send_ordered(), and replaces the group's message handler.
    MirrorWorker(Group& group, int record, bool ordered);

    /// Runs a cycle if one is due. Returns the time until the next cycle.
    Duration turn();
    /// Measures the next `count` publish calls, or read calls if this member lacks the lease.
    void time_calls(std::uint64_t count) { untimed_ = count; }

private:
    using Block = std::array<std::uint64_t, 512>;  ///< element 0 is the sequence number

    void cycle();
    void add_sample(std::int64_t nanoseconds);

    Group& group_;
    const int record_;
    std::optional<Mirror> mirror_;  ///< empty in the baseline run, which uses send_ordered()
    Block block_{};
    Block delivered_{};  ///< the last block received as an ordered message (baseline run only)
    bool had_lease_ = false;
    std::int64_t next_ns_ = 0;
    std::uint64_t untimed_ = 0;  ///< the number of calls that remain to be measured
    Samples samples_;
};

}  // namespace quorate::bench
