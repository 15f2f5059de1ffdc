// The four-letter commands and metrics that health checks and monitoring systems use.
#include "tests/unit/zookeeper/caller.h"
#include "zookeeper/server/metric_table.h"

namespace quorate::zookeeper {
namespace {

Settings with_all_words() {
    Settings settings;
    settings.words = {"*"};
    return settings;
}

std::string answer_to(Plant& plant, std::string_view word) {
    Caller people(plant);
    people.write(word);
    return people.text();
}

/// Returns the value of `zk_NAME` in the output of `mntr`, or "" if it is missing.
std::string monitored(Plant& plant, const std::string& name) {
    const std::string text = answer_to(plant, "mntr");
    const std::size_t line = text.find("zk_" + name + '\t');
    if (line == std::string::npos) return {};
    const std::size_t value = text.find('\t', line) + 1;
    return text.substr(value, text.find('\n', value) - value);
}

TEST(FourLetterCommands, RuokSucceedsWithoutAQuorum) {
    Plant plant;
    plant.store.serves_as.reset();
    EXPECT_EQ(answer_to(plant, "ruok"), "imok");
    EXPECT_EQ(answer_to(plant, "srvr").find("Mode: "), std::string::npos);
}

TEST(FourLetterCommands, IsroNeedsNoWhitelistEntry) {
    Plant plant;
    EXPECT_EQ(answer_to(plant, "isro"), "rw");
    EXPECT_NE(answer_to(plant, "mntr").find("whitelist"), std::string::npos);
}

TEST(FourLetterCommands, MntrKeepsTheEphemeralCountCorrectAsNodesAndSessionsChange) {
    constexpr std::int32_t ephemeral = 1;
    Plant plant(with_all_words());
    Caller caller(plant);
    caller.greet();
    caller.call(Operation::create, create_body("/a"));
    caller.call(Operation::create, create_body("/a/1", "", ephemeral));
    EXPECT_EQ(monitored(plant, "ephemerals_count"), "1");

    // Within one loop iteration, /b changes from ephemeral to persistent, and /c the other way.
    caller.ask(Operation::create, create_body("/b", "", ephemeral));
    caller.ask(Operation::remove, remove_body("/b"));
    caller.ask(Operation::create, create_body("/b"));
    caller.ask(Operation::create, create_body("/c"));
    caller.ask(Operation::remove, remove_body("/c"));
    caller.ask(Operation::create, create_body("/c", "", ephemeral));
    plant.turn();
    EXPECT_EQ(monitored(plant, "ephemerals_count"), "2");

    plant.store.has_lists = false;
    caller.ask(Operation::create, create_body("/d", "", ephemeral));
    plant.turn();
    plant.store.has_lists = true;
    EXPECT_EQ(monitored(plant, "ephemerals_count"), "3");

    plant.store.end_session(caller.session.id);
    plant.turn();
    EXPECT_EQ(monitored(plant, "ephemerals_count"), "0");
}

TEST(FourLetterCommands, MntrPrintsFractionsOnlyInAverages) {
    Settings settings = with_all_words();
    settings.add_metrics = [](std::vector<ServerMetric>& rows) {
        MetricTable to(rows);
        to.summary("fsynctime", std::chrono::microseconds(4125), 2, "");
        to.summary("election_time", {}, 0, "");
        to.gauge("last_proposal_size", -1, "");
    };
    Plant plant(settings);
    EXPECT_EQ(monitored(plant, "avg_fsynctime"), "2.062");
    EXPECT_EQ(monitored(plant, "cnt_fsynctime"), "2");
    EXPECT_EQ(monitored(plant, "sum_fsynctime"), "4");
    EXPECT_EQ(monitored(plant, "avg_election_time"), "0.000");
    EXPECT_EQ(monitored(plant, "last_proposal_size"), "-1");
}

TEST(ZooKeeperMetrics, ArePublishedOnceASecondWithOrWithoutAQuorum) {
    int shown = 0;
    Settings settings;
    settings.on_metrics = [&](const std::vector<ServerMetric>& all) {
        shown += all.empty() ? 0 : 1;
    };
    Plant plant(settings);
    plant.turn();
    plant.pass(std::chrono::milliseconds(999));
    EXPECT_EQ(shown, 1);
    EXPECT_EQ(plant.server.due(), std::chrono::seconds(1));
    plant.store.serves_as.reset();
    plant.pass(std::chrono::milliseconds(1));
    EXPECT_EQ(shown, 2);
}

}  // namespace
}  // namespace quorate::zookeeper
