// Forwards a signal to the program only if the program handles, ignores, awaits or blocks it.
// Otherwise the signal's default action could terminate the program.
//
// The forwarder samples the threads' signal masks in /proc. A single sample can mislead:
// - An awaited signal can appear unblocked, because sigwait(3) unblocks it during the call.
// - An unhandled signal can appear blocked, because shells and the C library briefly block all
//   signals while they start a process.
//
// The forwarder therefore keeps sampling for up to half a second, and sends the signal as soon as a
// sample shows that it is safe. A sample in which all signals are blocked is inconclusive. If every
// sample is of that kind, the forwarder assumes that the blocking is permanent, and sends the
// signal when the time is up. Any other signal that is still pending then is discarded.
#pragma once

#include <sys/types.h>

#include <map>
#include <vector>

#include "apps/run/guard_channel.h"

namespace quorate::apps {

/// All times are boot_time() values.
class SignalForwarder {
public:
    /// Queues a signal for forward(). As in the kernel, duplicates of a pending signal are merged.
    void add(int number);
    /// Returns the time at which to call forward(), or Duration::max() if no signal is pending.
    Duration due_at() const { return held_.empty() ? Duration::max() : due_at_; }
    /// Samples the signal masks of `process`, and sends each pending signal that would not
    /// terminate it. The other signals stay pending for up to half a second. Returns the signals
    /// that were discarded because that time ran out.
    ///
    /// `process` must be an unreaped child, so that its pid cannot have been reused. `limit` is the
    /// deadline for reading the threads' masks. If that deadline passes while a signal is being
    /// checked, this call assumes that the signal would terminate the process, and does not send
    /// the signal.
    std::vector<int> forward(pid_t process, Duration limit);

private:
    struct Held {
        Duration until;
        /// True if every sample so far has shown the program blocking all signals. If this is still
        /// true at `until`, forward() sends the signal instead of discarding it.
        bool always_masked = true;
    };
    std::map<int, Held> held_;
    Duration due_at_{};
};

}  // namespace quorate::apps
