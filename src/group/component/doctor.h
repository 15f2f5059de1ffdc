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
/// Checks that the kernel counts the time that the machine spends suspended, because leases must
/// expire during a suspend (Moment::elapsed). `sys` is /sys or a directory with the same layout.
/// `slept` is the suspend time that the kernel has counted since boot.
Finding examine_suspension(const std::filesystem::path& sys, base::Nanos slept);
/// Checks the hard limit on file descriptors, of which a member needs two for each peer.
Finding examine_descriptors();
/// Checks that a member's threads, including libzmq's, can be started with the scheduling in
/// `wanted`. If `wanted` requests no scheduling, also reports whether real-time scheduling would be
/// permitted.
Finding examine_scheduling(const RealTime& wanted);
/// Checks that the process's memory limits allow it to join a group with these options.
Finding examine_memory(const MemberOptions& member);

}  // namespace quorate::group
