// Tests Group::set_ready(): which member holds the lease, the operator's orders and the history.
#include <nlohmann/json.hpp>

#include "room.h"

namespace quorate::testing {
namespace {

/// Two controllers that report their readiness, and a tie-breaker.
class Readiness : public ::testing::Test {
protected:
    void start(const Adjust& controller = {}) {
        anna = &add("anna", controller);
        bert = &add("bert", controller);
        third = &add("third", [](CoordinatorOptions& options) { options.tie_breaker = true; });
        anna->set_ready(true);
        bert->set_ready(false, "loading");
        room.cluster.add_invariant("at most one member holds the lease", [this] {
            return !(anna->am_leader() && bert->am_leader()) && !third->am_leader();
        });
        ASSERT_TRUE(becomes(*anna, "active"));
        bert->set_ready(true);
        ASSERT_TRUE(becomes(*bert, "ready"));
        ASSERT_EQ(switchover(1), ">anna start ");
    }
    Group& add(const char* name, const Adjust& adjust = {}) {
        const auto named = [&](CoordinatorOptions& options) {
            options.component = name;
            if (adjust) adjust(options);
        };
        return room.add({.size = 3}, named).group;
    }

    /// Returns the status that `member` has published, as the tie-breaker sees it.
    nlohmann::json program_of(const Group& member) const {
        for (const MemberInfo& each : third->status().members) {
            for (const Property& property : each.properties) {
                if (each.id == member.status().id && property.name == "quorate.program")
                    return nlohmann::json::parse(property.value);
            }
        }
        return nlohmann::json::object();
    }
    bool becomes(const Group& member, const std::string& state) {
        return room.await([&] { return program_of(member).value("state", "") == state; });
    }
    nlohmann::json history() const {
        const Node node = third->registry().find("/quorate-run/switchovers");
        return node ? nlohmann::json::parse(node.data())["switchovers"] : nlohmann::json::array();
    }
    /// Waits for entry `count` (1-based) of the history, and returns "FROM>TO CAUSE DETAIL".
    std::string switchover(std::size_t count) {
        if (!room.await([&] { return history().size() >= count; })) return "none";
        const nlohmann::json entry = history()[count - 1];
        const auto text = [&](const char* field) {
            return entry[field].is_null() ? "" : entry[field].get<std::string>();
        };
        return text("from") + '>' + text("to") + ' ' + text("cause") + ' ' + text("detail");
    }
    void order(const std::string& data) {
        Registry& registry = third->registry();
        const char* path = "/quorate-run/control";
        ASSERT_TRUE(third->await(registry.find(path) ? registry.set(path, data)
                                                     : registry.create(path, data)));
    }
    bool keeps_the_lease(const Group& member) {
        return !room.cluster.run_until([&] { return !member.am_leader(); }, 3s);
    }

