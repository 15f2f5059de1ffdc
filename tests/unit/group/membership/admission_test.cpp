// The leader admits and evicts members.
#include "group/membership/admission.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;
using Answer = wire::JoinReply::Answer;

struct Leader : AmongOthers {
    /// Leads a group with `founders` members and a configured size of `size`.
    Leader(std::uint32_t founders, std::uint32_t size) : AmongOthers(founders) {
        context.options.spec.size = size;
        group.machine =
            consensus::StateMachine(consensus::founded_by(founders, context.options.spec));
        enter();
        watch.entered();
        watch.begins_to_lead();
        for (std::uint32_t i = 2; i <= founders; ++i) meet(i);
        admission.emplace(
            services, detection, watch, sizes,
            [this](const consensus::Command& command) { proposed.push_back(command); });
    }
    /// Handles a join request from member `number`, and returns the reply.
    wire::JoinReply ask(std::uint64_t number, Role role = Role::member) {
        announce(number);
        admission->asked(from(number), {introduction_of(number, role), context.options.spec, 5});
        const auto replies = sent<wire::JoinReply>();
        EXPECT_EQ(replies.size(), 1u);
        return replies.at(0).body;
    }
    void apply(const consensus::Command& command) {
        known.machine->apply(known.machine->applied() + 1, consensus::encode(command));
    }
    template <class C>
    std::vector<C> take_proposed() {
        std::vector<C> found;
        for (const consensus::Command& command : std::exchange(proposed, {})) {
            if (const auto* each = std::get_if<C>(&command)) found.push_back(*each);
        }
        return found;
    }

    std::vector<consensus::Command> proposed;
    std::optional<Admission> admission;
};

TEST(Admission, ProposesOneJoinPerElectionTimeoutForRepeatedJoinRequests) {
    Leader here(2, 3);
    EXPECT_EQ(here.ask(3).answer, Answer::pending);
    EXPECT_EQ(here.ask(3).answer, Answer::pending);
    const auto joins = here.take_proposed<consensus::Join>();
    ASSERT_EQ(joins.size(), 1u);
    EXPECT_EQ(joins[0].member.id, member(3));
    here.pass(here.context.timing().election_max);
    here.ask(3);
    EXPECT_EQ(here.take_proposed<consensus::Join>().size(), 1u) << "it may have been lost";
}

TEST(Admission, RefusesToExceedTheGroupSizeUnlessAMemberIsDead) {
    Leader here(3, 3);
    EXPECT_EQ(here.ask(4).answer, Answer::pending);
    here.pass(2 * here.context.timing().election_max);
    here.meet(2);
    here.meet(3);
    const wire::JoinReply reply = here.ask(4);
    EXPECT_EQ(reply.answer, Answer::refused);
    EXPECT_TRUE(reply.reason.starts_with("group_full")) << reply.reason;
    EXPECT_EQ(reply.refusal, wire::JoinReply::Refusal::group_full);
    here.mark_dead(3);
    EXPECT_EQ(here.ask(4).answer, Answer::pending);
}

TEST(Admission, ResendsTheFoundingWithItsOriginalTiming) {
    Leader here(3, 3);
    here.enter(3);  // With three voters, this member does not win its election alone.
    const GroupSpec original = here.context.options.spec;
    here.apply(consensus::Retime{consensus::member(1), 1, Timing::wan()});
    ASSERT_NE(here.known.machine->spec(), original);
    here.admission->asked(here.from(2), {here.introduction_of(2), original, 5});
    const auto resent = here.sent<wire::FoundingDone>();
    ASSERT_EQ(resent.size(), 1u);
    EXPECT_EQ(resent[0].body.founding.spec, original);
    EXPECT_EQ(resent[0].body.founding.retimings, 0u);
}

TEST(Admission, RefusesAnExtraWitnessUnlessOneIsDead) {
    Leader here(2, 5);
    for (const std::uint64_t number : {3, 4}) {
        here.apply(consensus::Join{consensus::record(number, Role::witness)});
        here.meet(number);
    }
    EXPECT_EQ(here.ask(5, Role::witness).answer, Answer::pending);
    here.pass(2 * here.context.timing().election_max);
    here.meet(3);
    here.meet(4);
    const wire::JoinReply reply = here.ask(5, Role::witness);
    EXPECT_EQ(reply.answer, Answer::refused);
    EXPECT_NE(reply.reason.find("2 witnesses"), std::string::npos) << reply.reason;
    EXPECT_EQ(reply.refusal, wire::JoinReply::Refusal::witnesses);
    here.mark_dead(4);
    EXPECT_EQ(here.ask(5, Role::witness).answer, Answer::pending);
    EXPECT_TRUE(here.take_proposed<consensus::Join>().empty()) << "it waits for that one's place";
}

TEST(Admission, RefusesADifferentSpecAndNamesTheField) {
    Leader here(2, 3);
    GroupSpec other = here.context.options.spec;
    other.max_voters = 1;
    here.admission->asked(here.from(3), {Leader::introduction_of(3), other, 5});
    const auto replies = here.sent<wire::JoinReply>();
    ASSERT_EQ(replies.size(), 1u);
    EXPECT_EQ(replies[0].body.answer, Answer::refused);
    EXPECT_NE(replies[0].body.reason.find("GroupSpec::max_voters"), std::string::npos)
        << replies[0].body.reason;
}

TEST(Admission, EvictsASilentMemberAfterThePeerTimeout) {
    Leader here(3, 3);
    here.pass(here.context.timing().peer_timeout / 2);
    here.meet(2);
    here.pass(here.context.timing().peer_timeout / 2);
    here.admission->on_heartbeat();
    const auto evicted = here.take_proposed<consensus::Leave>();
    ASSERT_EQ(evicted.size(), 1u);
    EXPECT_EQ(evicted[0].member, member(3));
    EXPECT_EQ(evicted[0].reason, Departure::lost);
}

TEST(Admission, EvictsNoMemberAfterTheLeadersOwnStall) {
    Leader here(3, 3);
    here.pass(10 * here.context.timing().peer_timeout);
    here.context.stall_ended_at = here.context.now();
    here.admission->on_heartbeat();
    EXPECT_TRUE(here.take_proposed<consensus::Leave>().empty());
}

}  // namespace
}  // namespace quorate::group
