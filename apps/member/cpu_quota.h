// The check `cpu_quota` of quorate doctor. Once the threads of a cgroup have used up its CPU quota,
// the kernel pauses all of them until the next period, including the member's worker.
#pragma once

#include <filesystem>

#include "quorate/doctor.h"

namespace quorate::apps {

/// Returns the number of CPUs on which this process may run.
int count_usable_cpus();

/// Returns the interval at which the kernel charges a running thread's CPU time (1 / CONFIG_HZ).
Duration scheduler_tick();

/// Returns a warning if the quota of this process's cgroup, or of a visible ancestor, can pause a
/// member for longer than the timing in `spec` allows. Assumes that busy threads run on all `cpus`.
/// Reads /proc and the cgroup file systems (v1 and v2) below `root`.
Finding examine_cpu_quota(const GroupSpec& spec, int cpus, Duration tick,
                          const std::filesystem::path& root = "/");

}  // namespace quorate::apps
