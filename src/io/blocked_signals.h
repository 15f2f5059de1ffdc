// Keeps the library's threads from receiving signals that the host program blocks or waits for
// (signalfd, sigwait). A new thread inherits its creator's signal mask, so the creator blocks
// signals while it starts the thread. Fault signals such as SIGSEGV stay unblocked, so that the
// host's handlers still run for them.
#pragma once

#include <csignal>

namespace quorate::io {

/// While this object exists, the calling thread blocks all signals except fault signals. Threads
/// that it starts in the meantime keep those signals blocked.
class BlockedSignals {
public:
    BlockedSignals() {
        sigset_t all;
        sigfillset(&all);
        for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}) {
            sigdelset(&all, fault);
        }
        pthread_sigmask(SIG_SETMASK, &all, &before_);
    }
    ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
    BlockedSignals(const BlockedSignals&) = delete;
    BlockedSignals& operator=(const BlockedSignals&) = delete;

private:
    sigset_t before_{};
};

}  // namespace quorate::io
