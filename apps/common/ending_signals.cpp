#include "apps/common/ending_signals.h"

#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace quorate::apps {

namespace {

bool is_ignored(int number) {
    struct sigaction now {};
    return sigaction(number, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

}  // namespace

int take_over_signals(std::initializer_list<int> ending) {
    for (const int number : {SIGPIPE, SIGXFSZ, SIGTTIN, SIGTTOU}) signal(number, SIG_IGN);
    sigset_t set;
    sigemptyset(&set);
    for (const int number : ending) {
        if (number != SIGHUP || !is_ignored(number)) sigaddset(&set, number);
    }
    if (getpid() == 1) {
        // The kernel drops every signal that PID 1 does not handle, and containers stop with these.
        for (const int number : {SIGQUIT, SIGPWR, SIGRTMIN + 3}) sigaddset(&set, number);
        struct sigaction reap_orphans {};
        reap_orphans.sa_flags = SA_NOCLDWAIT;
        sigaction(SIGCHLD, &reap_orphans, nullptr);
    }
    sigprocmask(SIG_BLOCK, &set, nullptr);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

int read_signal(int descriptor) {
    signalfd_siginfo info{};
    return read(descriptor, &info, sizeof info) == sizeof info ? static_cast<int>(info.ssi_signo)
                                                               : 0;
}

}  // namespace quorate::apps
