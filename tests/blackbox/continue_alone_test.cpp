// Tests --pair and quorate continue-alone with real processes.
#include "durable_members.h"
#include "keys.h"
#include "watch.h"

namespace quorate::blackbox {
namespace {

/// A durable pair. Member 0 is the survivor.
class ContinueAlone : public Durable {
protected:
    ContinueAlone() { members_.resize(2); }

    /// Starts both members, and waits until each has applied the node /before as a voter.
    void start_pair(const Arguments& first = {}, const Arguments& second = {}) {
        start_in_pair(0, first);
        start_in_pair(1, second);
        put(*members_[1], "/before");
        expect_history({"/before"});
    }
    void start_in_pair(std::size_t i, Arguments more = {}) {
        more.emplace_back("--pair");
        start(i, calm_timing(more));
    }
    Ended order(Arguments more = {}) const {
        more.insert(more.begin(), {"continue-alone", "--connect", members_[0]->endpoint});
        return run(more);
    }
    static void expect_failure(const Ended& ended, int status, const Arguments& parts) {
        EXPECT_EQ(ended.status, status) << ended.errors;
        EXPECT_EQ(ended.output, "");
        expect_text(ended.errors, parts);
    }
    std::string write_config(const std::string& lines) const {
        std::filesystem::create_directories(folder_);
        const std::string file = folder_ / "member.conf";
        std::ofstream(file) << "group = test.A\nbeacon = off\n" << lines;
        return file;
    }
};

TEST_F(ContinueAlone, KeepsEveryWriteAfterTheOtherMemberIsKilled) {
    start_pair();
    members_[1].reset();
    const Ended ended = order();
    EXPECT_EQ(ended.status, 0) << ended.errors;
    EXPECT_EQ(ended.output, "m0 of test.A continues alone\n");
    EXPECT_EQ(members_[0]->ask("create /alone kept")["ok"], true);

    const Ended repeated = order({"--json"});
    ASSERT_EQ(repeated.status, 0) << repeated.errors;
    EXPECT_EQ(Json::parse(repeated.output),
              (Json{{"group", "test.A"}, {"name", "m0"}, {"founded", false}}));

    start_in_pair(1);
    expect_history({"/before", "/alone"});
}

TEST_F(ContinueAlone, IsAlsoAnInputLine) {
    start_pair();
    EXPECT_EQ(members_[0]->ask("continue-alone")["error"], "refused");
    members_[1].reset();
    EXPECT_EQ(members_[0]->ask("continue-alone")["ok"], true);
    EXPECT_EQ(members_[0]->ask("create /alone kept")["ok"], true);
}

TEST_F(ContinueAlone, IsRefusedWhileTheOtherMemberRuns) {
    start_pair();
    expect_failure(order(), 1, {"m0 of test.A", "the other member is running"});
}

TEST_F(ContinueAlone, IsRefusedAfterARestart) {
    start_pair();
    kill_all();
    start_in_pair(0);
    expect_failure(order(), 1, {"may lack acknowledged writes", "Start the other member"});
}

TEST_F(ContinueAlone, IsRefusedUnlessTheGroupIsAPair) {
    start_with_data();
    members_[1].reset();
    expect_failure(order(), 64, {"--pair"});
}

TEST_F(ContinueAlone, IsRefusedForAReadOnlyKey) {
    const Keys keys;
    keys.make("viewer");
    std::filesystem::create_directory(keys.directory() + "/readers");
    std::filesystem::copy_file(keys.file("viewer.pub"), keys.directory() + "/readers/viewer.pub");
    const Arguments operators_key = keys.of("operator");
    start_pair(keys.of("m0"), keys.of("m1"));
    members_[1].reset();
    expect_failure(order(keys.of("viewer")), 1, {"read-only"});
    EXPECT_NE(members_[0]->ask("create /alone kept")["ok"], true);
    EXPECT_EQ(order(operators_key).status, 0);
}

TEST_F(ContinueAlone, FindsTheSurvivorOnlyIfExactlyOneMemberRuns) {
    start_pair();
    const Arguments search{"continue-alone",     "--group", "test.A", "--beacon", "off", "--seed",
                           members_[0]->endpoint};
    expect_failure(run(search), 64, {"several members", "m0 at tcp://", "m1 at tcp://"});
    members_[1].reset();
    // The survivor lists the other member as running until it detects the crash.
    Ended ended = run(search);
    for (const auto until = std::chrono::steady_clock::now() + patience;
         ended.status == 64 && std::chrono::steady_clock::now() < until;)
        ended = run(search);
    EXPECT_EQ(ended.status, 0) << ended.errors;
}

TEST_F(ContinueAlone, AddressesOnlyTheMemberOfAConfigurationFile) {
    start_pair();
    const std::string survivor = members_[0]->endpoint;
    const std::string killed = members_[1]->endpoint;
    members_[1].reset();
    const auto order_with = [&](const std::string& lines) {
        return run({"continue-alone", "--config", write_config(lines)});
    };
    expect_failure(order_with("seed = " + survivor + "\n"), 64, {"fixed port", "--connect"});
    expect_failure(order_with("seed = " + survivor + "\nlisten = " + killed + "\n"), 69, {killed});
    EXPECT_EQ(order_with("pair = true\nlisten = " + survivor + "\n").status, 0);
}

}  // namespace
}  // namespace quorate::blackbox
