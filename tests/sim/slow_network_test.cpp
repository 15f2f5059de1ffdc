// Tests messages that take longer than an election timeout to arrive.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// A network of 200 kB/s, on which a 200 kB message takes about three election timeouts.
class SlowNetwork : SmallWorld {
public:
    SlowNetwork() : SmallWorld(group_of(3)) {
        world_.dismiss_referee();  // the invariant checkers support only Workload's requests
        world_.on_event = [this](Process&, const Event& event) {
            if (std::holds_alternative<LeaderElected>(event)) ++elected_;
            if (std::holds_alternative<Seats>(event)) ++told_of_seats_;
            const auto* done = std::get_if<RequestDone>(&event);
            if (done != nullptr && done->ok()) ++committed_;
        };
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(5s);
        world_.network().weather.per_byte = 5us;
        elected_ = told_of_seats_ = 0;
    }
    Node leader() { return *world_.leader(); }
    void say(Node node, const std::function<io::Command(Payload)>& how) {
        for (int i = 0; i < 5; ++i) {
            world_.submit(*world_.process(node), how(Payload(std::string(200'000, 'x'))));
            run_for(4s);
        }
    }
    void say_at_once(Node node, const std::function<io::Command(Payload)>& how) {
        for (int i = 0; i < 3; ++i) {
            world_.submit(*world_.process(node), how(Payload(std::string(200'000, 'x'))));
        }
        run_for(100ms);
    }
    void cut_off(Node node) { world_.kill(node, true); }
    void wait(Nanos time) { run_for(time); }
    int elected() const { return elected_; }
    int committed() const { return committed_; }
    int told_of_seats() const { return told_of_seats_; }

private:
    int elected_ = 0;
    int told_of_seats_ = 0;
    int committed_ = 0;
};

io::Command ordered(Payload data) {
    return io::SendOrdered{0, std::move(data)};
}
io::Command to_all(Payload data) {
    return io::SendToGroup{0, std::move(data)};
}

TEST(LongMessages, from_the_leader_cause_no_election) {
    SlowNetwork here;
    here.say(here.leader(), ordered);
    EXPECT_EQ(here.committed(), 5);
    here.say(here.leader(), to_all);
    EXPECT_EQ(here.elected(), 0);
}

TEST(LongMessages, from_a_follower_cause_no_election) {
    SlowNetwork here;
    const Node follower = (here.leader() + 1) % 3;
    here.say(follower, ordered);
    EXPECT_EQ(here.committed(), 5);
    here.say(follower, to_all);
    EXPECT_EQ(here.elected(), 0);
}

/// Heartbeats overtake large Appends, so the count of live voters in such an Append is stale when
/// it arrives.
TEST(LongMessages, cause_no_seats_event_with_a_stale_voter_count) {
    SlowNetwork here;
    const Node leader = here.leader();
    here.say_at_once(leader, ordered);
    here.cut_off((leader + 1) % 3);
    here.wait(8s);
    EXPECT_EQ(here.told_of_seats(), 2)
        << "each of those who live is told once that nobody may fail now";
}

}  // namespace
}  // namespace quorate::sim
