// Explains why the kernel has denied this process a real-time priority.
#pragma once

#include <linux/capability.h>
#include <sys/resource.h>

#include <cstdlib>
#include <string>

#include "support/cgroups.h"

namespace quorate::support {

/// Returns whether the process's RLIMIT_RTPRIO or its capabilities permit `priority`.
inline bool is_entitled_to_priority(int priority, const std::filesystem::path& root) {
    rlimit limit{};
    if (getrlimit(RLIMIT_RTPRIO, &limit) == 0 && limit.rlim_cur >= static_cast<rlim_t>(priority))
        return true;
    const std::string status = read_kernel_file(root / "proc/self/status");
    const std::size_t at = status.find("CapEff:");
    // CAP_SYS_NICE counts only in the initial user namespace, which maps every user id.
    return at != std::string::npos &&
           (std::strtoull(&status[at + 7], nullptr, 16) >> CAP_SYS_NICE & 1) != 0 &&
           read_kernel_file(root / "proc/self/uid_map").find(" 4294967295") != std::string::npos;
}

/// Returns the next step after a denial of `priority`. Reads /proc and /sys below `root`.
inline std::string real_time_remedy(int priority, const std::filesystem::path& root = "/") {
    const bool is_entitled = is_entitled_to_priority(priority, root);
    const std::string grant =
        "grant the process CAP_SYS_NICE, or raise its limit RLIMIT_RTPRIO (ulimit -r, "
        "LimitRTPRIO=) to that priority";
    for (const Cgroup& cgroup : find_cgroups("cpu", root)) {
        if (read_kernel_file(cgroup.directory / "cpu.rt_runtime_us") != "0\n") continue;
        return "the cgroup " + cgroup.directory.string() +
               " has no real-time budget: set cpu.rt_runtime_us from there down to the process's "
               "cgroup, or move the process to the root cgroup" +
               (is_entitled ? "" : "; also " + grant);
    }
    // cgroup v2 shows no budget, and a container may hide the hierarchy.
    return is_entitled ? "the process has the privilege, so its cgroup probably has no real-time "
                         "budget (CONFIG_RT_GROUP_SCHED): move it to the root cgroup, or disable "
                         "the cpu controller of cgroup v2"
                       : grant;
}

}  // namespace quorate::support
