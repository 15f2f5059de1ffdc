// A group of many: what each member sends does not grow with their number.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// Of each member in a second.
struct Traffic {
    double frames = 0;
    double bytes = 0;
};

/// Members that start together, and so have heard of all others. There are no faults.
class Crowd : SmallWorld {
public:
    explicit Crowd(std::uint32_t members, bool beacon = false)
        : SmallWorld(profile_of(members, beacon)) {
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        world_.network().tap = [this](Life from, const std::string& to, const Payload& frame) {
            links_.emplace(from, to);
            bytes_ += static_cast<double>(frame.size());
        };
    }

    /// Everybody has everybody in the roster, and follows the one leader.
    bool is_settled() {
        const std::optional<Node> leader = world_.leader();
        if (!leader || world_.processes().size() < world_.machines()) return false;
        const MemberId led_by = world_.process(*leader)->loop->id();
        for (Process* process : world_.processes()) {
            const raft::Raft* raft = process->loop->raft();
            if (raft == nullptr || raft->leader() != led_by) return false;
            if (process->loop->machine()->roster().size() < world_.machines()) return false;
        }
        return true;
    }
    bool settles() {
        for (int i = 0; i < 600 && !is_settled(); ++i) run_for(100ms);
        return is_settled();
    }
    std::size_t voters() {
        return world_.process(*world_.leader())->loop->raft()->configuration().voters.size();
    }

    /// Returns the number of links per member that have carried a frame since the last call.
    std::size_t take_links() { return std::exchange(links_, {}).size() / world_.machines(); }
    Nanos now() { return world_.scheduler().now(); }
    void interrupt_network(Nanos time) {
        for (Node from = 0; from < world_.machines(); ++from) {
            for (Node to = 0; to < world_.machines(); ++to) world_.network().cut(from, to);
        }
        run_for(time);
        world_.network().mend_all();
        run_for(8s);
    }

    Traffic traffic(Nanos time) {
        const std::uint64_t frames_before = world_.network().frames();
        const double bytes_before = bytes_;
        run_for(time);
        const double seconds = std::chrono::duration<double>(time).count();
        const double shares = seconds * world_.machines();
        const auto frames = static_cast<double>(world_.network().frames() - frames_before);
        return {frames / shares, (bytes_ - bytes_before) / shares};
    }

private:
    static Profile profile_of(std::uint32_t members, bool beacon) {
        Profile profile = group_of(members);
        profile.spec.timing = Timing::wan();
        profile.beacon = beacon;
        return profile;
    }

    double bytes_ = 0;
    std::set<std::pair<Life, std::string>> links_;
};

Traffic traffic_of(std::uint32_t members) {
    Crowd crowd(members);
    EXPECT_TRUE(crowd.settles()) << members << " members have not come together";
    const Traffic traffic = crowd.traffic(3s);
    EXPECT_TRUE(crowd.is_settled()) << "nobody was lost meanwhile";
    EXPECT_EQ(crowd.voters(), members);
    return traffic;
}

/// A heartbeat and its answer for each, whatever their number: the group's traffic is linear in it.
TEST(Crowd, of_two_hundred_each_says_no_more_than_of_fifty) {
    const Traffic fifty = traffic_of(50);
    const Traffic two_hundred = traffic_of(200);
    constexpr double heartbeats = 4;  // a second
    EXPECT_GT(fifty.frames, heartbeats);
    EXPECT_LT(fifty.frames, 1.25 * 2 * heartbeats);
    EXPECT_LT(two_hundred.frames, 1.25 * fifty.frames);
    EXPECT_LT(two_hundred.bytes, 1.25 * fifty.bytes);
}

/// All hear of all at once, and answers take as long as where many share a processor.
class Arrivals : SmallWorld {
public:
    explicit Arrivals(std::uint32_t members) : SmallWorld(group_of(members)) {
        world_.network().weather.delay_min = 20ms;
        world_.network().weather.delay_max = 60ms;
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
    }
    /// What each member has said by then.
    double frames_until_one_leads() {
        for (int i = 0; i < 600 && !world_.leader(); ++i) run_for(100ms);
        EXPECT_TRUE(world_.leader());
        return static_cast<double>(world_.network().frames()) / world_.machines();
    }
};

TEST(Crowd, that_meets_by_a_beacon_says_little_until_one_leads) {
    const double to_each_other = 2 * 99;  // a Hello, and its answer
    EXPECT_LT(Arrivals(100).frames_until_one_leads(), 4 * to_each_other);
}

void expect_few_links(std::uint32_t members, bool beacon) {
    Crowd crowd(members, beacon);
    ASSERT_TRUE(crowd.settles());
    const Nanos joined_at = crowd.now();
    crowd.traffic(2s);
    const std::size_t at_start = crowd.take_links();
    crowd.interrupt_network(2s);
    EXPECT_TRUE(crowd.is_settled());
    const std::size_t in_outage = crowd.take_links();
    std::cout << members << " members joined in " << seconds(joined_at)
              << " s; links per member: " << at_start << " at the start, " << in_outage
              << " in an outage\n";
    EXPECT_LE(at_start, 25U);
    EXPECT_LE(in_outage, 25U);
    EXPECT_LE(joined_at, 5s);
}

TEST(Crowd, NeedsFewLinksToStartAndToRecoverFromAnOutage) {
    expect_few_links(100, false);
    expect_few_links(100, true);
}

TEST(Crowd, OfAThousandNeedsFewLinks) {
    Crowd crowd(1000);
    ASSERT_TRUE(crowd.settles());
    const std::size_t links = crowd.take_links();
    std::cout << "joined in " << seconds(crowd.now()) << " s with " << links
              << " links per member\n";
    EXPECT_LE(links, 25U);
}

}  // namespace
}  // namespace quorate::sim
