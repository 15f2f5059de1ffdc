// Fits a member into the process's RLIMIT_MEMLOCK, RLIMIT_AS, RLIMIT_DATA and cgroups
// (docs/decisions/real_time.md).
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "io/thread_stack.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::group {

/// The inputs, other than MemberOptions, that determine how much memory a join needs.
struct MemoryDemand {
    /// The bytes that the Group preallocates for each request that can be outstanding.
    std::size_t bytes_per_request = 0;
    bool starts_libzmq = false;
};

/// Checks that the process's memory limits leave enough memory to start `member`. If they do not,
/// returns a not_permitted error that states the amount needed. `user` is the group's name, for the
/// error message.
Result<> check_memory_limits(const MemberOptions& member, const MemoryDemand& demand,
                             const std::string& user);

/// Returns not_permitted if other threads' malloc arenas have used up a memory limit, leaving the
/// calling thread no arena or too little heap. check_memory_limits() cannot predict which threads
/// get an arena, so the worker thread calls this when it starts.
Result<> check_worker_heap(const std::string& user);

/// Makes new threads share the existing malloc arenas, because each new arena reserves 64 MiB. It
/// does so in two cases:
/// - A memory limit is *tight*, that is, leaves less than 1 GiB for the heap.
/// - `member` locks its memory and has no real-time thread.
///
/// This affects the whole process. Call it before starting the member's threads.
void limit_malloc_arenas(const MemberOptions& member);

/// Lowers the log and queue size limits in `member` so that they fit into the process's memory
/// limits, including those of its cgroups. Changes only options that have their default value.
/// Returns a description of the changes, or an empty string if there are none.
std::string fit_default_bounds(MemberOptions& member, const MemoryDemand& demand);

/// Returns a description if the log and the queues of `member`, whose bounds have been fitted, can
/// exceed a cgroup's memory limit, or nullopt. This is no reason to refuse a join, because a cgroup
/// counts only the memory in use, and the member may never reach its bounds.
std::optional<std::string> find_cgroup_shortage(const MemberOptions& member,
                                                const MemoryDemand& demand);

/// Returns whether to lock the whole stack of the actuator's thread, so that deep calls cause no
/// page fault. Returns true only if the process locks its memory, the thread has real-time
/// priority, and the memory limits leave at least 1 GiB for the heap.
bool locks_whole_stack(const ThreadOptions& action);

/// Lowers the process's default thread stack size while this object exists, so that libzmq's thread
/// starts with a small stack. It acts only if `member` locks its memory or a memory limit is tight.
/// It never acts if the application has other threads, because any thread that they start meanwhile
/// would also get the small stack.
class SmallDefaultStack {
public:
    explicit SmallDefaultStack(const MemberOptions& member);
    ~SmallDefaultStack();
    SmallDefaultStack(const SmallDefaultStack&) = delete;
    SmallDefaultStack& operator=(const SmallDefaultStack&) = delete;

private:
    std::optional<io::ThreadAttributes> previous_;
};

}  // namespace quorate::group
