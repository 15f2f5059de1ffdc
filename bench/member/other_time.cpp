#include "bench/member/other_time.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <fstream>

#include "bench/bench.h"

namespace quorate::bench {

namespace {
// CLONE_NEWTIME, which some versions of libc's <sched.h> lack.
constexpr int new_time = 0x80;
}  // namespace

void enter_other_time(std::chrono::seconds ahead) {
    if (unshare(new_time) != 0) {
        throw Failed("cannot create a time namespace: run as root, or grant CAP_SYS_ADMIN");
    }
    std::ofstream offsets("/proc/self/timens_offsets");
    offsets << "monotonic " << ahead.count() << " 0\nboottime " << ahead.count() << " 0\n"
            << std::flush;
    if (!offsets) throw Failed("cannot write the clock offsets to /proc/self/timens_offsets");
    // Only children of this process enter the new time namespace.
    const pid_t child = fork();
    if (child < 0) throw Failed("cannot fork a process in the time namespace");
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        return;
    }
    int status = 0;
    while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE);
}

}  // namespace quorate::bench
