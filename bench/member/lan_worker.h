// A member process of a LanGroup. It runs a 1 kHz control loop, and records what the loop observes
// in named series. Times are nanoseconds of CLOCK_MONOTONIC.
//
//   command       output
//   status        status LEASE LIVE_VOTERS OUTSTANDING_REQUESTS
//   paths         paths ENDPOINT=STATE…
//   start, stop   done, after it has started or stopped making requests
//   series NAME   series VALUE…
//   replicate, grow BYTES   as in member_worker.h
//
//   series                        one value for each
//   lease                         time at which the lease began or ended, in alternation
//   elected, departed             time at which this member was elected, or saw a member leave
//   committed, failed             time at which a commit succeeded, or any request failed
//   sent, received                time of an unordered message; the sender receives it too
//   commit_time, age, lateness    duration of a commit, age of a block, or delay of a cycle
#pragma once

#include <string>
#include <vector>

namespace quorate::bench {

/// Runs a member until standard input closes. `arguments` are the KEY=VALUE settings that
/// LanGroup::start() passes.
void run_lan_worker(const std::vector<std::string>& arguments);

}  // namespace quorate::bench
