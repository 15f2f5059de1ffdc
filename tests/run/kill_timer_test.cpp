// The kill timer must never kill a program whose lease still holds.
#include "shell.h"

namespace quorate::blackbox {
namespace {

void expect_program_survives_stalled_guard(const std::string& prefix) {
    Process run(shell("exec " + prefix +
                      "$quorate run $long_lease -- sh -c 'kill -STOP $PPID; sleep 2.2; "
                      "kill -CONT $PPID; echo survived; sleep 60'"));
    EXPECT_TRUE(run.await_error("survived"));
}

TEST(RunKillTimer, DoesNotFireIfGuardProcessStallsForLessThanTheLease) {
    expect_program_survives_stalled_guard("");
}

TEST(RunKillTimer, DoesNotFireEarlyIfTheTcpRtoMaxSysctlIsLow) {
    const std::string prefix =
        "unshare --net sh -c 'ip link set lo up && "
        "echo 1000 >/proc/sys/net/ipv4/tcp_rto_max_ms && exec \"$@\"' - ";
    if (!succeeds(prefix + "true")) GTEST_SKIP() << "needs root and Linux 6.15";
    expect_program_survives_stalled_guard(prefix);
}

TEST(RunKillTimer, IsNotUsedOnOldKernel) {
    const std::string prefix = "exec setarch $(uname -m) --uname-2.6 ";
    if (!succeeds(prefix + "true")) GTEST_SKIP() << "needs personality(2)";
    Process doctor(shell(prefix + "$quorate doctor $alone"));
    const Json found = doctor.await([](const Json& json) { return json["check"] == "guard"; });
    EXPECT_NE(found.dump().find("does not work"), std::string::npos) << found;
}

}  // namespace
}  // namespace quorate::blackbox
