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
#include "quorate/log_to_stderr.h"
#include "quorate/metrics_server.h"

namespace quorate::testing {
namespace {

constexpr int sandbox_unavailable = 77;

/// Applies `action` to the system calls of systemd's set @resources that threads can reach.
void deny_resource_calls(std::uint32_t action) {
    std::vector<sock_filter> code{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr))};
    for (const int call :
         {SYS_ioprio_set, SYS_mbind, SYS_sched_setaffinity, SYS_sched_setattr, SYS_sched_setparam,
          SYS_sched_setscheduler, SYS_set_mempolicy, SYS_setpriority}) {
        code.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, static_cast<std::uint32_t>(call), 0, 1));
        code.push_back(BPF_STMT(BPF_RET | BPF_K, action));
    }
    code.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
    const sock_fprog program{static_cast<unsigned short>(code.size()), code.data()};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0) {
        _exit(sandbox_unavailable);
    }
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

/// Starts a member, a log and a metrics server, and passes messages to the worker and back.
void expect_working_member(std::size_t libzmq_threads) {
    const LogSink log = log_to_stderr();
    Member member("sandboxed", spec_of(1));
    ASSERT_TRUE(await({&member}, [&] { return member.group.am_leader(); }));
    EXPECT_TRUE(MetricsServer::start("127.0.0.1:0", {&member.group}));
    // Events pile up before the first dispatch, and then flow while requests are sent.
    constexpr std::size_t count = 200;
    for (std::size_t i = 0; i < count; ++i) {
        const Request sent = member.group.send_ordered(std::to_string(i));
        ASSERT_TRUE(sent);
        if (i > count / 2) member.coordinator.dispatch();
    }
    ASSERT_TRUE(await({&member}, [&] { return member.messages.size() == count; }));
    for (std::size_t i = 0; i < count; ++i) {
        ASSERT_EQ(member.messages[i].data.view(), std::to_string(i));
    }
    EXPECT_TRUE(await({&member}, [&] { return threads_named("ZMQbg/Reaper") == libzmq_threads; }));
}

TEST(Sandbox, JoinsWhenSchedulingCallsFail) {
    run_sandboxed([] {
        deny_resource_calls(SECCOMP_RET_ERRNO | EPERM);
        expect_working_member(0);
    });
}

TEST(Sandbox, JoinsWhenSchedulingCallsKillOrTrap) {
    for (const std::uint32_t action :
         {SECCOMP_RET_KILL_PROCESS, SECCOMP_RET_KILL_THREAD, SECCOMP_RET_TRAP}) {
        run_sandboxed([action] {
            // The host must notice nothing of the probe.
            std::signal(SIGCHLD, [](int) { _exit(2); });
            std::signal(SIGSYS, [](int) { _exit(3); });
            deny_resource_calls(action);
            expect_working_member(0);
        });
    }
}

TEST(Sandbox, UsesLibzmqUnderAFilterThatAllowsScheduling) {
    run_sandboxed([] {
        deny_resource_calls(SECCOMP_RET_ALLOW);
        expect_working_member(1);
    });
}

TEST(Sandbox, RefusesRequestedSchedulingAndNamesTheSystemCall) {
    for (const std::uint32_t action : {SECCOMP_RET_ERRNO | EPERM, SECCOMP_RET_KILL_PROCESS}) {
        run_sandboxed([action] {
            deny_resource_calls(action);
            const auto expect_refusal = [](const ThreadOptions& thread, const std::string& call) {
                CoordinatorOptions options{.beacon = ""};
                options.real_time.group = thread;
                Coordinator coordinator(options);
                const JoinResult joined = coordinator.join_group("room", "A", spec_of(1));
                ASSERT_FALSE(joined);
                EXPECT_EQ(joined.error().code, ErrorCode::not_permitted);
                EXPECT_NE(joined.error().message.find(call), std::string::npos)
                    << joined.error().message;
            };
            expect_refusal({.policy = Scheduling::fifo, .priority = 10}, "sched_setscheduler");
            expect_refusal({.cpus = {0}}, "sched_setaffinity");
        });
    }
}

TEST(Sandbox, JoinsFromAFifoThreadThatHasDroppedRoot) {
    for (const int policy : {SCHED_FIFO, SCHED_FIFO | SCHED_RESET_ON_FORK}) {
        run_sandboxed([policy] {
            const sched_param priority{10};
            const rlimit none{0, 0};
            if (pthread_setschedparam(pthread_self(), policy, &priority) != 0 ||
                setrlimit(RLIMIT_RTPRIO, &none) != 0 || setuid(65534) != 0) {
                _exit(sandbox_unavailable);
            }
            expect_working_member(1);
            EXPECT_EQ(sched_getscheduler(0), policy);
        });
    }
}

}  // namespace
}  // namespace quorate::testing
