// Readings must not displace decisions from the event queue of a stalled component.
#include "room.h"

namespace quorate::testing {
namespace {

/// A group of three whose leader hangs, and records its events when it resumes.
struct StalledLeader {
    explicit StalledLeader(const CoordinatorOptions& options) {
        for (int i = 0; i < 3; ++i) {
            Group& group = cluster.add(options).join_group("plant", "A", {.size = 3});
            groups.push_back(&group);
        }
        cluster.elect(cluster.hosts()[0]);
        cluster.run_for(1s);
        groups[0]->on_message(
            [this](const Message& message) { seen += message.ordered ? 'O' : 'r'; });
        groups[0]->on_events_lost([this](const EventsLost&) { seen += '-'; });
        groups[0]->on_lease([this](const LeaseChanged& lease) { seen += lease.held ? 'H' : 'E'; });
        cluster.hang(cluster.hosts()[0]);
    }
    void send(int count, bool is_ordered, std::size_t bytes = 8) {
        for (int i = 0; i < count; ++i) {
            const std::string data(bytes, 'x');
            ASSERT_TRUE(groups[1]->await(is_ordered ? groups[1]->send_ordered(data)
                                                    : groups[1]->send(data)));
            cluster.run_for(5ms);
        }
    }
    std::string resume() {
        cluster.resume(cluster.hosts()[0]);
        cluster.run_for(1s);
        return seen;
    }

    std::string seen;
    std::vector<Group*> groups;
    Cluster cluster;
};

TEST(FullEventQueue, DropsReadingsFirstAndMarksEachGap) {
    StalledLeader plant({.mailbox_events = 16});
    plant.send(40, false);
    plant.send(2, true);
    plant.send(40, false);
    EXPECT_EQ(plant.resume(), std::string(16, 'r') + "-OO-");
}

TEST(FullEventQueue, DeliversTheEndOfALeaseEvenIfTheReserveIsFull) {
    StalledLeader plant({.mailbox_events = 16});
    plant.send(40, true);
    plant.groups[1]->set_priority(9);
    plant.cluster.run_for(3s);
    EXPECT_EQ(plant.resume(), std::string(16, 'O') + "-E-");
}

TEST(FullEventQueue, ReservesAQuarterOfTheBytesForDecisions) {
    StalledLeader plant({.mailbox_events = 16, .mailbox_bytes = 8000});
    plant.send(40, false, 1000);
    plant.send(3, true, 1000);
    EXPECT_EQ(plant.resume(), "rrrrrr--OO-");
}

TEST(FullEventQueue, HoldsAtMost192MebibytesOfReadingsByDefault) {
    StalledLeader plant({});
    plant.send(193, false, 1 << 20);
    EXPECT_EQ(plant.resume(), std::string(192, 'r') + '-');
}

TEST(FullEventQueue, AcceptsOneEventOfEachKindThatExceedsTheByteLimit) {
    StalledLeader plant({.mailbox_bytes = 100});
    plant.send(1, false, 1000);
    plant.send(2, true, 1000);
    EXPECT_EQ(plant.resume(), "rO-");
}

TEST(FullEventQueue, CountsEachMessageOfABurst) {
    for (const CoordinatorOptions& limit :
         {CoordinatorOptions{.mailbox_events = 16}, CoordinatorOptions{.mailbox_bytes = 16'000}}) {
        StalledLeader plant(limit);
        std::vector<std::uint64_t> indexes;
        for (int burst = 0; burst < 4; ++burst) {
            for (int i = 0; i < 6; ++i)
                plant.groups[1]->send_ordered(std::string(1000, 'x'), [&](const RequestDone& done) {
                    indexes.push_back(done.index);
                });
            plant.cluster.run_for(20ms);
        }
        const std::string seen = plant.resume();
        EXPECT_EQ(seen.find('-'), 16U);
        EXPECT_EQ(seen.rfind('O'), 15U);
        ASSERT_EQ(indexes.size(), 24U);
        for (std::size_t i = 0; i < indexes.size(); ++i) EXPECT_EQ(indexes[i], indexes[0] + i);
    }
}

}  // namespace
}  // namespace quorate::testing
