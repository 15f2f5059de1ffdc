#include "apps/member/cpu_quota.h"

#include <sched.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>
#include <thread>

namespace quorate::apps {

namespace {

struct CpuQuota {
    Duration runtime;  ///< The CPU time that all threads together may use in each period.
    Duration period;
    std::filesystem::path cgroup;

    /// Returns the rest of a period after `cpus` busy threads have used up the runtime.
    Duration longest_pause(int cpus) const { return std::max(period - runtime / cpus, Duration{}); }
};

bool lists_cpu_controller(const std::string& comma_separated) {
    return (',' + comma_separated + ',').find(",cpu,") != std::string::npos;
}

/// Decodes a path in mountinfo, where the kernel writes spaces and backslashes as \040 and \134.
std::filesystem::path decode_mount_path(std::string path) {
    for (const auto& [escaped, plain] : {std::pair{"\\040", " "}, std::pair{"\\134", "\\"}}) {
        for (std::size_t at = 0; (at = path.find(escaped, at)) != std::string::npos; ++at)
            path.replace(at, 4, plain);
    }
    return path;
}

/// Returns this process's cgroup in the unified hierarchy, or in the v1 hierarchy with the cpu
/// controller. Returns an empty path if there is none.
std::filesystem::path find_own_cgroup(const std::filesystem::path& root, bool is_v2) {
    std::ifstream file(root / "proc/self/cgroup");
    for (std::string id, controllers, path; std::getline(file, id, ':') &&
                                            std::getline(file, controllers, ':') &&
                                            std::getline(file, path);) {
        if (is_v2 ? id == "0" : lists_cpu_controller(controllers)) return path;
    }
    return {};
}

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
    std::ifstream mounts(root / "proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
        // ID PARENT DEVICE ROOT MOUNT_POINT OPTIONS [TAG...] - TYPE SOURCE SUPER_OPTIONS
        std::istringstream stream(line);
        const std::vector<std::string> fields(std::istream_iterator<std::string>(stream), {});
        if (fields.size() < 10) continue;
        const std::string& type = fields[fields.size() - 3];
        const bool is_v2 = type == "cgroup2";
        if (!is_v2 && (type != "cgroup" || !lists_cpu_controller(fields.back()))) continue;
        // A container's mount often shows only a subtree of the hierarchy.
        const std::filesystem::path below =
            find_own_cgroup(root, is_v2).lexically_relative(decode_mount_path(fields[3]));
        if (below.empty() || *below.begin() == "..") continue;
        std::filesystem::path cgroup = root / decode_mount_path(fields[4]).relative_path();
        const auto add_quota = [&] {
            if (const auto quota = read_cpu_quota(cgroup, is_v2)) quotas.push_back(*quota);
        };
        add_quota();
        if (below == ".") continue;
        for (const std::filesystem::path& name : below) {
            cgroup /= name;
            add_quota();
        }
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

Finding examine_cpu_quota(const GroupSpec& spec, int cpus, const std::filesystem::path& root) {
    const std::vector<CpuQuota> quotas = find_cpu_quotas(root);
    if (quotas.empty()) return {"cpu_quota", Verdict::ok, "no CPU quota is visible", "", ""};
    const CpuQuota& worst = *std::ranges::max_element(
        quotas, {}, [&](const CpuQuota& each) { return each.longest_pause(cpus); });
    const Duration pause = worst.longest_pause(cpus);
    // A pause can begin just before a heartbeat is due.
    const bool has_leader = spec.kind == Kind::coordinated;
    const Duration allowed =
        (has_leader ? spec.timing.election_min : spec.timing.peer_timeout) - spec.timing.heartbeat;
    const std::string what =
        "the CPU quota of " + worst.cgroup.string() + " (" + quota_time_text(worst.runtime) +
        " per " + quota_time_text(worst.period) + ") can pause the member for " +
        quota_time_text(pause) + "; its timing allows " + quota_time_text(allowed);
    if (pause <= allowed) return {"cpu_quota", Verdict::ok, what, "", ""};
    return {"cpu_quota", Verdict::warning, what,
            std::string("While other threads of this cgroup use up the quota, ") +
                (has_leader ? "leases expire and the group holds needless elections."
                            : "the other members can evict this member."),
            "Remove the quota, shorten its period, move busy programs to another cgroup, or "
            "choose a slower timing with --profile."};
}

}  // namespace quorate::apps
