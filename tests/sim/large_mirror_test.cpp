// A mirror in a large group: the followers get the blocks without connecting to each other.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"
#include "tests/sim/world/mirror_hosts.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class LargeMirror : public testing::Test, protected SmallWorld {
protected:
    static constexpr Node members = 40;

    LargeMirror() : SmallWorld(group_of(members)) {
        for (Node node = 0; node < members; ++node) {
            world_.start(node);
            mirrors_.open(*world_.process(node));
        }
        world_.network().tap = [this](Life from, const std::string& to, const Payload&) {
            links_.emplace(from, to);
        };
        publish_for(6s);
        links_.clear();
    }
    void publish_for(Nanos time) {
        for (; time > 0s; time -= 50ms) {
            for (Process* process : world_.processes()) mirrors_.publish(*process, 64);
            run_for(50ms);
        }
    }
    void expect_fresh_blocks() {
        for (const Process* process : world_.processes())
            EXPECT_LT(mirrors_.age(*process).value_or(1h), 100ms) << process->label();
    }
    /// Kills the leader after a block that reaches only holder_, whose frames are then blocked.
    /// Returns the new leader.
    Node fail_over_while_one_follower_has_the_last_block() {
        const Node leader = world_.leader().value();
        holder_ = (leader + 1) % members;
        for (Node node = 0; node < members; ++node) {
            if (node != leader && node != holder_) world_.network().cut(leader, node);
        }
        published_at_ = world_.scheduler().now();
        mirrors_.publish(*world_.process(leader), 64);
        run_for(20ms);
        world_.kill(leader);
        for (Node node = 0; node < members; ++node) world_.network().cut(holder_, node);
        world_.run_until(3s, [&] { return world_.leader().has_value(); });
        return world_.leader().value();
    }
    void expect_current_only_with_last_block(Node leader, std::optional<Node> except) {
        const std::uint64_t term = world_.process(leader)->mailbox.status().term;
        const Process* const excepted = except ? world_.process(*except) : nullptr;
        std::size_t current = 0;
        for (Nanos time{}; time < 1s; time += 1ms) {
            run_for(1ms);
            current = 0;
            for (const Process* process : world_.processes()) {
                if (process->mailbox.status().term < term || !mirrors_.is_current(*process))
                    continue;
                ++current;
                if (process == excepted) continue;
                ASSERT_LT(mirrors_.age(*process).value_or(1h),
                          world_.scheduler().now() - published_at_ + 25ms)
                    << process->label();
            }
        }
        EXPECT_GE(current, members - 2);
    }

    Node holder_ = 0;
    Nanos published_at_{};
    MirrorHosts mirrors_{world_};
    std::set<std::pair<Life, std::string>> links_;  ///< those that have carried a frame
};

TEST_F(LargeMirror, UsesOnlyTheLeadersLinksWhileItPublishes) {
    publish_for(2s);
    expect_fresh_blocks();
    EXPECT_EQ(links_.size(), 2 * (members - 1));
}

TEST_F(LargeMirror, NeedsFewLinksWhileTheLeaderPublishesNothing) {
    run_for(5s);
    EXPECT_LT(links_.size(), 8 * members);
}

TEST_F(LargeMirror, NeedsFewLinksInAFailover) {
    world_.kill(world_.leader().value());
    publish_for(2s);
    expect_fresh_blocks();
    EXPECT_LT(links_.size(), members * members / 3);
}

TEST_F(LargeMirror, BecomesCurrentWithFewLinksIfTheNewLeaderPublishesNothing) {
    world_.kill(world_.leader().value());
    run_for(3s);
    for (const Process* process : world_.processes())
        EXPECT_TRUE(mirrors_.is_current(*process)) << process->label();
    EXPECT_LT(links_.size(), members * members / 3);
}

TEST_F(LargeMirror, WaitsForTheLastBlockIfTheNewLeaderReceivesItLate) {
    const Node leader = fail_over_while_one_follower_has_the_last_block();
    world_.scheduler().after(80ms, [&] { world_.network().mend_all(); });
    expect_current_only_with_last_block(leader, std::nullopt);
}

TEST_F(LargeMirror, WaitsForTheLastBlockIfOnlyTheFollowersCanGetIt) {
    const Node leader = fail_over_while_one_follower_has_the_last_block();
    world_.network().mend_all();
    world_.network().cut(holder_, leader);
    expect_current_only_with_last_block(leader, leader);
}

}  // namespace
}  // namespace quorate::sim
