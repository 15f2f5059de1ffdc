// Joining in a process that may not change its scheduling. Each test runs in a child process,
// because neither a seccomp filter nor a dropped privilege can be undone.
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>

#include "../members.h"
#include "../this_process.h"
#include "process.h"
#include "quorate/log_to_stderr.h"
#include "quorate/metrics_server.h"

namespace quorate::testing {
namespace {

constexpr int sandbox_unavailable = 77;

constexpr std::uint32_t denials[] = {SECCOMP_RET_ERRNO | EPERM, SECCOMP_RET_KILL_PROCESS,
                                     SECCOMP_RET_KILL_THREAD, SECCOMP_RET_TRAP};

void install_filter(std::vector<sock_filter> code) {
    code.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
    const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) {
        _exit(sandbox_unavailable);
    }
}

void deny_call(std::uint32_t call, std::uint32_t action) {
    install_filter({BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
                    BPF_STMT(BPF_RET | BPF_K, action)});
}

/// Denies the system call `call` only if the low 32 bits of argument `index` contain one of `bits`.
void deny_call_with(std::uint32_t call, std::size_t index, std::uint32_t bits,
                    std::uint32_t action) {
    const auto argument = static_cast<std::uint32_t>(offsetof(seccomp_data, args) + 8 * index);
    install_filter({BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 3),
                    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, argument),
                    BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, bits, 0, 1),
                    BPF_STMT(BPF_RET | BPF_K, action)});
}

void run_sandboxed(const std::function<void()>& test) {
    std::fflush(stdout);
    const pid_t child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);  // a hung child may have blocked all signals
        test();
        std::fflush(stdout);
        _exit(::testing::Test::HasFailure() ? 1 : 0);
    }
    int status = 0;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    ASSERT_TRUE(WIFEXITED(status)) << "killed by signal " << WTERMSIG(status);
    if (WEXITSTATUS(status) == sandbox_unavailable) GTEST_SKIP() << "not permitted here";
    EXPECT_EQ(WEXITSTATUS(status), 0);
}

/// Starts a member, a log and a metrics server, and passes a message to the worker and back.
void expect_working_member() {
    const LogSink log = log_to_stderr();
    Member member("sandboxed", spec_of(1));
    ASSERT_TRUE(await({&member}, [&] { return member.group.am_leader(); }));
    EXPECT_TRUE(MetricsServer::start("127.0.0.1:0", {&member.group}));
    EXPECT_TRUE(member.group.await(member.group.send_ordered("works")));
    // libzmq's thread sets its name after its scheduling calls, so the name shows it survived them.
    EXPECT_TRUE(await({&member}, [&] { return threads_named("ZMQbg/Reaper") == 1; }));
}

constexpr const char* systemd_advice = "SystemCallFilter=sched_setscheduler";

void expect_refused_join(const std::string& advice, const ThreadOptions& thread = {}) {
    CoordinatorOptions options{.beacon = ""};
    options.real_time.group = thread;
    Coordinator coordinator(options);
    const JoinResult joined = coordinator.join_group("room", "A", spec_of(1));
    ASSERT_FALSE(joined);
    EXPECT_EQ(joined.error().code, ErrorCode::not_permitted);
    EXPECT_NE(joined.error().message.find(advice), std::string::npos) << joined.error().message;
}

TEST(Sandbox, RefusesToJoinWhenSchedSetschedulerIsDenied) {
    for (const std::uint32_t action : denials) {
        run_sandboxed([action] {
            // The library tries the system call in a probe process, which must not trigger the
            // application's signal handlers.
            std::signal(SIGCHLD, [](int) { _exit(2); });
            std::signal(SIGSYS, [](int) { _exit(3); });
            deny_call(SYS_sched_setscheduler, action);
            expect_refused_join(systemd_advice);
        });
    }
}

TEST(Sandbox, MemberAndDoctorCommandsReportTheDeniedSystemCall) {
    for (const std::uint32_t action : denials) {
        run_sandboxed([action] {
            deny_call(SYS_sched_setscheduler, action);
            const auto member = blackbox::run({"member", "--group", "room.A", "--beacon", "off"});
            EXPECT_EQ(member.status, 64);
            EXPECT_NE(member.errors.find(systemd_advice), std::string::npos) << member.errors;
            const auto doctor = blackbox::run({"doctor", "--beacon", "off"});
            EXPECT_EQ(doctor.status, 1);
            EXPECT_NE(doctor.output.find(systemd_advice), std::string::npos) << doctor.output;
        });
    }
}

