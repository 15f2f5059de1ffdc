#include "group/component/doctor.h"

#include <sys/resource.h>
#include <unistd.h>

#include <cstdint>
#include <fstream>

#include "group/component/deployment.h"
#include "group/component/outstanding_requests.h"
#include "group/memory/memory_limits.h"
#include "group/thread/group_thread.h"
#include "group/thread/inproc_socket.h"
#include "group/thread/scheduling.h"
#include "group/thread/system_clock.h"
#include "net/diagnostics/examination.h"

namespace quorate::group {

namespace {

constexpr rlim_t few_descriptors = 4096;

std::string text_of(rlim_t limit) {
    return limit == RLIM_INFINITY ? "unlimited" : std::to_string(limit);
}

rlimit limit_of(int resource) {
    rlimit limit{};
    getrlimit(static_cast<__rlimit_resource>(resource), &limit);
    return limit;
}

/// The first one in a file; none where there is no such file.
std::string word_in(const std::filesystem::path& file) {
    std::string word;
    std::ifstream(file) >> word;
    return word;
}

/// By which it was set when it started; empty: none is known.
std::string kernels_own_clock(const std::filesystem::path& clocks) {
    std::error_code none;
    for (const auto& clock : std::filesystem::directory_iterator(clocks, none)) {
        if (word_in(clock.path() / "hctosys") == "1") return clock.path().filename();
    }
    return {};
}

}  // namespace

Finding examine_clock(const MemberOptions& member, const KernelClock& kernel) {
    if (member.clock == ActionClock::group) {
        return {"clock", Verdict::ok,
                "timed actions use the group's own clock, so no time service is needed"};
    }
    if (member.clock == ActionClock::monotonic) {
        return {"clock", Verdict::ok,
                "timed actions use CLOCK_MONOTONIC, which all members on one host share"};
    }
    if (const auto bound = KeptBound().of(kernel)) {
        return {"clock", Verdict::ok,
                "the clock is synchronised; the kernel reports a maximum error of " +
                    std::to_string(bound->count() / 1000) + " us"};
    }
    if (member.clock_error) {
        return {"clock", Verdict::ok,
                "timed actions use the configured bound on the clock's error"};
    }
    if (kernel.is_synchronised()) {
        return {"clock", Verdict::ok,
                "the clock is synchronised; the kernel reports no error bound, so timed actions "
                "use the measured agreement between the members"};
    }
    return {
        "clock", Verdict::warning, "the kernel reports that the clock is unsynchronised",
        "Timed actions at a time of day fail with clock_unsynchronised. Everything else works, "
        "including request_action_in().",
        "Run systemd-timesyncd, chrony with \"rtcsync\" in chrony.conf, or ptp4l with phc2sys. "
        "Alternatively, time actions with the group's own clock (ActionClock::group), which "
        "needs no time service, or with ActionClock::monotonic if all members run on one host."};
}

Finding examine_suspension(const std::filesystem::path& sys, base::Nanos slept) {
    // No suspension is as short; less is only that the clocks were not read at one moment.
    constexpr base::Nanos shortest = std::chrono::milliseconds(1);
    if (word_in(sys / "power/state").empty()) {
        return {"suspension", Verdict::ok, "this machine cannot be suspended"};
    }
    if (slept >= shortest) {
        return {"suspension", Verdict::ok,
                "the kernel counts suspended time, as an earlier suspend showed"};
    }
    const std::string suspended = word_in(sys / "power/suspend_stats/success");
    const bool was_suspended = !suspended.empty() && suspended != "0";
    // A kernel that took the time from a clock at its start measures suspensions by it.
    const std::string measures = was_suspended ? "" : kernels_own_clock(sys / "class/rtc");
    if (!measures.empty()) {
        return {"suspension", Verdict::ok,
                "the kernel measures suspended time with the hardware clock " + measures};
    }
    return {"suspension", Verdict::warning,
            was_suspended
                ? "this machine has been suspended, and the kernel did not count the suspended time"
                : "this machine can be suspended, and the kernel may not count the suspended time",
            "After a resume, a leader or lock holder may briefly keep acting although it has been "
            "replaced.",
            "Disable suspend (systemctl mask sleep.target suspend.target), or add a battery-backed "
            "clock (RTC). If the machine may already have such a clock, suspend it for a few "
            "seconds and repeat this check."};
}

Finding examine_descriptors() {
    const rlimit limit = limit_of(RLIMIT_NOFILE);
    const std::string what = "the file descriptor limit is " + text_of(limit.rlim_cur) +
                             " (hard limit " + text_of(limit.rlim_max) + ")";
    if (limit.rlim_max >= few_descriptors) return {"descriptors", Verdict::ok, what};
    return {"descriptors", Verdict::warning, what,
            "A member needs two file descriptors for each peer.",
            "Raise the hard limit (ulimit -Hn, LimitNOFILE=) for groups of hundreds of members."};
}

Finding examine_scheduling(const RealTime& wanted) {
    const char* why = "A member with these options cannot start: join fails with not_permitted.";
    if (const auto any = try_thread({}, "group"); !any) {
        return {"real_time", Verdict::failed, any.error().message, why,
                "Raise RLIMIT_NPROC or the cgroup's pids.max, or stop other processes that use "
                "many threads."};
    }
    if (const auto context = InprocContext::open("a group"); !context) {
        return {"real_time", Verdict::failed, context.error().message,
                "No member can start, whatever its options: join fails with not_permitted.",
                "Raise the limit or grant the permission named in this finding."};
    }
    const struct {
        const ThreadOptions& options;
        const char* thread;
    } threads[] = {{wanted.group, "group"}, {wanted.action, "action"}};
    for (const auto& [options, thread] : threads) {
        const auto tried = try_scheduling(options, thread);
        if (tried) continue;
        return {"real_time", Verdict::failed, tried.error().message, why,
                "Apply the remedy named in this finding, or remove the scheduling option."};
    }
    const ThreadOptions nothing;
    if (wanted.group != nothing || wanted.action != nothing) {
        return {"real_time", Verdict::ok, "the requested thread scheduling is permitted"};
    }
    const bool could = try_scheduling({.policy = Scheduling::fifo, .priority = 1}, "group").ok();
    return {"real_time", Verdict::ok,
            std::string("real-time scheduling is not requested; it would ") +
                (could ? "" : "not ") + "be permitted"};
}

Finding examine_memory(const MemberOptions& member) {
    const MemoryDemand demand{.bytes_per_request = OutstandingRequests::bytes_per_request(),
                              .starts_libzmq = true};
    if (const auto fits = check_memory_limits(member, demand, "a group"); !fits) {
        return {"memory", Verdict::failed, fits.error().message,
                "No member can start with these options: join fails with not_permitted.",
                "Apply a remedy named in this finding."};
    }
    MemberOptions fitted = member;
    const std::string lowered = fit_default_bounds(fitted, demand);
    if (const auto shortage = find_cgroup_shortage(fitted, demand)) {
        return {"memory", Verdict::warning, *shortage,
                "Under load, the kernel can kill or throttle the member.",
                "Raise the limit (MemoryMax=, MemoryHigh=, the container's), or lower the "
                "limits of the log and the queues."};
    }
    return {"memory", Verdict::ok,
            "this process's memory limits are high enough for a member" +
                (lowered.empty() ? "" : "; " + lowered)};
}

}  // namespace quorate::group

