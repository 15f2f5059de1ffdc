// Fits a member into the process's RLIMIT_MEMLOCK, RLIMIT_AS and RLIMIT_DATA
// (docs/decisions/037-locked-memory.md).
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "io/thread_stack.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace quorate::group {

/// The memory that a join needs in addition to the amount that its options imply.
struct MemoryDemand {
    std::size_t bytes_per_request = 0;  ///< what the Group preallocates for each request
    bool starts_libzmq = false;
};

/// Returns not_permitted, with the amount needed, if a memory limit of this process leaves too
/// little to start `member`. `user` names the group in the message. Changes nothing.
Result<> check_memory_limits(const MemberOptions& member, const MemoryDemand& demand,
                             const std::string& user);

/// Returns not_permitted if other threads' malloc arenas have used up a memory limit, leaving the
/// calling thread no arena or too little heap. check_memory_limits() cannot predict which threads
/// get an arena, so the worker thread calls this when it starts.
Result<> check_worker_heap(const std::string& user);

/// Stops malloc from reserving an arena for each new thread, if the member must save memory. This
/// affects the whole process, and must precede the start of the member's threads.
void limit_malloc_arenas(const MemberOptions& member);

/// Lowers each size limit of the log and the queues that is at its default and too large for the
/// process's memory limits. Returns a description of the changes, or an empty string if none.
std::string fit_default_bounds(MemberOptions& member, const MemoryDemand& demand);

/// Returns whether the action thread's whole stack should be locked, so that a callback with deep
/// calls causes no page fault. That is so if memory is locked, `action` has a real-time policy, and
/// no memory limit is tight.
bool locks_whole_stack(const ThreadOptions& action);

/// Lowers the process's default thread stack size while this object exists, so that libzmq's thread
/// starts with a small stack. Does nothing unless the member must save memory. Also does nothing if
/// the application has other threads, because a thread that they start meanwhile would get the
/// small stack too.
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
