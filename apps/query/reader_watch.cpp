#include "apps/query/reader_watch.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <iostream>

namespace quorate::apps {

bool wait_for_next_poll(Duration interval) {
    const auto time = std::chrono::duration_cast<std::chrono::milliseconds>(interval);
    pollfd output{STDOUT_FILENO, 0, 0};  // POLLERR and POLLHUP need not be requested
    if (poll(&output, 1, static_cast<int>(time.count())) <= 0) return static_cast<bool>(std::cout);
    raise(SIGPIPE);
    std::cout.setstate(std::ios::badbit);
    return false;
}

}  // namespace quorate::apps
