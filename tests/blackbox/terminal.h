// A shell on a pseudo-terminal, for tests of interactive use.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <string>

#include "process.h"

namespace quorate::blackbox {

class Terminal {
public:
    /// Runs `script` with job control, so that & starts a background job.
    explicit Terminal(const std::string& script) {
        // Disable LeakSanitizer. It stops the process with SIGSTOP, and the SIGCONT of a hangup
        // would cancel that stop and leave it spinning forever.
        const std::string all = "export ASAN_OPTIONS=detect_leaks=0; set -m; stty -echo; " + script;
        shell_ = forkpty(&fd_, nullptr, nullptr, nullptr);
        if (shell_ == 0) {
            execl("/bin/sh", "sh", "-c", all.c_str(), nullptr);
            _exit(127);
        }
        EXPECT_GT(shell_, 0);
        fcntl(fd_, F_SETFD, FD_CLOEXEC);
    }
    Terminal(const Terminal&) = delete;
    Terminal& operator=(const Terminal&) = delete;
    ~Terminal() {
        hang_up();
        ::kill(shell_, SIGKILL);
        waitpid(shell_, nullptr, 0);
    }

    void type(const std::string& keys) {
        EXPECT_EQ(::write(fd_, keys.data(), keys.size()), static_cast<ssize_t>(keys.size()));
    }
    /// Waits for `text`, and discards the output up to its end. Returns false on timeout or hangup.
    bool shows(const std::string& text, Duration limit = patience) {
        const auto deadline = std::chrono::steady_clock::now() + limit;
        while (shown_.find(text) == std::string::npos) {
            const auto left =
                std::chrono::ceil<Duration>(deadline - std::chrono::steady_clock::now());
            pollfd fd{fd_, POLLIN, 0};
            if (left.count() <= 0 || poll(&fd, 1, static_cast<int>(left.count())) <= 0)
                return false;
            char bytes[4096];
            const ssize_t size = read(fd_, bytes, sizeof bytes);
            if (size <= 0) return false;
            shown_.append(bytes, static_cast<std::size_t>(size));
        }
        shown_.erase(0, shown_.find(text) + text.size());
        return true;
    }
    /// Hangs up, as when the terminal's window is closed.
    void hang_up() {
        if (fd_ >= 0) close(fd_);
        fd_ = -1;
    }

private:
    pid_t shell_ = -1;
    int fd_ = -1;
    std::string shown_;
};

}  // namespace quorate::blackbox
