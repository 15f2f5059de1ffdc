// ServingMode decides whether a member may serve ZooKeeper clients.
#include "zookeeper/serving/serving_mode.h"

#include <gtest/gtest.h>

#include <utility>

namespace quorate::serving {
namespace {

using Mode = ServingMode::Mode;

/// A follower that has joined a group of three, which has a leader and a quorum.
struct FollowerWithClients {
    FollowerWithClients() {
        status.id = {0, 1};
        status.state = State::follower;
        status.leader = {0, 2};
        status.size = 3;
        status.quorum = true;
        for (const MemberId id : {status.id, status.leader}) status.members.emplace_back().id = id;
    }
    void answer(bool done) { std::exchange(asked, nullptr)(done); }

    GroupStatus status;
    std::function<void(bool)> asked;
    ServingMode mode{[this](const std::function<void(bool)>& done) {
        EXPECT_FALSE(asked) << "it asks once at a time";
        asked = done;
    }};
};

TEST(ServingMode, StartsServingAfterASuccessfulSync) {
    FollowerWithClients member;
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    member.answer(false);
    EXPECT_EQ(member.mode.of(member.status), std::nullopt) << "nobody could tell";
    member.answer(true);
    EXPECT_EQ(member.mode.of(member.status), Mode::follower);
}

TEST(ServingMode, DoesNotServeIfEvictedDuringTheSync) {
    FollowerWithClients member;
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    const auto roster = std::exchange(member.status.members, {});
    member.answer(true);
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    member.status.members = roster;
    EXPECT_EQ(member.mode.of(member.status), std::nullopt) << "let in again, it asks again";
    member.answer(true);
    EXPECT_EQ(member.mode.of(member.status), Mode::follower);
}

TEST(ServingMode, KeepsServingDuringAnElectionButNotWithoutAQuorum) {
    FollowerWithClients member;
    member.mode.of(member.status);
    member.answer(true);
    member.status.leader = {};
    EXPECT_EQ(member.mode.of(member.status), Mode::follower);
    member.status.quorum = false;
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    member.status.quorum = true;
    EXPECT_EQ(member.mode.of(member.status), std::nullopt) << "others may have decided meanwhile";
}

TEST(ServingMode, IgnoresASyncStartedBeforeQuorumLoss) {
    FollowerWithClients member;
    member.mode.of(member.status);
    member.status.quorum = false;
    member.mode.of(member.status);
    member.status.quorum = true;
    member.answer(true);
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    member.answer(true);
    EXPECT_EQ(member.mode.of(member.status), Mode::follower);
}

TEST(ServingMode, DoesNotSyncWithoutALeader) {
    FollowerWithClients member;
    member.status.leader = {};
    EXPECT_EQ(member.mode.of(member.status), std::nullopt);
    EXPECT_FALSE(member.asked) << "it would be refused at once, and asked again at once";
}

TEST(ServingMode, RetriesASyncThatFailsImmediately) {
    FollowerWithClients member;
    int asked = 0;
    ServingMode mode([&](const std::function<void(bool)>& done) { done(++asked > 1); });
    EXPECT_EQ(mode.of(member.status), std::nullopt);
    EXPECT_EQ(mode.of(member.status), Mode::follower);
    member.status.state = State::leader;
    EXPECT_EQ(mode.of(member.status), Mode::leader);
    member.status.size = 1;
    EXPECT_EQ(mode.of(member.status), Mode::standalone);
    member.status.state = State::observer;
    EXPECT_EQ(mode.of(member.status), Mode::observer);
}

}  // namespace
}  // namespace quorate::serving
