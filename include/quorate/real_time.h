// How the threads behind a group are scheduled, for components whose reactions must not wait for
// other programs.
//
//   quorate::RealTime real_time{.group = {.policy = quorate::Scheduling::fifo, .priority = 40, .cpus = {2}},
//                               .lock_memory = true};
//   quorate::GroupSpec spec{.size = 5, .timing = quorate::Timing::rt()};
//   quorate::Coordinator coordinator{{.component = "relay-7", .real_time = real_time}};
//   auto joined = coordinator.join_group("feeder", "A", spec);
//   if (!joined) return report(joined.error());   // not_permitted: the sentence says what to grant
//
// If the machine refuses any of these options, join_group() fails with not_permitted, and the group
// is not joined. The component's own thread stays as it is.
//
// Threads have names that top -H and /proc/PID/task/*/comm show. `q:TYPE.INSTANCE` (cut to 15
// characters) is a group's worker, which also sends and receives. `q:actions` is the thread of timed
// actions. `q:beacon` listens on the beacon, which gives only hints, and `q:keys` reads the directory
// of keys; these two are scheduled like the thread that joins.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "quorate/detail/standard.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// A thread's scheduling policy, sched(7).
enum class Scheduling : std::uint8_t {
    inherited,  ///< like the thread that joins; for actions: like the group's worker
    other,      ///< SCHED_OTHER: shares the machine with everybody
    fifo,       ///< SCHED_FIFO: runs until it sleeps, before every thread of smaller priority
    rr,         ///< SCHED_RR: as fifo, but threads of the same priority take turns
};

struct ThreadOptions {
    Scheduling policy = Scheduling::inherited;
    int priority = 0;            ///< fifo and rr: 1 (least) to 99; otherwise 0
    std::vector<int> cpus = {};  ///< processors to run on, by number from 0; empty: as inherited
    bool operator==(const ThreadOptions&) const = default;
};

struct RealTime {
    ThreadOptions group = {};   ///< the group's worker: connections, timers, elections, votes
    ThreadOptions action = {};  ///< the thread that wakes up for timed actions
    /// mlockall(2): locks the whole process until it ends, except the deep parts of the library's
    /// stacks. It may also limit malloc to one arena (docs/how-to/small_devices.md).
    bool lock_memory = false;
    bool operator==(const RealTime&) const = default;
};

/// What is wrong with the options in themselves, as one sentence naming the option; nothing if they
/// are usable. join_group() and `quorate doctor` find out whether this machine permits them.
std::optional<Error> find_problem(const RealTime& options);

/// `inherited`, `other`, `fifo`, `rr`.
std::string_view to_string(Scheduling policy);

}  // namespace quorate