    Room room;
    Group* anna = nullptr;
    Group* bert = nullptr;
    Group* third = nullptr;
};

TEST_F(Readiness, AReadyMemberTakesOverFromOneThatIsNotReady) {
    start();
    ASSERT_TRUE(anna->await(anna->set_ready(false, "no device")));
    EXPECT_FALSE(anna->am_leader());
    EXPECT_TRUE(room.cluster.run_until([&] { return bert->am_leader(); }, Timing{}.heartbeat));
    EXPECT_EQ(switchover(2), "anna>bert unhealthy no device");
    ASSERT_TRUE(becomes(*anna, "failed"));
    EXPECT_EQ(program_of(*anna)["reason"], "no device");
    EXPECT_TRUE(room.await([&] { return anna->metrics().program_state == "failed"; }));
    EXPECT_EQ(third->metrics().program_state, "");

    anna->set_ready(true);
    EXPECT_TRUE(keeps_the_lease(*bert));
    EXPECT_EQ(history().size(), 2U);
}

TEST_F(Readiness, NoMemberHoldsTheLeaseUntilOneIsReady) {
    start();
    ASSERT_TRUE(bert->await(bert->set_ready(false)));
    ASSERT_TRUE(anna->await(anna->set_ready(false)));
    EXPECT_FALSE(room.cluster.run_until([&] { return room.leader_now() != nullptr; }, 3s));
    bert->set_ready(true);
    EXPECT_EQ(switchover(2), "anna>bert unhealthy the component is not ready");
}

TEST_F(Readiness, ASwitchoverOutlastsAHigherPriority) {
    start();
    anna->set_priority(5);
    order(R"({"chosen":"bert"})");
    EXPECT_EQ(switchover(2), "anna>bert planned quorate switchover");
    EXPECT_TRUE(keeps_the_lease(*bert));
    order("{}");
    EXPECT_EQ(switchover(3), "bert>anna preempted anna has a higher priority");
}

TEST_F(Readiness, AMemberInMaintenanceDoesNotTakeOver) {
    start();
    order(R"({"maintenance":["anna"]})");
    EXPECT_EQ(switchover(2), "anna>bert planned maintenance");
    EXPECT_TRUE(becomes(*anna, "maintenance"));
    bert->set_ready(false);
    EXPECT_FALSE(room.cluster.run_until([&] { return anna->am_leader(); }, 3s));
    order("{}");
    EXPECT_TRUE(room.await([&] { return anna->am_leader(); }));
}

TEST_F(Readiness, MaintenanceWaitsForAKeptLease) {
    start([](CoordinatorOptions& options) { options.keeps_lease = true; });
    order(R"({"maintenance":["anna"]})");
    ASSERT_TRUE(room.await([&] { return !anna->am_leader(); }));
    EXPECT_FALSE(room.cluster.run_until(
        [&] { return bert->am_leader() || program_of(*anna)["state"] == "maintenance"; },
        Timing{}.election_min / 3));
    EXPECT_EQ(switchover(2), "anna>bert planned maintenance");
}

TEST_F(Readiness, ASwitchoverWaitsForAComponentThatResignsItself) {
    const auto join = [this](const char* name) {
        Coordinator& host = room.cluster.add({.component = name});
        MemberOptions options = CoordinatorOptions{}.member();
        options.keeps_lease = options.waits_for_resign = true;
        Group& group = host.join_group("room", "A", {.size = 3}, options);
        return &group;
    };
    anna = join("anna");
    bert = join("bert");
    third = &add("third", [](CoordinatorOptions& options) { options.tie_breaker = true; });
    anna->set_ready(true);
    bert->set_ready(false);
    ASSERT_EQ(switchover(1), ">anna start ");
    bert->set_ready(true);
    ASSERT_TRUE(becomes(*bert, "ready"));

    order(R"({"chosen":"bert"})");
    EXPECT_TRUE(keeps_the_lease(*anna));
    EXPECT_EQ(anna->status().successor, bert->status().id);
    anna->resign({});
    EXPECT_EQ(switchover(2), "anna>bert planned quorate switchover");
}

TEST_F(Readiness, TheHistoryRecordsWhyEachActivationEnded) {
    start([](CoordinatorOptions& options) { options.component_timeout = 500ms; });
    ASSERT_TRUE(anna->await(anna->transfer_leadership(bert->status().id)));
    EXPECT_EQ(switchover(2), "anna>bert planned leadership was transferred");
    ASSERT_TRUE(becomes(*anna, "ready"));
    bert->resign(100ms);
    EXPECT_EQ(switchover(3), "bert>anna planned the component resigned");
    ASSERT_TRUE(becomes(*bert, "ready"));
    room.cluster.hang(room[0].coordinator);
    EXPECT_EQ(switchover(4), "anna>bert hang component_timeout expired");
    room.cluster.resume(room[0].coordinator);
    ASSERT_TRUE(becomes(*anna, "ready"));
    room.cluster.isolate(room[1].coordinator);
    EXPECT_EQ(switchover(5), "bert>anna partition the member stopped responding");
    room.cluster.heal();
    ASSERT_TRUE(becomes(*bert, "ready"));
    room.cluster.stop(room[0].coordinator);
    EXPECT_EQ(switchover(6), "anna>bert planned the component was stopped");
}

TEST_F(Readiness, AppliesAfterARejoin) {
    start();
    bert->set_ready(false, "no device");
    Coordinator& host = room[1].coordinator;
    host.leave_group(*bert);
    ASSERT_TRUE(room.await([&] { return room[1].left; }));
    ASSERT_TRUE(host.join_group("room", "A", {.size = 3}));
    EXPECT_TRUE(room.await([&] { return program_of(*bert)["reason"] == "no device"; }));
}

TEST_F(Readiness, ARejoinStartsWithTheReadinessThatWasReportedOutsideTheGroup) {
    start();
    Coordinator& host = room[0].coordinator;
    ASSERT_TRUE(host.leave_group(*anna));
    ASSERT_TRUE(room.await([&] { return room[0].left; }));
    EXPECT_EQ(anna->metrics().program_state, "failed");
    EXPECT_FALSE(anna->set_ready(false, "no device"));
    bert->set_ready(false);
    ASSERT_TRUE(host.join_group("room", "A", {.size = 3}));
    EXPECT_FALSE(room.cluster.run_until([&] { return anna->am_leader(); }, 5s));
    EXPECT_EQ(program_of(*anna)["reason"], "no device");
}

TEST_F(Readiness, AFlappingComponentWritesItsHistoryFiveTimesASecond) {
    start();
    ASSERT_TRUE(bert->await(bert->set_ready(false)));
    const auto writes = [&] {
        return third->registry().find("/quorate-run/switchovers").version();
    };
    const auto before = writes();
    for (int i = 0; i < 25; ++i) {
        for (const bool ready : {false, true}) {
            anna->set_ready(ready);
            room.cluster.run_for(20ms);
        }
    }
    EXPECT_LE(writes() - before, 6);
    room.cluster.run_for(1s);
    EXPECT_EQ(switchover(2), "anna>anna unhealthy the component is not ready");
    int activations = 0;
    for (const nlohmann::json& entry : history()) activations += entry.value("count", 1);
    EXPECT_EQ(activations, 26);
}

TEST_F(Readiness, TheHistoryReportsACrashAfterAReactivation) {
    start();
    ASSERT_TRUE(bert->await(bert->set_ready(false)));
    ASSERT_TRUE(anna->await(anna->set_ready(false, "cable")));
    anna->set_ready(true);
    ASSERT_EQ(switchover(2), "anna>anna unhealthy cable");
    bert->set_ready(true);
    ASSERT_TRUE(becomes(*bert, "ready"));
    room.cluster.crash(room[0].coordinator);
    EXPECT_EQ(switchover(3), "anna>bert crash the member's process died");
}

TEST_F(Readiness, TheFirstCallKeepsARunningLease) {
    for (const char* name : {"anna", "bert", "carl"}) add(name);
    Group& leader = room.leader().group;
    leader.set_ready(true);
    EXPECT_FALSE(room.cluster.run_until([&] { return !leader.am_leader(); }, 3s));
    EXPECT_EQ(leader.metrics().program_state, "active");
}

TEST_F(Readiness, IsRefusedOnAMemberThatCannotReportIt) {
    start();
    Group& observer = add("screen", [](CoordinatorOptions& it) { it.role = Role::observer; });
    for (Group* group : {third, &observer}) {
        const auto done = group->await(group->set_ready(true));
        ASSERT_FALSE(done);
        EXPECT_EQ(done.error().code, ErrorCode::bad_argument);
    }
}

TEST_F(Readiness, IsRefusedIfNoPropertyIsFree) {
    Group& group = add("anna");
    for (int i = 0; i < 16; ++i) group.set_property("p" + std::to_string(i), "x");
    room.add({.size = 3});
    room.cluster.run_until_leader();
    const auto done = group.await(group.set_ready(false));
    ASSERT_FALSE(done);
    EXPECT_EQ(done.error().code, ErrorCode::too_large);
}

}  // namespace
}  // namespace quorate::testing
