// `quorate run` forwards SIGUSR1 and SIGUSR2 only if they cannot terminate the program.
#include "shell.h"

namespace quorate::blackbox {
namespace {

/// Returns a program that runs the Python statements `setup`, prints "listening" and runs `body`.
std::string signal_program(const std::string& setup, const std::string& body) {
    return R"(python3 -uc '
from signal import *
import os, threading, time
both = {SIGUSR1, SIGUSR2}
def block(signals): pthread_sigmask(SIG_BLOCK, signals)
def log(number): os.write(2, b"received %d\n" % number)  # one write, so that threads do not interleave
def spawn(work): threading.Thread(target=work).start()
def receive():
    while True: log(sigwait(both))
def poll():
    while True:
        for each in sigpending(): log(sigwait({each}))
        time.sleep(0.01)
)" + setup +
           "\nprint(\"listening\")\n" + body + "'";
}

void expect_signals_forwarded(const std::string& program, const std::string& prefix = "") {
    SCOPED_TRACE(program);
    const Scratch scratch;
    const std::string stat = scratch.path + "/stat";
    Process run(shell("exec " + prefix +
                      R"( sh -c 'read -r own </proc/self/stat; echo "$own" >$0; exec "$@"' )" +
                      stat + " $quorate run $alone -- " + program));
    ASSERT_FALSE(program_event(run, "active").is_null());
    ASSERT_TRUE(run.await_error("listening"));
    // `prefix` may fork, so read the member's PID from its saved copy of /proc/self/stat.
    const pid_t member = std::stoi(contents_of(stat));
    for (const int number : {SIGUSR1, SIGUSR2}) {
        kill(member, number);
        ASSERT_TRUE(run.await_error("received " + std::to_string(number)));
    }
}

void expect_signals_discarded(const std::string& program) {
    SCOPED_TRACE(program);
    // With a short lease, a busy machine can delay the guard until it reports SIGKILL instead.
    Process run(shell("exec $quorate run $long_lease --once -- " + program));
    ASSERT_FALSE(program_event(run, "active").is_null());
    ASSERT_TRUE(run.await_error("listening"));
    run.send_signal(SIGUSR1);
    ASSERT_TRUE(run.await_error("ignoring SIGUSR1: it could terminate"));
    run.send_signal(SIGUSR2);
    ASSERT_TRUE(run.await_error("ignoring SIGUSR2: it could terminate"));
    run.send_signal(SIGTERM);
    EXPECT_EQ(run.await_exit(), 128 + SIGTERM) << "--once returns the status of the program";
}

TEST(RunSignals, ReachProgramInSigwait) {
    expect_signals_forwarded(signal_program("block(both)", "receive()"));
    expect_signals_forwarded(signal_program("block(both); spawn(receive)", "pause()"));
    expect_signals_forwarded(signal_program("spawn(pause); block(both)", "receive()"));
    expect_signals_forwarded(signal_program("block(both)", R"(while True:
    if got := sigtimedwait(both, 0.001): log(got.si_signo))"));
}

// A thread that changes its mask takes any unblocked signal that is pending for the process.
TEST(RunSignals, ReachMainThreadInSigwaitBeforeAnUnblockedThread) {
    const std::string setup = R"(def change_mask():
    while True: pthread_sigmask(SIG_SETMASK, pthread_sigmask(SIG_BLOCK, {SIGALRM}))
spawn(change_mask); block(both))";
    const std::string body =
        "import itertools\nfor count in itertools.count(): sigwait(both); log(count)";
    Process run(shell("exec $quorate run $long_lease --once -- " + signal_program(setup, body)));
    ASSERT_FALSE(program_event(run, "active").is_null());
    ASSERT_TRUE(run.await_error("listening"));
    for (int count = 0; count < 200; ++count) {
        run.send_signal(SIGUSR1);
        ASSERT_TRUE(run.await_error("received " + std::to_string(count))) << count;
    }
}

TEST(RunSignals, ReachProgramThatBlocksThem) {
    expect_signals_forwarded(signal_program("block(both); spawn(pause)", "poll()"));
    expect_signals_forwarded(signal_program("block(valid_signals())", "poll()"));
}

TEST(RunSignals, ReachProgramWhoseThreadsKeepExiting) {
    expect_signals_forwarded(
        signal_program("block(valid_signals()); spawn(poll)", "while True: spawn(int)"));
}

TEST(RunSignals, ReachProgramIfProcfsBelongsToAnotherPidNamespace) {
    if (!succeeds("unshare --pid --fork true")) GTEST_SKIP() << "needs root";
    expect_signals_forwarded(signal_program("block(both)", "receive()"),
                             "unshare --pid --kill-child");
}

TEST(RunSignals, AreNotForwardedToProgramWithoutHandler) {
    expect_signals_discarded("sh -c 'echo listening; exec sleep 60'");
}

TEST(RunSignals, AreNotForwardedToProgramThatAwaitsOtherSignals) {
    expect_signals_discarded(signal_program("block({SIGALRM})", "sigwait({SIGALRM})"));
}

TEST(RunSignals, AreNotForwardedToProgramWithOneUnblockedThread) {
    expect_signals_discarded(signal_program("spawn(pause); block(both)", "poll()"));
}

TEST(RunSignals, AreNotForwardedToShellWrapper) {
    expect_signals_discarded(R"(sh -c '"$@"; exit' sh )" +
                             signal_program("block(both)", "receive()"));
}

TEST(RunSignals, AreNotForwardedToShellThatBlocksSignalsWhileItForks) {
    expect_signals_discarded("sh -c 'echo listening; while :; do /bin/true; done'");
}

}  // namespace
}  // namespace quorate::blackbox
