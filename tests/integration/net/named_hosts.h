// Runs a test in a process whose /etc/hosts is a file that the test controls.
#pragma once

#include <sched.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fstream>
#include <functional>
#include <initializer_list>
#include <string>

namespace quorate::net::test {

/// The result of run_with_hosts() if the process lacks CAP_SYS_ADMIN.
inline constexpr int may_not = 77;

class HostsFile {
public:
    HostsFile() {
        const int file = mkstemp(path_.data());
        if (file >= 0) close(file);
    }
    HostsFile(const HostsFile&) = delete;
    HostsFile& operator=(const HostsFile&) = delete;
    ~HostsFile() { unlink(path_.c_str()); }

    /// Makes relay.test resolve to `addresses`.
    void write(std::initializer_list<const char*> addresses) const {
        std::ofstream file(path_);
        file << "127.0.0.1 localhost\n";
        for (const char* address : addresses) file << address << " relay.test\n";
    }
    const std::string& path() const { return path_; }

private:
    std::string path_ = "/tmp/quorate-hosts-XXXXXX";
};

/// Runs `story` in a child process with its own mount namespace. Returns its result, or -1 if the
/// child did not exit normally.
inline int run_with_hosts(const std::function<int(const HostsFile&)>& story) {
    const HostsFile hosts;
    hosts.write({});
    const pid_t child = fork();
    if (child == 0) {
        const bool mounted =
            unshare(CLONE_NEWNS) == 0 &&
            mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
            mount(hosts.path().c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) == 0;
        int outcome = may_not;
        try {
            if (mounted) outcome = story(hosts);
        } catch (const std::exception& exception) {  // must not unwind into GoogleTest
            std::fprintf(stderr, "%s\n", exception.what());
            outcome = 99;
        }
        _exit(outcome);
    }
    int status = 0;
    if (child < 0 || waitpid(child, &status, 0) != child || !WIFEXITED(status)) return -1;
    return WEXITSTATUS(status);
}

}  // namespace quorate::net::test
