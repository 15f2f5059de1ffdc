// Forwards a signal to the program only if the program handles, ignores, awaits or blocks it.
// Otherwise the signal's default action could terminate the program.
//
// The forwarder samples the threads' signal masks in /proc. A single sample can mislead:
// - An awaited signal can appear unblocked, because sigwait(3) unblocks it during the call.
// - An unhandled signal can appear blocked, because shells and the C library briefly block all
//   signals while they start a process.
//
// The forwarder therefore samples repeatedly, and sends the signal as soon as that is clearly safe.
// After half a second it discards the signal, with one exception: a program that has blocked all
// signals in every sample is assumed to block them permanently, so the signal is sent.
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
    /// Sends `process` each pending signal that is safe to send (see the top of this file). Later
    /// calls retry an unsafe signal for half a second, and then discard it. Returns the signals
    /// that this call discarded.
    ///
    /// `process` must be an unreaped child, so that its pid cannot have been reused. `limit` is the
    /// deadline for reading the threads' masks. A signal whose check is cut short counts as unsafe.
    std::vector<int> forward(pid_t process, Duration limit);

private:
    struct Held {
        Duration until;
        /// True if the program has blocked all signals in every sample so far. If that lasts to the
        /// deadline `until`, the blocking is assumed to be permanent, so the signal is safe to
        /// send.
        bool always_masked = true;
    };
    std::map<int, Held> held_;
    Duration due_at_{};
};

}  // namespace quorate::apps
