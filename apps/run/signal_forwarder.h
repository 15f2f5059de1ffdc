// Forwards a signal to the program only if the program handles, ignores, awaits or blocks it.
// Otherwise the signal's default action could terminate the program.
//
// The forwarder samples the threads' signal masks in /proc, and one sample can mislead in two ways.
// sigwait(3) unblocks the awaited signals until it returns. Shells and the C library block all
// signals while they start a process. A signal is therefore held for up to half a second, until a
// sample shows that it is safe. After that time, it is sent only if every sample showed it blocked.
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
    /// Sends each pending signal that would not terminate `process`, an unreaped child. Stops
    /// reading /proc at the time `limit`. Returns the signals that it has discarded as unsafe.
    std::vector<int> forward(pid_t process, Duration limit);

private:
    struct Held {
        Duration until;
        bool always_masked = true;  ///< the program blocked all signals in every sample
    };
    std::map<int, Held> held_;
    Duration due_at_{};
};

}  // namespace quorate::apps
