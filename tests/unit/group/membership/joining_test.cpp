// A new member finds an incarnation with a quorum, sends its leader a join request, and enters when
// it receives a snapshot.
#include "group/membership/joining.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

const IncarnationId older{3, 1};
const IncarnationId younger{3, 2};

struct Newcomer : AmongOthers {
    Newcomer() : AmongOthers(3) {
        context.options.spec.max_voters = base::exchanged_max_voters({});
    }

    static wire::Standing in(IncarnationId incarnation, std::uint64_t epoch, std::uint64_t leader) {
        wire::Standing standing;
        standing.incarnation = incarnation;
        standing.epoch = epoch;
        standing.quorum = true;
        standing.leader = member(leader);
        standing.leader_endpoint = endpoint_of(leader);
        return standing;
    }
    std::optional<std::string> answer(const wire::JoinRequest& request,
                                      wire::JoinReply::Answer answer, std::uint64_t leader = 0) {
        wire::JoinReply reply;
        reply.nonce = request.nonce;
        reply.answer = answer;
        reply.reason = "the group is full";
        if (leader != 0) reply.leader_endpoint = endpoint_of(leader);
        return joining.answered(from(2), reply);
    }
    int entered = 0;
    Joining joining{services, [this](auto, auto, Nanos) { ++entered; }};
};

TEST(Joining, SendsTheJoinRequestToTheLeaderOfTheOlderIncarnation) {
    Newcomer here;
    here.meet(2, Newcomer::in(younger, 20, 2));
    here.meet(3, Newcomer::in(older, 10, 3));
    EXPECT_TRUE(here.joining.on_turn());
    const auto requests = here.sent<wire::JoinRequest>();
    ASSERT_EQ(requests.size(), 1u);
    EXPECT_EQ(requests[0].endpoint, Newcomer::endpoint_of(3));
    EXPECT_TRUE(here.joining.asks(older));
    EXPECT_FALSE(here.joining.on_turn()) << "it goes on with that one";
}

TEST(Joining, FollowsARedirectAndReportsARefusal) {
    Newcomer here;
    here.meet(2, Newcomer::in(older, 10, 2));
    here.meet(3, Newcomer::in(older, 10, 2));
    here.joining.on_turn();
    const auto first = here.sent<wire::JoinRequest>();
    ASSERT_EQ(first.size(), 1u);
    EXPECT_FALSE(here.answer(first[0].body, wire::JoinReply::Answer::redirect, 3));
    here.joining.on_turn();
    const auto second = here.sent<wire::JoinRequest>();
    ASSERT_EQ(second.size(), 1u);
    EXPECT_EQ(second[0].endpoint, Newcomer::endpoint_of(3));
    EXPECT_EQ(here.answer(second[0].body, wire::JoinReply::Answer::refused), "the group is full");
}

TEST(Joining, JudgesARefusalByItsCode) {
    using Refusal = wire::JoinReply::Refusal;
    Newcomer here;
    here.context.options.member.waits_for_place = true;
    here.meet(2, Newcomer::in(older, 10, 2));
    here.joining.on_turn();
    const std::uint64_t nonce = here.sent<wire::JoinRequest>().at(0).body.nonce;
    const auto waits_after = [&](Refusal refusal, const char* text) {
        return !here.joining.answered(
            here.from(2), {wire::JoinReply::Answer::refused, {}, "", text, nonce, refusal});
    };
    EXPECT_TRUE(waits_after(Refusal::group_full, "reworded"));
    EXPECT_FALSE(waits_after(Refusal::other, "group_full: misleading"));
    EXPECT_FALSE(waits_after(static_cast<Refusal>(99), "from a later release"));
    EXPECT_TRUE(waits_after(Refusal::witnesses, "to a newcomer that waits"));
    here.context.options.member.waits_for_place = false;
    EXPECT_FALSE(waits_after(Refusal::witnesses, "to a newcomer"));
    here.context.life.admit();
    EXPECT_TRUE(waits_after(Refusal::witnesses, "to an evicted witness"));
}

TEST(Joining, AcceptsASnapshotOnlyFromTheRequestedIncarnation) {
    Newcomer here;
    here.meet(2, Newcomer::in(older, 10, 2));
    here.joining.on_turn();
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = 1;
    snapshot->term = 1;
    snapshot->state = here.group.machine.serialize();
    raft::InstallSnapshot install;
    install.snapshot = snapshot;
    wire::Header from = here.from(2);
    from.incarnation = younger;
    here.joining.take_state(from, install);
    EXPECT_EQ(here.entered, 0) << "the state says that it is of another one";
    from.incarnation = older;
    here.joining.take_state(from, install);
    EXPECT_EQ(here.entered, 1);
}

TEST(Joining, AcceptsASnapshotUpToMaxStateBytes) {
    Newcomer here;
    if (sizeof(std::size_t) < 8) {
        EXPECT_EQ(here.context.options.max_state_bytes, 1u << 30);
    } else {
        EXPECT_GT(here.context.options.max_state_bytes, registry::max_image_bytes)
            << "whoever comes to a full registry gets in";
    }
    here.meet(2, Newcomer::in(older, 10, 2));
    here.joining.on_turn();
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = 1;
    snapshot->term = 1;
    snapshot->state = here.group.machine.serialize();
    raft::InstallSnapshot install;
    install.snapshot = snapshot;
    wire::Header from = here.from(2);
    from.incarnation = older;
    here.context.options.max_state_bytes = snapshot->state.size() - 1;
    here.joining.take_state(from, install);
    EXPECT_EQ(here.entered, 0);
    here.context.options.max_state_bytes = snapshot->state.size();
    here.joining.take_state(from, install);
    EXPECT_EQ(here.entered, 1);
}

TEST(Joining, GeneratesANewIdIfItsRequestsStayUnanswered) {
    Newcomer here;
    here.meet(2, Newcomer::in(older, 10, 2));
    here.joining.on_turn();
    here.pass(11 * here.context.timing().peer_timeout);
    here.meet(2, Newcomer::in(older, 10, 2));
    EXPECT_TRUE(here.joining.on_turn());
    EXPECT_NE(here.context.self, member(1));
    EXPECT_EQ(here.told<GroupReset>().size(), 1u);
}

}  // namespace
}  // namespace quorate::group
