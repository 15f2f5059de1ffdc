#include "bench/fenced_pair.h"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "bench/stopwatch.h"

namespace quorate::bench {

namespace {

/// Runs a shell command, and waits for its end.
void run_shell(const std::string& command) {
    Process({"-c", command + "\necho finished"}, "/bin/sh")
        .expect("finished", std::chrono::seconds(30));
}

}  // namespace

FencedPair::FencedPair(std::string executable) : executable_(std::move(executable)) {
    std::ofstream(fence_) << "case $QUORATE_PEER in\n"
                          << "host-0) space=" << plant_.network().space(0) << ";;\n"
                          << "host-1) space=" << plant_.network().space(1) << ";;\n"
                          << "*) exit 1;;\n"
                          << "esac\n"
                          << "while pids=$(ip netns pids $space) || exit 1; [ -n \"$pids\" ]; do\n"
                          << "    kill -KILL $pids 2>/dev/null\n"
                          << "done\n"
                          << "exit 0\n";
}

/// Kills paused processes too, which would not notice the end of their member.
FencedPair::~FencedPair() {
    try {
        for (const std::size_t host : {0, 1}) fence(host);
    } catch (const Failed&) {
        return;  // Plant still kills the members
    }
}

void FencedPair::start(std::size_t host, const std::string& options) {
    plant_.start(host, "--pair --fence \". '" + fence_ + "'\" " + options);
}

bool FencedPair::runs(std::size_t host) {
    siginfo_t ended{};
    waitid(P_PID, static_cast<id_t>(plant_.member(host).pid()), &ended,
           WEXITED | WNOHANG | WNOWAIT);
    return ended.si_pid == 0;
}

void FencedPair::signal_all(std::size_t host, int number) {
    run_shell("kill -" + std::to_string(number) + " $(ip netns pids " +
              plant_.network().space(host) + ") 2>/dev/null");
}

void FencedPair::fence(std::size_t host) {
    run_shell("(QUORATE_PEER=host-" + std::to_string(host) + "; . '" + fence_ + "')");
}

void FencedPair::cut_power(std::size_t host) {
    // The kernel closes a killed process's connections, so the cable must be cut before the kill.
    signal_all(host, SIGSTOP);
    plant_.cut_off(host);
    fence(host);
}

bool FencedPair::sees_two_programs(std::size_t host) const {
    Process count =
        plant_.run(host, "'" + executable_ + "' members --json --timeout-ms 500 --connect " +
                             plant_.endpoint(host) +
                             R"sh( 2>&1 | grep '"voter":true' | grep '"alive":true' |
                        grep -cE '"program":"(active|ready)"')sh");
    return count.next_line(std::chrono::seconds(30)) == "2";
}

Plant::Turn FencedPair::await_redundancy(Duration time, const std::function<void()>& supervise) {
    std::optional<std::int64_t> since;
    Plant::await("two voters and an active controller", [&] {
        supervise();
        if (!sees_two_programs(0) || !sees_two_programs(1)) {
            since.reset();
            return false;
        }
        if (!since) since = monotonic_ns();
        const auto& turns = plant_.turns();
        return !turns.empty() &&
               turns.back().last_ns - std::max(*since, turns.back().first_ns) >= time.count();
    });
    return plant_.turns().back();
}

}  // namespace quorate::bench
