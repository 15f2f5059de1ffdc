// A daemon may close its standard descriptors and still print. That output must never reach one of
// the library's connections or files.
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>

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

/// Returns true if `fd` is open for I/O, which an O_PATH placeholder is not.
bool is_open(int fd) {
    const int flags = fcntl(fd, F_GETFL);
    return flags != -1 && (flags & O_PATH) == 0;
}

/// Closes the standard descriptors before each operation, and checks that they stay closed.
class Daemon {
public:
    void does(const char* what, const std::function<bool()>& act) {
        for (const int fd : standard_) close(fd);
        if (!act()) tell("%s fails\n", what);
        for (const int fd : standard_) {
            if (is_open(fd)) tell("%s opens %d\n", what, fd);
        }
    }
    [[noreturn]] void end() const { _exit(status_); }

private:
    template <class... Words>
    void tell(const char* format, Words... words) {
        dprintf(errors_, format, words...);
        status_ = 1;
    }
    static constexpr std::array standard_{STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};
    const int errors_ = dup(STDERR_FILENO);
    int status_ = 0;
};

/// The only member of a durable group or, if `seeds` is not empty, an observer of that group.
struct ClosingComponent {
    ClosingComponent(const std::string& name, const std::vector<std::string>& seeds,
                     const std::filesystem::path& folder, const Security& security)
        : component{.component = name,
                    .role = seeds.empty() ? Role::member : Role::observer,
                    .seeds = seeds,
                    .beacon = "127.255.255.255:" + std::to_string(20000 + getppid() % 20000),
                    .clock = ActionClock::monotonic,
                    .security = security,
                    .log = {*parse_log_levels("info"), log_to_stderr()}} {
        GroupSpec spec = spec_of(1);
        spec.durable = true;
        MemberOptions options = component.member();
        options.data_dir = folder / name;
        group = &*coordinator.join_group("room", "A", spec, options);
        group->on_started([this](const Started& e) { endpoint = e.endpoint; });
        group->on_vote_request(
            [this](const VoteRequest& e) { (void)group->send_vote(e.poll, true); });
    }
    bool await(const std::function<bool()>& condition) {
        return eventually([&] {
            coordinator.dispatch(1ms);
            return condition();
        });
    }

    const CoordinatorOptions component;
    Coordinator coordinator{component};
    Group* group = nullptr;
    std::string endpoint;
};

std::string newest_log(const std::filesystem::path& folder) {
    std::string newest;
    for (const auto& file : std::filesystem::directory_iterator(folder)) {
        const std::string name = file.path().filename();
        if (name.starts_with("log-")) newest = std::max(newest, name);
    }
    return newest;
}

[[noreturn]] void live_without_standard_descriptors() {
    const TemporaryKeys keys;
    const TemporaryFolder folder;
    std::unique_ptr<ClosingComponent> first;
    std::unique_ptr<MetricsServer> metrics;
    std::unique_ptr<Inspector> inspector;
    Daemon daemon;
    daemon.does("a durable member", [&] {
        first = std::make_unique<ClosingComponent>("first", std::vector<std::string>(),
                                                   folder.path(), keys.security());
        return first->await([&] { return first->group->am_leader() && !first->endpoint.empty(); });
    });
    daemon.does("a connection", [&] {
        const std::string port = first->endpoint.substr(first->endpoint.rfind(':'));
        ClosingComponent second("second", {"tcp://localhost" + port}, folder.path(),
                                keys.security());
        return second.await([&] { return !!second.group->leader(); });
    });
    daemon.does("the log's next file", [&] {
        const std::string more(60'000, 'x');
        const std::string before = newest_log(folder.path() / "first");
        return first->await([&] {
            return first->group->await(first->group->send_ordered(more)) &&
                   newest_log(folder.path() / "first") != before;
        });
    });
    daemon.does("a timed action", [&] {
        const Duration at = first->group->action_time() + 60s;
        return first->group->await(first->group->request_action("far away", at)) &&
               first->await([] { return threads_named("q:actions") > 0; });
    });
    daemon.does("clients of the registry", [&] {
        return first->coordinator.serve_registry(*first->group, {.host = "127.0.0.1", .port = 0})
            .ok();
    });
    daemon.does("the metrics server", [&] {
        auto started = MetricsServer::start("127.0.0.1:0", {first->group});
        if (started) metrics = std::move(*started);
        return metrics != nullptr;
    });
    daemon.does("an inspector", [&] {
        auto opened = Inspector::open({.endpoint = first->endpoint, .security = keys.security()});
        if (opened) inspector = std::move(*opened);
        return inspector && inspector->status();
    });
    // A member whose directory is removed ends its thread, which would then never be joined.
    inspector.reset();
    metrics.reset();
    first.reset();
    std::filesystem::remove_all(folder.path());
    daemon.end();
}

TEST(StandardDescriptorsDeathTest, are_never_reused_for_the_librarys_files_or_sockets) {
    GTEST_FLAG_SET(death_test_style, "threadsafe");
    EXPECT_EXIT(live_without_standard_descriptors(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace quorate::testing
