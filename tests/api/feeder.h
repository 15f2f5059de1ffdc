// Provides the fixture for the tests of timed actions.
#pragma once

#include <array>

#include "room.h"

namespace quorate::testing {

using OutcomeList = std::vector<std::string>;

/// A group of three that records each member's action outcomes, also across restarts.
struct Feeder {
    Feeder(ActionClock action_clock, bool is_durable, std::uint64_t seed = 1,
           std::optional<Duration> stated_error = {})
        : clock(action_clock),
          clock_error(stated_error),
          durable(is_durable),
          cluster{{.seed = seed}} {
        for (std::size_t i = 0; i < groups.size(); ++i) {
            cluster.add({}, [this, i](Coordinator& started) { join(started, i); });
        }
        cluster.elect(host(1));
        cluster.run_for(5s);
    }
    void join(Coordinator& coordinator, std::size_t i) {
        MemberOptions options;
        options.clock = clock;
        options.clock_error = clock_error;
        if (durable) options.data_dir = "data";
        Group& group =
            coordinator.join_group("feeder", "A", {.size = 3, .durable = durable}, options);
        groups[i] = &group;
        group.on_vote_request([this, &group](const VoteRequest& request) {
            if (votes) group.send_vote(request.poll, true);
        });
        group.set_actuator([this](const ActionDue&) { ran_at.push_back(cluster.now()); });
        group.on_action_due([this, i](const auto& e) { outcomes[i].push_back("due " + e.topic); });
        group.on_action_missed([this, i](const auto& e) {
            outcomes[i].push_back("missed " + e.topic);
            last_reason = e.reason;
        });
        group.on_action_cancelled(
            [this, i](const auto& e) { outcomes[i].push_back("cancelled " + e.topic); });
    }
    Coordinator& host(std::size_t i) const { return cluster.hosts()[i]; }
    PollId agree(const char* topic, Duration delay, ActionOptions options = {}) {
        const PollId poll =
            groups[1]->await(groups[1]->request_action_in(topic, delay, options))->poll;
        cluster.run_for(100ms);
        return poll;
    }
    void restart_all_but_first() {
        cluster.restart(host(1));
        cluster.restart(host(2));
    }
    void forbid_going_back() {
        cluster.add_invariant("the survivor's clock never goes back",
                              [this, last = Duration{}]() mutable {
                                  const Duration now = groups[0]->action_time();
                                  return std::exchange(last, now) <= now;
                              });
    }
    void cut_power_at_first_outcome() {
        ASSERT_TRUE(cluster.run_until([&] { return !outcomes[0].empty(); }));
        cluster.power_off(host(0));
    }
    void expect_all_ran_at(Duration meant, std::size_t count = 3) const {
        EXPECT_EQ(ran_at.size(), count);
        for (const Duration each : ran_at) EXPECT_LT(std::chrono::abs(each - meant), 5ms);
    }

    ActionClock clock;
    std::optional<Duration> clock_error;
    bool durable;
    bool votes = true;
    std::array<Group*, 3> groups{};
    std::array<OutcomeList, 3> outcomes;
    std::vector<Duration> ran_at;
    std::string last_reason;
    Cluster cluster;
};

}  // namespace quorate::testing
