// Tests that the history and the log name a stalled process, and blame the network only otherwise.
#include <nlohmann/json.hpp>

#include "room.h"

namespace quorate::testing {
namespace {

/// Two controllers, of which anna is active.
class Stalls : public ::testing::Test {
protected:
    void start(const GroupSpec& spec) {
        for (const std::string name : {"anna", "bert", "third"}) {
            if (name == "third" && spec.size == 2) break;
            Member& member = room.add(spec, [&](CoordinatorOptions& options) {
                options.component = name;
                options.tie_breaker = name == "third";
                options.log.sink = [this](const LogLine& line) {
                    warnings += line.name + ": " + line.text + '\n';
                };
            });
            if (name != "third") member.group.set_ready(name == "anna");
        }
        ASSERT_TRUE(room.await([&] { return history().size() == 1; }));
        room[1].group.set_ready(true);
        room.cluster.run_for(1s);
    }
    void stall(std::size_t member, Duration length) {
        room.cluster.pause(room[member].coordinator);
        room.cluster.run_for(length);
        room.cluster.resume(room[member].coordinator);
    }
    /// Returns the entries as "FROM>TO CAUSE DETAIL".
    std::vector<std::string> history() {
        std::vector<std::string> entries;
        const Node node = room[1].group.registry().find("/quorate-run/switchovers");
        if (!node) return entries;
        const nlohmann::json stored = nlohmann::json::parse(node.data());
        for (const nlohmann::json& entry : stored["switchovers"]) {
            const auto text = [&](const char* field) {
                return entry[field].is_null() ? "" : entry[field].get<std::string>();
            };
            entries.push_back(text("from") + '>' + text("to") + ' ' + text("cause") + ' ' +
                              text("detail"));
        }
        return entries;
    }
    void expect_settled_history(std::size_t size, const std::string& start_of_last) {
        room.cluster.run_for(10s);
        const std::vector<std::string> entries = history();
        ASSERT_EQ(entries.size(), size) << ::testing::PrintToString(entries);
        EXPECT_TRUE(entries.back().starts_with(start_of_last)) << entries.back();
    }

    std::string warnings;
    Room room;
};

TEST_F(Stalls, TheActiveMemberCorrectsTheHistoryAndWarns) {
    start({.size = 3});
    stall(0, 800ms);
    expect_settled_history(2, "anna>bert hang the process or machine of anna stalled for 8");
    EXPECT_NE(warnings.find("anna: the group's thread stalled for "), std::string::npos);
    EXPECT_EQ(warnings.find("network"), std::string::npos) << warnings;
}

TEST_F(Stalls, AnEvictedMemberCorrectsAnOlderEntry) {
    start({.size = 3});
    room.cluster.pause(room[0].coordinator);
    ASSERT_TRUE(room.await([&] { return history().size() == 2; }));
    room[1].group.resign(100ms);
    room.cluster.run_for(10 * Timing{}.peer_timeout);
    room.cluster.resume(room[0].coordinator);
    expect_settled_history(3, "bert>bert planned");
    EXPECT_TRUE(history().at(1).starts_with("anna>bert hang")) << history().at(1);
}

TEST_F(Stalls, TheStandbyOfAPairCorrectsTheInterruptionThatItCaused) {
    start({.size = 2, .pair = true});
    stall(1, 600ms);
    room.cluster.run_for(10s);
    ASSERT_EQ(history().size(), 2U);
    EXPECT_NE(history()[1].find("hang the process or machine of bert"), std::string::npos)
        << history()[1];
}

TEST_F(Stalls, AHarmlessStallDoesNotHideALaterPartition) {
    start({.size = 3, .timing = Timing::wan()});
    stall(0, 550ms);
    room.cluster.run_for(5s);
    room.cluster.isolate(room[0].coordinator);
    room.cluster.run_for(4s);
    room.cluster.heal();
    expect_settled_history(2, "anna>bert partition");
}

TEST_F(Stalls, AStallDuringAPartitionDoesNotHideIt) {
    start({.size = 3});
    room.cluster.isolate(room[0].coordinator);
    room.cluster.run_for(600ms);
    stall(0, 200ms);
    room.cluster.heal();
    expect_settled_history(2, "anna>bert partition");
}

TEST_F(Stalls, AStandbysStallDoesNotHideThePartitionOfTheActiveMember) {
    start({.size = 3});
    room.cluster.isolate(room[0].coordinator);
    stall(1, 200ms);
    expect_settled_history(2, "anna>bert partition");
}

}  // namespace
}  // namespace quorate::testing
