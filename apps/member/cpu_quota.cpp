#include "apps/member/cpu_quota.h"

#include <sched.h>

#include <algorithm>
#include <ctime>
#include <fstream>
#include <optional>
#include <sstream>
#include <thread>

#include "support/cgroups.h"

namespace quorate::apps {

namespace {

struct CpuQuota {
    Duration runtime;  ///< The CPU time that all threads together may use in each period.
    Duration period;
    std::filesystem::path cgroup;

    /// Returns how long the cgroup can be paused by `cpus` busy threads. They use up the runtime,
    /// and each overruns it by up to a `tick`. The kernel collects that debt from later periods
    /// before any thread runs again.
    Duration longest_pause(int cpus, Duration tick) const {
        if (runtime >= period * cpus) return {};
        return period - runtime / cpus + period * (tick * cpus / runtime);
    }
};

/// Returns the quota of the directory `cgroup`, or nullopt if it has none or is unreadable.
std::optional<CpuQuota> read_cpu_quota(const std::filesystem::path& cgroup, bool is_v2) {
    // Without a quota, the runtime is "max" in v2, which reads as 0, and -1 in v1.
    std::int64_t runtime_us = 0;
    std::int64_t period_us = 0;
    if (is_v2) {
        std::ifstream(cgroup / "cpu.max") >> runtime_us >> period_us;
    } else {
        std::ifstream(cgroup / "cpu.cfs_quota_us") >> runtime_us;
        std::ifstream(cgroup / "cpu.cfs_period_us") >> period_us;
    }
    if (runtime_us <= 0 || period_us <= 0) return std::nullopt;
    return CpuQuota{std::chrono::microseconds(runtime_us), std::chrono::microseconds(period_us),
                    cgroup};
}

/// Returns the quotas of this process's cgroup and of its mounted ancestors.
std::vector<CpuQuota> find_cpu_quotas(const std::filesystem::path& root) {
    std::vector<CpuQuota> quotas;
    for (const auto& [directory, is_v2] : support::find_cgroups("cpu", root)) {
        if (const auto quota = read_cpu_quota(directory, is_v2)) quotas.push_back(*quota);
    }
    return quotas;
}

std::string quota_time_text(Duration time) {
    std::ostringstream text;
    text << std::chrono::duration<double, std::milli>(time).count() << " ms";
    return text.str();
}

}  // namespace

int count_usable_cpus() {
    cpu_set_t cpus;
    if (sched_getaffinity(0, sizeof cpus, &cpus) == 0) return CPU_COUNT(&cpus);
    return std::max(static_cast<int>(std::thread::hardware_concurrency()), 1);
}

Duration scheduler_tick() {
    timespec resolution{};
    clock_getres(CLOCK_MONOTONIC_COARSE, &resolution);
    return std::chrono::nanoseconds(resolution.tv_nsec);
}

Finding examine_cpu_quota(const GroupSpec& spec, int cpus, Duration tick,
                          const std::filesystem::path& root) {
    const std::vector<CpuQuota> quotas = find_cpu_quotas(root);
    if (quotas.empty()) return {"cpu_quota", Verdict::ok, "no CPU quota is visible", "", ""};
    const CpuQuota& worst = *std::ranges::max_element(
        quotas, {}, [&](const CpuQuota& each) { return each.longest_pause(cpus, tick); });
    const Duration pause = worst.longest_pause(cpus, tick);
    // A pause can begin just before a heartbeat is due.
    const bool has_leader = spec.kind == Kind::coordinated;
    const Duration allowed =
        (has_leader ? spec.timing.election_min : spec.timing.peer_timeout) - spec.timing.heartbeat;
    const std::string what =
        "the CPU quota of " + worst.cgroup.string() + " (" + quota_time_text(worst.runtime) +
        " per " + quota_time_text(worst.period) + ") can pause the member for " +
        quota_time_text(pause) + "; its timing allows " + quota_time_text(allowed);
    if (pause <= allowed) return {"cpu_quota", Verdict::ok, what, "", ""};
    return {
        "cpu_quota", Verdict::warning, what,
        std::string("While other threads of this cgroup use up the quota, ") +
            (has_leader ? "leases expire and the group holds needless elections."
                        : "the other members can evict this member."),
        "Raise or remove the quota, shorten its period, move busy programs to another cgroup, or "
        "choose a slower timing with --profile."};
}

}  // namespace quorate::apps