namespace quorate {

namespace {

Finding refused_join(const char* check, const Error& error) {
    return {check, Verdict::failed, error.message, "A member with these options does not start.",
            "Apply a remedy named in this finding."};
}

}  // namespace

std::vector<Finding> examine(const ExaminationOptions& options) {
    // Check memory first, because the other checks' threads leave stacks and malloc arenas behind.
    const Finding memory = group::examine_memory(options.member);
    std::vector<Finding> findings = net::examine_network(options);
    findings.push_back(group::examine_clock(options.member, group::ask_kernel()));
    const base::Moment now = group::SystemClock().now();
    findings.push_back(group::examine_suspension("/sys", now.elapsed - now.raw));
    findings.push_back(group::examine_descriptors());
    findings.push_back(group::examine_scheduling(options.member.real_time));
    findings.push_back(memory);
    return findings;
}

std::vector<Finding> examine_join(const GroupSpec& spec, const MemberOptions& member) {
    const group::SystemPlatform platform;
    std::vector<Finding> findings;
    const auto trusted = group::check_trust(member, platform);
    // The check `listen` of examine() reports an address that cannot be resolved.
    if (!trusted && trusted.error().code == ErrorCode::bad_argument)
        findings.push_back(refused_join("trust", trusted.error()));
    const auto settled = group::settle_size(spec, member, platform);
    if (!settled && settled.error().code == ErrorCode::bad_argument)
        findings.push_back(refused_join("size", settled.error()));
    if (settled && spec.kind == Kind::coordinated && settled->size > spec.max_voters) {
        findings.push_back(
            {"voters", Verdict::warning,
             "GroupSpec::max_voters lets only " + std::to_string(spec.max_voters) + " of " +
                 std::to_string(settled->size) + " members vote",
             "A partition can produce two leaders and lose acknowledged writes, and the group "
             "stops if " +
                 std::to_string(spec.max_voters / 2 + 1) + " of its voters fail together.",
             "Remove GroupSpec::max_voters, or run the members that need no vote as observers."});
    }
    return findings;
}

}  // namespace quorate
