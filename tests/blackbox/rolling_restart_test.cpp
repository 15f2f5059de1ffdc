// Runs examples/rolling_restart.sh, as shown in docs/how-to/operation.md, on a group under
// continuous writes.
#include <gtest/gtest.h>
#include <signal.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <set>
#include <thread>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

/// Sends ordered messages as fast as the group accepts them, through an observer that is never
/// restarted.
class Writer {
public:
    explicit Writer(Member& member) : member_(member), thread_([this] { write(); }) {}
    ~Writer() { stop(); }
    void stop() {
        stopped_ = true;
        if (thread_.joinable()) thread_.join();
    }
    /// Checks that each acknowledged message arrived once and in order. Call stop() first.
    void expect_nothing_lost() const {
        EXPECT_EQ(resets_, 0) << "the group has forgotten what it had agreed on";
        EXPECT_GT(taken_.size(), 100u);
        const std::set<int> heard(heard_.begin(), heard_.end());
        EXPECT_EQ(heard.size(), heard_.size()) << "a message came twice";
        EXPECT_TRUE(std::is_sorted(heard_.begin(), heard_.end()));
        for (const int number : taken_) EXPECT_TRUE(heard.contains(number)) << number;
    }
    std::size_t taken() const { return taken_.size(); }

private:
    void write() {
        constexpr int batch = 20;
        for (int next = 0; !stopped_; next += batch) {
            const std::uint64_t before = member_.commands;
            for (int i = 0; i < batch; ++i) {
                member_.write_command("send-ordered " + std::to_string(next + i));
            }
            int answered = 0;
            const bool all_answered = listen_until([&](const Json& json) {
                if (json["event"] != "reply") return false;
                // A message can fail if the leader stops before it reports the outcome.
                const auto number = static_cast<int>(json["seq"].get<std::uint64_t>() - before) - 1;
                if (json["ok"] == true) taken_.push_back(next + number);
                return ++answered == batch;
            });
            EXPECT_TRUE(all_answered);
            if (!all_answered) return;
        }
        // A message may be delivered after its acknowledgement.
        const auto last = [&](const Json&) { return heard_.back() >= taken_.back(); };
        if (heard_.back() < taken_.back()) listen_until(last);
    }
    bool listen_until(const std::function<bool(const Json&)>& done) {
        const Json last = member_.process.await([&](const Json& json) {
            if (json["event"] == "message") heard_.push_back(number_in(json));
            if (json["event"] == "group_reset") ++resets_;
            return done(json);
        });
        return !last.is_null();
    }
    static int number_in(const Json& message) {
        return std::stoi(message["data"].get<std::string>());
    }

    Member& member_;
    std::vector<int> taken_;  ///< the acknowledged messages
    std::vector<int> heard_;
    int resets_ = 0;
    std::atomic<bool> stopped_ = false;
    std::thread thread_;
};

/// Returns the command that runs rolling_restart.sh on `endpoints`. Instead of restarting a member,
/// the script prints its endpoint and waits for a line on stdin.
Process::Program rolling_restart(const Arguments& endpoints, const std::string& patience = "60") {
    const std::string quorate = std::filesystem::path(QUORATE_EXECUTABLE).parent_path();
    const std::string command = "PATH=" + quorate + ":$PATH PATIENCE_S=" + patience +
                                " RESTART='echo \"$1\"; read -r done' exec \"$@\"";
    Arguments arguments{"-c", command, "sh", QUORATE_ROLLING_RESTART};
    arguments.insert(arguments.end(), endpoints.begin(), endpoints.end());
    return {.path = "/bin/sh", .arguments = arguments};
}

/// The restarts alternate between SIGTERM and SIGKILL.
TEST(RollingRestart, twenty_restarts_under_load_lose_no_ordered_message) {
    GroupOfMembers group(3);
    Arguments endpoints;
    Arguments options{"--size", "3"};
    for (auto& member : group.all()) {
        endpoints.push_back(member->endpoint);
        options.insert(options.end(), {"--seed", member->endpoint});
    }
    Arguments watching = options;
    watching.insert(watching.end(), {"--role", "observer"});
    Member observer("observer", watching);
    ASSERT_FALSE(observer.process.await_event("joined").is_null());
    const Json before = observer.status();
    Writer writer(observer);

    constexpr int restarts = 20;
    Arguments order;
    for (int i = 0; i < restarts; ++i) order.push_back(endpoints[static_cast<std::size_t>(i % 3)]);
    Process script(rolling_restart(order));
    for (int i = 0; i < restarts; ++i) {
        const auto asked =
            script.await_line([](const std::string&) { return true; }, long_patience);
        ASSERT_TRUE(asked) << "restart " << i << ": " << script.errors();
        EXPECT_EQ(*asked, order[static_cast<std::size_t>(i)]);
        auto& member = group.all()[static_cast<std::size_t>(i % 3)];
        member->process.send_signal(i % 2 == 0 ? SIGTERM : SIGKILL);
        ASSERT_TRUE(member->process.await_exit());
        Arguments again = options;
        again.insert(again.end(), {"--listen", *asked});
        member = std::make_unique<Member>("m" + std::to_string(i), again);
        script.write_line("done");
    }
    EXPECT_EQ(script.await_exit(long_patience), 0) << script.errors();
    writer.stop();
    writer.expect_nothing_lost();
    EXPECT_EQ(observer.status()["incarnation"], before["incarnation"]);
    RecordProperty("messages", static_cast<int>(writer.taken()));
}

TEST(RollingRestart, refuses_a_group_that_tolerates_no_failure) {
    GroupOfMembers group(2);
    Process script(rolling_restart({group[0].endpoint}, "1"));
    EXPECT_EQ(script.await_exit(), 1);
    const std::string errors = script.errors();
    EXPECT_NE(errors.find("could spare no member"), std::string::npos) << errors;
}

}  // namespace
}  // namespace quorate::blackbox
