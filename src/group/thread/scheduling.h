// Carries out what RealTime asks for, on the thread it concerns. Blocks for microseconds; mlockall
// for as long as it takes to bring every page in.
#pragma once

#include <string>

#include "io/machine_refusals.h"
#include "quorate/real_time.h"
#include "quorate/result.h"

namespace quorate::group {

/// Whether to check first that no seccomp filter kills the process (scheduling_probe.h).
enum class SeccompProbe { run, skip };

/// Gives the calling thread its policy, priority and processors. `thread` names it in the sentence.
/// Errors: not_permitted, with what to grant.
Result<> schedule_this_thread(const ThreadOptions& options, const std::string& thread,
                              SeccompProbe probe = SeccompProbe::run);

/// The same on a thread made for this trial alone. Errors: not_permitted; also where there is no
/// thread to be had.
Result<> try_thread(const ThreadOptions& options, const std::string& thread);
/// Likewise, but nothing is tried where nothing is asked for: for threads that are started later.
Result<> try_scheduling(const ThreadOptions& options, const std::string& thread);

/// Keeps every page of this process in memory, now and later. Errors: not_permitted.
Result<> lock_memory();

/// Names the calling thread, cut to what the kernel keeps.
void name_this_thread(const std::string& name);

}  // namespace quorate::group
