// The baselines of `quorate bench` that have something to get wrong, as the processes that they
// are.
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <regex>
#include <set>
#include <sstream>

#include "loopback.h"
#include "process.h"

namespace quorate::blackbox {
namespace {

/// Returns the first number of the next line that starts with `word`, or 0 if there is none.
std::int64_t await_number(Process& worker, const std::string& word) {
    const auto line =
        worker.await_line([&](const std::string& said) { return said.rfind(word + " ", 0) == 0; });
    EXPECT_TRUE(line) << "never said " << word << ": " << worker.errors();
    return line ? std::stoll(line->substr(word.size() + 1)) : 0;
}

TEST(Bench, lists_names_apart_from_what_they_measure) {
    std::istringstream list(run({"bench", "--list"}).output);
    const std::regex line("[a-z0-9-]+  +[^ ].*");
    int lines = 0;
    for (std::string each; std::getline(list, each); ++lines) {
        EXPECT_TRUE(std::regex_match(each, line)) << each;
    }
    EXPECT_GT(lines, 10);
}

TEST(Bench, FeaturesRanksItsResultsByExcess) {
    // The slow profile keeps a busy machine from causing an election.
    Process bench({"bench", "features", "--json", "--profile", "wan", "--only", "cpp/get/nodes",
                   "--only", "nodes/get/cli", "--only", "zookeeper/get/nodes", "--only",
                   "c/submit-once"});
    ASSERT_EQ(bench.await_exit(std::chrono::minutes(3)), 0) << bench.errors();
    std::set<std::string> names;
    std::vector<double> excesses;
    for (const Json& figure : bench.remaining_events()) {
        names.insert(figure.at("name").get<std::string>());
        excesses.push_back(figure.at("excess"));
        EXPECT_EQ(figure.at("size"), 10 * figure.at("baseline_size").get<double>());
        EXPECT_GT(figure.at("cost_us"), 0);
        EXPECT_GT(figure.at("baseline_cost_us"), 0);
        EXPECT_EQ(figure.at("work_growth"), 1);
    }
    EXPECT_EQ(names, (std::set<std::string>{"features/cpp/get/nodes", "features/cli/get/nodes",
                                            "features/zookeeper/get/nodes",
                                            "features/c/submit-once/state"}));
    EXPECT_TRUE(std::is_sorted(excesses.rbegin(), excesses.rend()));
}

TEST(Bench, FeaturesRejectsASelectionWithoutResults) {
    const auto ran = run({"bench", "features", "--only", "c/barrier"});
    EXPECT_EQ(ran.status, 64);
    EXPECT_NE(ran.errors.find("INTERFACE/FEATURE/VARIED"), std::string::npos) << ran.errors;
}

TEST(Bench, the_baseline_of_a_leader_that_hangs_is_a_silence_that_lasted) {
    Arguments ports;
    {
        const Loopback beats(SOCK_STREAM);
        const Loopback watches(SOCK_STREAM);
        ports = {std::to_string(beats.port()), std::to_string(watches.port())};
    }
    Arguments beating{"bench", "--worker", "pulse", "50000", "0"};
    Arguments watching{"bench", "--worker", "watcher", "500000", "600000", "1"};
    beating.insert(beating.end(), ports.begin(), ports.end());
    watching.insert(watching.end(), ports.begin(), ports.end());
    Process watcher(watching);
    Process pulse(beating);
    for (int round = 0; round < 2; ++round) {
        const std::int64_t heard = await_number(watcher, "heard");
        pulse.send_signal(SIGSTOP);
        const std::int64_t missed = await_number(watcher, "missed");
        EXPECT_GE(missed - heard, 500'000'000) << "the shortest timeout, since the last beat";
        pulse.send_signal(SIGCONT);
    }
}

TEST(Bench, ReplicaWorkerBuildsItsStateThroughCommands) {
    const std::string port = std::to_string(Loopback(SOCK_STREAM).port());
    Process worker({"bench", "--worker", "member", "replica-" + port, "0", "50000", "500000",
                    "1000000", "5000000", "usual", port});
    worker.write_line("replicate");
    EXPECT_EQ(await_number(worker, "current"), 0) << "the size of the initial state";
    worker.write_line("grow 4194304");
    EXPECT_EQ(await_number(worker, "grown"), 4 << 20);
    worker.write_line("submit 64 50 256");
    EXPECT_GE(await_number(worker, "ordered"), 64);
    worker.write_line("grow 0");
    EXPECT_EQ(await_number(worker, "grown"), 4 << 20) << "the load must not change the size";
}

}  // namespace
}  // namespace quorate::blackbox
