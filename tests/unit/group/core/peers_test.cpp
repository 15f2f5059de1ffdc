// Who is known, and how much of it.
#include "group/core/peers.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

MemberId id(std::uint64_t number) {
    return {1, number};
}

TEST(Peers, BeyondTheBoundWhoWasHeardLongestAgoIsForgotten) {
    TimerTable timers;
    Peers peers(16, timers);
    for (std::uint64_t i = 1; i <= 16; ++i) peers.introduce(id(i), {}, Nanos(i));
    peers.heard(id(1), {}, 1s);
    peers.introduce(id(17), {}, 2s);
    EXPECT_EQ(peers.all().size(), 16u);
    EXPECT_NE(peers.find(id(1)), nullptr);
    EXPECT_EQ(peers.find(id(2)), nullptr);
    EXPECT_NE(peers.find(id(17)), nullptr);
}

TEST(Peers, DoesNotFindAPeerThatWasRemovedSinceItsLastLookup) {
    TimerTable timers;
    Peers peers(1, timers);
    peers.heard(id(1), {}, 1s);
    ASSERT_NE(peers.find(id(1)), nullptr);
    peers.heard(id(2), {}, 2s);
    EXPECT_EQ(peers.find(id(1)), nullptr);
    ASSERT_NE(peers.find(id(2)), nullptr);
    peers.forget_silent(10s, 1s, [&](MemberId each) { return peers.is_dead(each); });
    EXPECT_EQ(peers.find(id(2)), nullptr);
}

TEST(Peers, BeyondTheBoundSeedsAndWhoAnsweredAreKeptLongest) {
    TimerTable timers;
    Peers peers(3, timers);
    peers.add_target("tcp://10.0.0.1:1", 0s, true);
    peers.add_target("tcp://10.0.0.2:1", 0s).answered = true;
    peers.add_target("tcp://10.0.0.3:1", 0s);
    peers.add_target("tcp://10.0.0.4:1", 1s);
    EXPECT_EQ(peers.targets().size(), 3u);
    EXPECT_EQ(peers.find_target("tcp://10.0.0.3:1"), nullptr);
    peers.add_target("tcp://10.0.0.5:1", 2s);
    EXPECT_NE(peers.find_target("tcp://10.0.0.1:1"), nullptr);
    EXPECT_NE(peers.find_target("tcp://10.0.0.2:1"), nullptr);
}

TEST(Peers, OnlyAHigherVersionChangesAnAddressOrClearsItsDeath) {
    TimerTable timers;
    Peers peers(16, timers);
    peers.locate(id(1), "tcp://10.0.0.1:1", 2s);
    peers.mark_dead(id(1), false, 4s);
    peers.locate(id(1), "tcp://10.0.0.2:1", 1s);
    EXPECT_EQ(peers.find(id(1))->address.endpoint, "tcp://10.0.0.1:1");
    peers.locate(id(1), "tcp://10.0.0.1:1", 3s);
    EXPECT_TRUE(peers.is_dead(id(1)));
    peers.locate(id(1), "tcp://10.0.0.1:1", 5s);
    EXPECT_FALSE(peers.is_dead(id(1)));
    peers.mark_dead(id(1), true, 6s);
    peers.locate(id(1), "tcp://10.0.0.2:1", 7s);
    EXPECT_TRUE(peers.is_dead(id(1))) << "a Farewell is final";
}

}  // namespace
}  // namespace quorate::group
