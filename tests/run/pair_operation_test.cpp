// An operator stops and restores the members of a durable pair.
#include <map>
#include <memory>

#include "shell.h"

namespace quorate::blackbox {
namespace {

class PairOperation : public testing::Test {
protected:
    /// Starts `quorate member` on the data directory `name`, with the other members as its seeds.
    Process& start(const std::string& name, const std::string& spec = "--pair") {
        std::string options = spec;
        for (const auto& [other, endpoint] : endpoints_)
            options += (other == name ? " --listen " : " --seed ") + endpoint;
        members_[name] = std::make_unique<Process>(
            shell("exec $quorate member --group test.A --beacon off --json --hold --name " + name +
                  " --data-dir " + path(name) + ' ' + timing + options));
        endpoints_[name] = members_[name]->await_event("started").value("endpoint", "");
        return *members_[name];
    }
    int stop(const std::string& name) {
        members_.at(name)->send_signal(SIGTERM);
        return members_.at(name)->await_exit().value_or(-1);
    }
    Json status_of(const std::string& name) {
        const std::string text = run({"status", "--json", "--connect", endpoints_[name]}).output;
        return text.empty() ? Json::object() : Json::parse(text);
    }
    bool gets_voters(const std::string& name, std::ptrdiff_t count) {
        return eventually([&] {
            const Json status = status_of(name);
            return status.value("quorum", false) &&
                   std::ranges::count_if(status["members"], [](const Json& member) {
                       return member.value("voter", false);
                   }) == count;
        });
    }
    bool registry(const std::string& name, const char* operation, const char* node) {
        return eventually([&] {
            return run({"registry", operation, node, "--connect", endpoints_[name]}).status == 0;
        });
    }
    /// Leaves anna as the sole voter, with the node /first.
    void run_anna_alone() {
        start("anna");
        start("bert");
        ASSERT_TRUE(registry("anna", "create", "/first"));
        ASSERT_EQ(stop("bert"), 0);
        ASSERT_TRUE(gets_voters("anna", 1));
    }
    /// Stops anna while bert has returned, but is paused before it has its vote.
    Process& stop_anna_beside_a_paused_learner() {
        run_anna_alone();
        Process& anna = *members_["anna"];
        Process& bert = start("bert");
        EXPECT_TRUE(eventually([&] { return status_of("anna")["members"].size() == 2; }));
        bert.send_signal(SIGSTOP);
        anna.send_signal(SIGTERM);
        EXPECT_TRUE(anna.await_error("waiting for bert to catch up"));
        return anna;
    }
    /// Stops all members, and restores a backup of `from` into the directory `to`.
    void restore(const std::string& from, const std::string& to, const std::string& options) {
        ASSERT_TRUE(succeeds("$quorate backup --data-dir " + path(from) + " --output " +
                             path(from + ".backup")));
        members_.clear();
        endpoints_.clear();
        ASSERT_TRUE(succeeds("$quorate restore --input " + path(from + ".backup") + " --data-dir " +
                             path(to) + ' ' + options));
    }
    std::string path(const std::string& name) const { return scratch_.path + '/' + name; }

    /// A learner's startup wait of election_min leaves the time to pause it.
    std::string timing = "--election-min-ms 1500 --election-max-ms 1600 --peer-timeout-ms 4000 ";
    const Scratch scratch_;
    std::map<std::string, std::string> endpoints_;
    std::map<std::string, std::unique_ptr<Process>> members_;
};

TEST_F(PairOperation, StopWaitsForTheLearner) {
    Process& anna = stop_anna_beside_a_paused_learner();
    members_["bert"]->send_signal(SIGCONT);
    EXPECT_EQ(anna.await_exit(), 0);
    EXPECT_TRUE(registry("bert", "create", "/second"));
}

TEST_F(PairOperation, StopWarnsAndFailsIfTheLearnerMakesNoProgress) {
    Process& anna = stop_anna_beside_a_paused_learner();
    EXPECT_EQ(anna.await_exit(), 1);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "abandoned the hand-over to bert", anna.errors());
}

TEST_F(PairOperation, StopWarnsAndFailsIfTheLearnerCrashesAfterAnEarlierCleanStop) {
    Process& anna = stop_anna_beside_a_paused_learner();
    members_["bert"]->kill();
    EXPECT_EQ(anna.await_exit(), 1);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "abandoned the hand-over to bert", anna.errors());
}

TEST_F(PairOperation, SecondSignalEndsTheWait) {
    Process& anna = stop_anna_beside_a_paused_learner();
    anna.send_signal(SIGTERM);
    EXPECT_EQ(anna.await_exit(), 1);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "after a second signal", anna.errors());
}

TEST_F(PairOperation, RestoreLeadsFromOneMachineToAPairAndToThree) {
    timing = "--election-min-ms 400 --election-max-ms 500 --peer-timeout-ms 2000 ";
    start("solo", "--size 1");
    ASSERT_TRUE(registry("solo", "create", "/first"));

    ASSERT_NO_FATAL_FAILURE(restore("solo", "anna", "--pair"));
    start("anna");
    start("bert");
    EXPECT_TRUE(gets_voters("bert", 2));
    EXPECT_EQ(status_of("bert")["pair"], true);

    ASSERT_NO_FATAL_FAILURE(restore("bert", "one", "--size 3"));
    for (const char* name : {"one", "two", "three"}) start(name, "--size 3");
    EXPECT_TRUE(gets_voters("three", 3));
    EXPECT_EQ(status_of("three")["pair"], false);
    EXPECT_TRUE(registry("three", "get", "/first"));
    EXPECT_EQ(run({"restore", "--input", path("bert.backup"), "--data-dir", path("never"), "--pair",
                   "--size", "3"})
                  .status,
              64);
}

}  // namespace
}  // namespace quorate::blackbox