// Denies the system calls in systemd's @resources set that a thread might use, other than
// sched_setscheduler.
TEST(Sandbox, WorksWithOtherResourceSyscallsDeniedUnlessCpuAffinityIsRequested) {
    for (const std::uint32_t action : denials) {
        run_sandboxed([action] {
            for (const int call :
                 {SYS_ioprio_set, SYS_mbind, SYS_sched_setaffinity, SYS_sched_setattr,
                  SYS_sched_setparam, SYS_set_mempolicy, SYS_setpriority}) {
                deny_call(static_cast<std::uint32_t>(call), action);
            }
            expect_working_member();
            expect_refused_join("sched_setaffinity", {.cpus = {0}});
        });
    }
}

TEST(Sandbox, QuorateRunNeedsNoSchedulingSyscallExceptSchedSetscheduler) {
    run_sandboxed([] {
        for (const std::uint32_t call : {SYS_sched_setattr, SYS_sched_setparam, SYS_setpriority}) {
            deny_call(call, SECCOMP_RET_KILL_PROCESS);
        }
        blackbox::Process run({"run", "--json", "--group", "room.A", "--size", "1", "--beacon",
                               "off", "--", "sh", "-c", "exit 7"});
        const auto ended = [](const auto& line) { return line.value("state", "") == "ended"; };
        EXPECT_EQ(run.await(ended)["status"], 7);
    });
}

TEST(Sandbox, CallsSchedSetschedulerDirectlyIfTheProbeProcessCannotStart) {
    run_sandboxed([] {
        deny_call_with(SYS_clone, 0, CLONE_VFORK, SECCOMP_RET_ERRNO | EPERM);
        expect_working_member();
        deny_call(SYS_sched_setscheduler, SECCOMP_RET_ERRNO | EPERM);
        expect_refused_join(systemd_advice);
    });
}

TEST(Sandbox, JoinsIfSeccompKillsTheProbeProcessForAnUnrelatedSyscall) {
    run_sandboxed([] {
        prctl(PR_SET_DUMPABLE, 0);  // the filter stops the probe from disabling core dumps itself
        deny_call_with(SYS_prlimit64, 2, ~0U, SECCOMP_RET_KILL_PROCESS);
        expect_working_member();
        deny_call(SYS_sched_setscheduler, SECCOMP_RET_KILL_PROCESS);
        expect_refused_join(systemd_advice);
    });
}

TEST(Sandbox, JoinsFromASchedFifoThreadThatHasDroppedRoot) {
    for (const int policy : {SCHED_FIFO, SCHED_FIFO | SCHED_RESET_ON_FORK}) {
        run_sandboxed([policy] {
            const sched_param priority{10};
            const rlimit none{0, 0};
            if (pthread_setschedparam(pthread_self(), policy, &priority) != 0 ||
                setrlimit(RLIMIT_RTPRIO, &none) != 0 || setuid(65534) != 0) {
                _exit(sandbox_unavailable);
            }
            expect_working_member();
            EXPECT_EQ(sched_getscheduler(0), policy);
        });
    }
}

// libzmq's thread sets its scheduling policy asynchronously, possibly after the application has
// dropped root.
TEST(Sandbox, LibzmqRequestsNoRealTimePolicyAfterResetOnFork) {
    run_sandboxed([] {
        const sched_param priority{10};
        if (geteuid() != 0 ||
            pthread_setschedparam(pthread_self(), SCHED_FIFO | SCHED_RESET_ON_FORK, &priority) !=
                0) {
            _exit(sandbox_unavailable);
        }
        const Member member("root", spec_of(1));
        ASSERT_TRUE(eventually([] {
            usleep(1000);  // a yield does not let an ordinary thread run
            return threads_named("ZMQbg/Reaper") == 1;
        }));
        for (const int thread : threads_of_this_process()) {
            if (field_of_thread(thread, "Name") != "ZMQbg/Reaper") continue;
            EXPECT_EQ(sched_getscheduler(thread), SCHED_OTHER);
        }
    });
}

}  // namespace
}  // namespace quorate::testing
