// Tests how members without a group create (found) a new incarnation of it. Each member accepts
// only one founding proposal at a time.
#include "group/membership/founding.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Outsider : AmongOthers {
    explicit Outsider(std::uint32_t size) : AmongOthers(size) {}

    /// Advances time until the member proposes to found the group. Returns the proposals that it
    /// sent, or an empty vector if it sent none within 10 s.
    std::vector<Sent<wire::FoundingProposal>> propose() {
        for (int i = 0; i < 1000; ++i) {
            founding.begin_if_possible();
            founding.check_invariants();
            if (auto proposals = sent<wire::FoundingProposal>(); !proposals.empty()) {
                return proposals;
            }
            pass(10ms);
            for (const auto& [id, peer] : peers.all()) {
                peers.answered(id, peer.standing, true, true, context.now());
            }
        }
        return {};
    }
    void accept(std::uint64_t number, const wire::FoundingProposal& proposal) {
        wire::FoundingAck answer;
        answer.founding = proposal.founding;
        answer.sent = proposal.sent;
        answer.accepted = true;
        answer.self = introduction_of(number);
        founding.answered(from(number), answer);
        founding.check_invariants();
    }
    std::vector<IncarnationId> entered;
    StateFetch fetch{services, watch};
    Founding founding{services, fetch, [this](auto snapshot, auto machine, Nanos) {
                          entered.push_back(machine->founding().incarnation);
                          known.machine = std::move(machine);
                          known.raft =
                              std::make_unique<Raft>(raft_options(), context.time, snapshot);
                          founding.reset();
                      }};
};

TEST(Founding, IncludesAllMembersThatAccept) {
    Outsider here(3);
    here.meet(2);
    here.meet(3);
    const auto proposals = here.propose();
    ASSERT_EQ(proposals.size(), 2u);
    here.accept(2, proposals[0].body);
    EXPECT_TRUE(here.entered.empty()) << "the third may have accepted it, too";
    here.accept(3, proposals[0].body);
    ASSERT_EQ(here.entered.size(), 1u);
    EXPECT_EQ(here.known.roster().size(), 3u);
    EXPECT_EQ(here.sent<wire::FoundingDone>().size(), 2u);
}

TEST(Founding, IsProposedByAnotherMemberIfTheLowestIdStaysIdle) {
    Outsider two_of_three(3);
    two_of_three.context.self = member(2);
    two_of_three.meet(1);
    EXPECT_EQ(two_of_three.propose().size(), 1u);

    Outsider last_of_forty(40);
    last_of_forty.context.self = member(40);
    for (std::uint64_t number = 1; number < 40; ++number) last_of_forty.meet(number);
    EXPECT_EQ(last_of_forty.propose().size(), 39u) << "later than those before it";
}

TEST(Founding, NeedsAMajorityOfTheConfiguredGroupSize) {
    Outsider here(5);
    here.meet(2);
    EXPECT_TRUE(here.propose().empty());
}

TEST(Founding, AcceptsOneProposalAtATime) {
    Outsider here(3);
    here.meet(2);
    here.meet(3);
    wire::FoundingProposal first;
    first.founding = IncarnationId{7, 1};
    first.spec = here.context.options.spec;
    wire::FoundingProposal second = first;
    second.founding = IncarnationId{7, 2};
    EXPECT_TRUE(here.founding.proposed(here.from(2), first));
    EXPECT_FALSE(here.founding.proposed(here.from(3), second));
    here.pass(here.context.timing().election_min);
    EXPECT_TRUE(here.founding.proposed(here.from(3), second)) << "that promise is over";
}

TEST(Founding, IsEnteredOnlyWithTheSpecThatWasAccepted) {
    Outsider here(3);
    here.meet(2);
    wire::FoundingDone done{consensus::founded_by(3, here.context.options.spec), false};
    ASSERT_TRUE(here.founding.proposed(here.from(2),
                                       {done.founding.incarnation, done.founding.spec, {}, {}}));
    here.context.options.spec.timing = Timing::wan();
    here.context.options.spec.size = 5;
    wire::FoundingDone retimed = done;
    retimed.founding.spec = here.context.options.spec;
    here.founding.founded(retimed);
    EXPECT_TRUE(here.entered.empty());
    here.founding.founded(done);
    EXPECT_EQ(here.entered.size(), 1u);
}

TEST(Founding, IsAbandonedIfTheProposerAdoptsAnotherSize) {
    Outsider here(3);
    here.meet(2);
    here.meet(3);
    const auto proposals = here.propose();
    ASSERT_EQ(proposals.size(), 2u);
    here.accept(2, proposals[0].body);
    here.context.options.spec.size = 5;
    here.accept(3, proposals[0].body);
    EXPECT_TRUE(here.entered.empty());
    EXPECT_FALSE(here.founding.is_under_way());
}

TEST(Founding, IsAbandonedIfTooFewAcceptInTime) {
    Outsider here(3);
    here.meet(2);
    here.meet(3);
    const auto proposals = here.propose();
    ASSERT_FALSE(proposals.empty());
    here.pass(here.context.timing().election_min);
    here.founding.on_turn();
    EXPECT_FALSE(here.founding.is_under_way());
    here.accept(2, proposals[0].body);
    here.accept(3, proposals[0].body);
    EXPECT_TRUE(here.entered.empty()) << "they have promised nothing any more";
}

}  // namespace
}  // namespace quorate::group
