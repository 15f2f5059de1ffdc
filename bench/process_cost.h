// What a process costs, as the kernel counts it. Linux.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <vector>

#include "bench/ports.h"

namespace quorate::bench {

/// Processor time of all its threads until now.
std::int64_t processor_ns(pid_t pid);
/// The same of its first thread alone.
std::int64_t main_thread_ns(pid_t pid);
/// Resident memory, pages shared with other processes included.
double resident_kib(pid_t pid);
/// Returns the maximum of resident_kib() since the process started or reset_peak_resident() was
/// called.
double peak_resident_kib(pid_t pid);
void reset_peak_resident(pid_t pid);
/// One count per connection. The key is the socket's cookie, which the kernel never reuses.
using SegmentCounts = std::map<std::pair<std::uint32_t, std::uint32_t>, std::uint64_t>;
/// TCP segments with data that were sent to any of these ports, over connections that are open now.
/// An idle group sends each frame in a segment of its own.
SegmentCounts segments_sent_to(const std::vector<Port>& ports);
/// Returns the number of IPv4 datagrams that all processes in this network namespace have sent.
std::uint64_t datagrams_sent();

}  // namespace quorate::bench
