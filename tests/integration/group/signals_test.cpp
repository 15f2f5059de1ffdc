// The host program controls signal handling. The library's threads receive none of its signals, and
// the library changes none of its signal handlers.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <signal.h>

#include <atomic>
#include <string_view>

#include "members.h"
#include "quorate/inspector.h"
#include "quorate/log_to_stderr.h"
#include "quorate/metrics_server.h"
#include "temporary_folder.h"
#include "temporary_keys.h"
#include "this_process.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

/// The signal mask of the short-lived thread that last resolved `localhost`.
std::atomic<std::uint64_t> blocked_at_look_up{0};

void note_look_up() {
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    std::uint64_t all = 0;
    for (int signal = 1; signal <= SIGRTMAX; ++signal) {
        if (sigismember(&blocked, signal) == 1) all |= std::uint64_t{1} << (signal - 1);
    }
    blocked_at_look_up = all;
}

}  // namespace
}  // namespace quorate::testing

/// Wraps the C library's getaddrinfo() to record the caller's signal mask.
extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints,
                           addrinfo** found) {
    const bool digits = hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0;
    if (!digits && host != nullptr && std::string_view(host) == "localhost") {
        quorate::testing::note_look_up();
    }
    static const auto real =
        reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
    return real(host, service, hints, found);
}

namespace quorate::testing {
namespace {

/// Returns the mask of signals that a host program can wait for. It excludes SIGKILL, SIGSTOP, the
/// C library's two internal signals, and synchronous faults.
std::uint64_t all_signals() {
    std::uint64_t all = 0;
    for (int signal = 1; signal <= SIGRTMAX; ++signal) {
        const bool can_be_blocked =
            signal != SIGKILL && signal != SIGSTOP && (signal < 32 || signal >= SIGRTMIN) &&
            !std::set{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS}.contains(signal);
        if (can_be_blocked) all |= std::uint64_t{1} << (signal - 1);
    }
    return all;
}

/// Returns the names of the threads outside `hosts_own` that leave a signal unblocked.
std::string takers_of_signals(const std::set<int>& hosts_own) {
    std::string takers;
    for (const int thread : threads_of_this_process()) {
        if (hosts_own.contains(thread)) continue;
        const std::string blocked = field_of_thread(thread, "SigBlk");
        if (blocked.empty()) continue;
        if ((std::stoull(blocked, nullptr, 16) & all_signals()) == all_signals()) continue;
        takers += field_of_thread(thread, "Name") + " ";
    }
    return takers;
}

TEST(Signals, are_blocked_in_every_thread_that_the_library_starts) {
    const std::set<int> hosts_own = threads_of_this_process();
    const TemporaryKeys keys;
    const TemporaryFolder folder;
    const std::string beacon = "127.255.255.255:" + std::to_string(20000 + getpid() % 20000);
    const CoordinatorOptions component{.component = "alone",
                                       .seeds = {"tcp://localhost:1"},
                                       .beacon = beacon,
                                       .clock = ActionClock::monotonic,
                                       .security = keys.security(),
                                       .log = {*parse_log_levels("info"), log_to_stderr()}};
    Coordinator coordinator{component};
    GroupSpec spec = spec_of(1);
    spec.durable = true;
    MemberOptions options = component.member();
    options.data_dir = folder.path() / "data";
    Group& group = coordinator.join_group("room", "A", spec, options);
    std::string endpoint;
    group.on_started([&](const Started& e) { endpoint = e.endpoint; });
    group.on_vote_request(
        [&](const VoteRequest& e) { EXPECT_TRUE(group.send_vote(e.poll, true)); });
    const auto await = [&](const std::function<bool()>& condition) {
        return eventually([&] {
            coordinator.dispatch(1ms);
            return condition();
        });
    };
    ASSERT_TRUE(await([&] { return group.am_leader(); }));
    ASSERT_TRUE(group.await(group.request_action("far away", group.action_time() + 60s)));
    ASSERT_TRUE(await([&] { return threads_named("q:actions") == 1; }));
    const auto metrics = MetricsServer::start("127.0.0.1:0", {&group});
    ASSERT_TRUE(metrics);
    const auto inspector = Inspector::open({.endpoint = endpoint, .security = keys.security()});
    ASSERT_TRUE(inspector);
    EXPECT_GE(threads_of_this_process().size(), hosts_own.size() + 8);
    EXPECT_EQ(takers_of_signals(hosts_own), "");
    ASSERT_TRUE(await([] { return blocked_at_look_up != 0; })) << "or it blocks none at all";
    EXPECT_EQ(blocked_at_look_up & all_signals(), all_signals());
}

void note_signal(int) {}

TEST(Signals, the_metrics_server_leaves_the_sigpipe_handler_unchanged) {
    struct sigaction before {};
    struct sigaction own {};
    own.sa_handler = note_signal;
    ASSERT_EQ(sigaction(SIGPIPE, &own, &before), 0);
    {
        const auto metrics = MetricsServer::start("127.0.0.1:0", {});
        ASSERT_TRUE(metrics);
        ASSERT_TRUE(eventually([] { return threads_named("q:http") == 1; }));
        struct sigaction now {};
        ASSERT_EQ(sigaction(SIGPIPE, nullptr, &now), 0);
        EXPECT_EQ(now.sa_handler, note_signal);
    }
    struct sigaction after {};
    ASSERT_EQ(sigaction(SIGPIPE, &before, &after), 0);
    EXPECT_EQ(after.sa_handler, note_signal);
}

}  // namespace
}  // namespace quorate::testing
