#include "group/memory/memory_limits.h"

#include <dirent.h>
#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string_view>
#include <vector>

#include "group/memory/cgroup_memory.h"
#include "io/real_time_policy.h"
#include "io/thread.h"
#include "support/kernel_file.h"

namespace quorate::group {

namespace {

constexpr std::uint64_t one_mebibyte = 1 << 20;
/// With at least this much spare memory, a member keeps its default settings. The amount covers the
/// log and the queues at their default size limits, and a malloc arena for each thread.
constexpr std::uint64_t ample_memory = 1024 * one_mebibyte;
/// A process that maps at least this many bytes is assumed to run under a sanitizer, whose shadow
/// memory is huge. Sanitizers turn mlockall() into a no-op, so the RLIMIT_MEMLOCK check is skipped.
constexpr std::uint64_t shadow_memory = std::uint64_t{1} << 40;
/// The minimum heap that a member needs, and the extra heap for each preallocated request.
constexpr std::uint64_t least_heap = 11 * one_mebibyte / 4;
constexpr std::uint64_t heap_per_request = 3072;
/// The size of a mailbox slot and its hash bucket, rounded up.
constexpr std::uint64_t mailbox_slot_bytes = 192;
/// The address space of a malloc arena on a 64-bit system.
constexpr std::uint64_t arena_bytes = 64 * one_mebibyte;
/// Once more than this many arenas exist, glibc freezes its arena limit and ignores M_ARENA_MAX.
constexpr std::size_t max_arenas_before_limit = 9;
/// The number of helper threads, each of which may create its own malloc arena. They run libzmq,
/// send discovery beacons, reload authorized keys, watch the host's addresses, write to disk and
/// perform timed actions.
constexpr std::uint64_t helper_threads = 6;
/// fit_default_bounds() lowers no option below this value.
constexpr std::uint64_t least_fitted_bound = 512;

/// Returns a field of /proc/self/status in bytes, or 0 if it is unknown.
std::uint64_t process_bytes(const std::string& field) {
    const std::string status = support::read_kernel_file("/proc/self/status");
    const std::size_t at = status.find(field);
    if (at == std::string::npos) return 0;
    return 1024 * std::strtoull(status.c_str() + at + field.size(), nullptr, 10);
}

/// Returns true if the process has no thread besides the caller and the library's log thread.
bool is_only_application_thread() {
    DIR* const threads = opendir("/proc/self/task");
    if (threads == nullptr) return false;
    const std::string logger = std::string(io::log_thread_name) + '\n';
    int count = 0;
    while (const dirent* const thread = readdir(threads)) {
        const std::string id = thread->d_name;
        if (id[0] != '.' && support::read_kernel_file("/proc/self/task/" + id + "/comm") != logger)
            ++count;
    }
    closedir(threads);
    return count == 1;
}

/// Returns whether RLIMIT_MEMLOCK is enforced, by trying to lock more than `limit`. Checking for
/// CAP_IPC_LOCK would not suffice, because it has no effect inside a user namespace.
bool is_lock_limit_enforced(rlim_t limit) {
    if (limit > SIZE_MAX / 2) return false;
    const io::Mapping excess = io::reserve_pages(static_cast<std::size_t>(limit) + 1, MAP_LOCKED);
    return !excess && (errno == EAGAIN || errno == EPERM);
}

struct MemoryLimit {
    const char* quantity;
    const char* remedy;
    std::uint64_t allowed;
    std::uint64_t used;
    /// How many bytes of one full-size thread stack (io::Stack::full) count towards this limit.
    std::uint64_t full_stack;
    /// True if a malloc arena's reserved but unused address space counts towards this limit.
    bool counts_arenas = true;

