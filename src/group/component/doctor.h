// Declares the host checks behind quorate/doctor.h: whether this machine's clocks, resource limits
// and permissions meet a member's options. Any thread may call them. Each blocks for a few
// milliseconds at most.
#pragma once

#include <filesystem>

#include "group/thread/system_clock.h"
#include "quorate/doctor.h"

namespace quorate::group {

/// Checks that the clock used for timed actions has a known error bound.
Finding examine_clock(const MemberOptions& member, const KernelClock& kernel);
/// Checks that the clocks count time spent in suspend, as Moment::elapsed requires. `sys` is /sys
/// or a directory with the same layout. `slept` is the suspend time that the clocks have counted
/// since boot.
Finding examine_suspension(const std::filesystem::path& sys, base::Nanos slept);
/// Checks the limit on file descriptors, which each link to another member consumes.
Finding examine_descriptors();
/// Checks that threads can be started with the scheduling in `wanted`. If no scheduling is
/// requested, reports whether real-time scheduling would be permitted.
Finding examine_scheduling(const RealTime& wanted);
/// Checks whether the process may lock its memory. Fails only if `wanted` requires that.
Finding examine_memory(const RealTime& wanted);

}  // namespace quorate::group