    /// Returns the total bytes of `member`'s thread stacks that count towards this limit. The total
    /// includes the threads that the member starts later.
    std::uint64_t stacks_of(const MemberOptions& member) const {
        const std::uint64_t full = member.data_dir.empty() ? 2 : 3;  // worker, actions, disk
        // Four threads have small stacks: libzmq's, the beacon's and those of two Refreshers.
        const std::uint64_t small = 4;
        return full * full_stack + small * io::stack_bytes(io::Stack::small);
    }
};

/// Returns those of RLIMIT_MEMLOCK, RLIMIT_AS and RLIMIT_DATA that will restrict the process once
/// `member` has joined, each with its current usage. Unlimited resources are omitted.
std::vector<MemoryLimit> memory_limits_for(const MemberOptions& member) {
    std::vector<MemoryLimit> limits;
    rlimit limit{};
    const auto is_finite = [&](auto resource) {
        return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
    };
    const bool is_locked = io::locks_new_memory();
    if ((is_locked || member.real_time.lock_memory) && is_finite(RLIMIT_MEMLOCK)) {
        const std::uint64_t used = process_bytes(is_locked ? "VmLck:" : "VmSize:");
        if (used < shadow_memory && is_lock_limit_enforced(limit.rlim_cur)) {
            limits.push_back({"locked memory (RealTime::lock_memory)",
                              "RLIMIT_MEMLOCK (ulimit -l, LimitMEMLOCK=) or grant CAP_IPC_LOCK",
                              limit.rlim_cur, used, io::locked_stack_bytes()});
        }
    }
    if (is_finite(RLIMIT_AS)) {
        limits.push_back({"address space", "RLIMIT_AS (ulimit -v, LimitAS=)", limit.rlim_cur,
                          process_bytes("VmSize:"), io::stack_bytes(io::Stack::full)});
    }
    if (is_finite(RLIMIT_DATA)) {
        limits.push_back({"data memory", "RLIMIT_DATA (ulimit -d, LimitDATA=)", limit.rlim_cur,
                          process_bytes("VmData:"), io::stack_bytes(io::Stack::full), false});
    }
    return limits;
}

/// Returns the bytes left for the heap under the tightest resource limit, after subtracting the
/// current usage and `member`'s thread stacks. The result is capped at ample_memory.
std::uint64_t spare_memory_for(const MemberOptions& member) {
    std::uint64_t spare = ample_memory;
    for (const MemoryLimit& limit : memory_limits_for(member)) {
        const std::uint64_t taken = limit.used + limit.stacks_of(member);
        spare = std::min(spare, limit.allowed - std::min(taken, limit.allowed));
    }
    return spare;
}

std::uint64_t reserved_requests(const MemberOptions& member) {
    return std::min(member.mailbox_commands, MemberOptions{}.mailbox_commands);
}

bool has_real_time_thread(const RealTime& options) {
    return io::is_real_time() || options.group.priority > 0 || options.action.priority > 0;
}

bool environment_limits_arenas() {
    const char* const tunables = std::getenv("GLIBC_TUNABLES");
    return std::getenv("MALLOC_ARENA_MAX") != nullptr ||
           (tunables != nullptr && std::strstr(tunables, "glibc.malloc.arena_max") != nullptr);
}

/// Returns true if glibc already has so many arenas that it ignores M_ARENA_MAX. Each new thread
/// may then reserve an arena, even after limit_malloc_arenas().
bool new_threads_create_arenas() {
    if (sizeof(void*) < 8 || environment_limits_arenas()) return false;
    char* text = nullptr;
    std::size_t size = 0;
    FILE* const stream = open_memstream(&text, &size);
    if (stream == nullptr) return false;
    malloc_info(0, stream);
    std::fclose(stream);
    const std::string arena = "<heap nr=\"" + std::to_string(max_arenas_before_limit) + '"';
    const bool exists = std::string_view(text, size).find(arena) != std::string_view::npos;
    std::free(text);
    return exists;
}

/// Returns true if the calling thread could neither create nor share a malloc arena. glibc then
/// maps a separate page for each allocation, so even a 1-byte allocation has a large usable size.
bool lacks_arena() {
    void* const probe = std::malloc(1);
    const bool is_mapped =
        probe == nullptr || malloc_usable_size(probe) > io::memory_page_bytes() / 2;
    std::free(probe);
    return is_mapped;
}

std::string describe_cgroup(const CgroupMemory& cgroup) {
    return "the memory limit of " + cgroup.directory + " (" +
           std::to_string(cgroup.limit / one_mebibyte) + " MiB)";
}

}  // namespace

Result<> check_worker_heap(const std::string& user) {
    for (const MemoryLimit& limit : memory_limits_for({})) {
        if (!limit.counts_arenas) continue;
        const bool has_no_heap =
            limit.used + least_heap > limit.allowed && new_threads_create_arenas();
        if (!has_no_heap && !lacks_arena()) continue;
        return Error{ErrorCode::not_permitted,
                     "cannot join " + user + ": the limit of " +
                         std::to_string(limit.allowed / one_mebibyte) + " MiB of " +
                         limit.quantity +
                         " is too low for a malloc arena of 64 MiB for each of the process's "
                         "threads; run with MALLOC_ARENA_MAX=1, join before starting other "
                         "threads, or raise " +
                         limit.remedy};
    }
    return Done{};
}

Result<> check_memory_limits(const MemberOptions& member, const MemoryDemand& demand,
                             const std::string& user) {
    for (const MemoryLimit& limit : memory_limits_for(member)) {
        std::uint64_t added =
            limit.stacks_of(member) + least_heap + mailbox_slot_bytes * member.mailbox_commands +
            (demand.bytes_per_request + heap_per_request) * reserved_requests(member);
        if (demand.starts_libzmq && !is_only_application_thread()) {
            added += io::stack_bytes(io::Stack::full);
        }
        if (limit.used + added <= limit.allowed) continue;
        // Add a margin to the recommended limit, because memory usage varies between executions.
        const std::uint64_t needed = (limit.used + added + one_mebibyte / 4) / one_mebibyte + 1;
        return Error{ErrorCode::not_permitted,
                     "cannot join " + user + ": the process needs " + std::to_string(needed) +
                         " MiB of " + limit.quantity + ", but its limit is " +
                         std::to_string(limit.allowed / one_mebibyte) +
                         " MiB and it already uses " + std::to_string(limit.used / one_mebibyte) +
                         " MiB; raise " + limit.remedy};
    }
    return Done{};
}

void limit_malloc_arenas(const MemberOptions& member) {
    // A 32-bit system needs no limit, because an arena reserves only 1 MiB there, not 64 MiB.
    if (sizeof(void*) < 8 || environment_limits_arenas()) return;
    // With lock_memory, each arena's whole address space counts as locked, so prefer a single
    // arena. But a real-time thread should have its own unless memory is short: an arena's mutex
    // has no priority inheritance, so sharing it risks priority inversion.
    const bool is_free_to_share =
        member.real_time.lock_memory && !has_real_time_thread(member.real_time);
    if (is_free_to_share || spare_memory_for(member) < ample_memory) mallopt(M_ARENA_MAX, 1);
}

bool locks_whole_stack(const ThreadOptions& action) {
    if (!io::locks_new_memory() || !has_real_time_thread({.action = action})) return false;
    const auto cgroup = find_cgroup_memory();
    return spare_memory_for({}) == ample_memory && (!cgroup || cgroup->spare >= ample_memory);
}

std::string fit_default_bounds(MemberOptions& member, const MemoryDemand& demand) {
    const MemberOptions defaults;
    std::uint64_t spare = spare_memory_for(member);
    if (spare < ample_memory &&
        std::ranges::any_of(memory_limits_for(member), &MemoryLimit::counts_arenas) &&
        new_threads_create_arenas()) {
        // Each helper thread may reserve a malloc arena, so subtract those arenas from `spare`. Do
        // not reduce it below the size of one arena, because the worker thread can still allocate
        // that much from its own arena.
        spare = std::max(std::min(spare, arena_bytes),
                         spare - std::min(spare, helper_threads * arena_bytes));
    }
    // A cgroup counts only resident pages, so stacks and arenas take almost nothing from it.
    const auto cgroup = find_cgroup_memory();
    const bool follows_cgroup = cgroup && cgroup->spare < spare;
    if (follows_cgroup) spare = cgroup->spare;
    if (spare == ample_memory) return {};
    if (member.mailbox_commands != defaults.mailbox_commands) {
        spare -= std::min(spare, demand.bytes_per_request * reserved_requests(member));
    }
    spare = std::max(spare, least_heap);
    // Each option is capped at `spare / divisor`. The divisors are large enough to leave room for
    // links to several peers, and for the memory overhead of each entry, frame and event.
    static constexpr struct {
        const char* name;
        std::size_t MemberOptions::*option;
        std::uint64_t divisor;
    } bounds[] = {{"mailbox_commands", &MemberOptions::mailbox_commands, 48 << 10},
                  {"mailbox_events", &MemberOptions::mailbox_events, 8192},
                  {"mailbox_bytes", &MemberOptions::mailbox_bytes, 8},
                  {"link_bytes", &MemberOptions::link_bytes, 32},
                  {"uncommitted_bytes", &MemberOptions::uncommitted_bytes, 16},
                  {"kept_entries", &MemberOptions::kept_entries, 4096},
                  {"kept_bytes", &MemberOptions::kept_bytes, 16}};
    std::string changes;
    for (const auto& [name, option, divisor] : bounds) {
        const auto fitting =
            static_cast<std::size_t>(std::max(spare / divisor, least_fitted_bound));
        if (member.*option != defaults.*option || member.*option <= fitting) continue;
        member.*option = fitting;
        changes.append(changes.empty() ? "" : ", ").append(name);
        changes.append(" to ").append(std::to_string(fitting));
    }
    if (changes.empty()) return {};
    return (follows_cgroup ? describe_cgroup(*cgroup) : "the process's memory limit") + " leaves " +
           std::to_string(spare / one_mebibyte) + " MiB: lowered " + changes;
}

std::optional<std::string> find_cgroup_shortage(const MemberOptions& member,
                                                const MemoryDemand& demand) {
    const auto cgroup = find_cgroup_memory();
    const std::uint64_t needed =
        least_heap + (demand.bytes_per_request + heap_per_request) * reserved_requests(member) +
        member.mailbox_bytes + member.link_bytes + member.uncommitted_bytes + member.kept_bytes;
    // The cgroup's current usage is ignored, because it may be that of the examined member itself.
    if (!cgroup || needed <= cgroup->limit) return std::nullopt;
    return describe_cgroup(*cgroup) + " is too low: the member's log and queues can take " +
           std::to_string(needed / one_mebibyte + 1) + " MiB";
}

SmallDefaultStack::SmallDefaultStack(const MemberOptions& member) {
    const bool must_save = member.real_time.lock_memory || spare_memory_for(member) < ample_memory;
    if (!must_save || !is_only_application_thread()) return;
    previous_.emplace();
    io::ThreadAttributes small;
    pthread_attr_setstacksize(&small.native, io::stack_bytes(io::Stack::small));
    pthread_setattr_default_np(&small.native);
}

SmallDefaultStack::~SmallDefaultStack() {
    if (previous_) pthread_setattr_default_np(&previous_->native);
}

}  // namespace quorate::group
