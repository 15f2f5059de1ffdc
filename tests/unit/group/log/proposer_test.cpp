// Each request completes exactly once, whether its command is appended locally or forwarded.
#include "group/log/proposer.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Member : AmongOthers {
    /// Joins a group with `voters` voters. If `voters` is 1, this member becomes the leader.
    explicit Member(std::uint32_t voters) : AmongOthers(3) {
        enter(voters);
        watch.entered();
        polls.emplace(context, clocks, *known.machine, [](const consensus::Command&) {});
        context.options.level = known.machine->level();  // Keeps RaiseLevel out of the log.
        appender.emplace(services, clocks, *polls);
        proposer.entered(*appender, forwarder);
    }
    /// Makes this member a follower of member 2 in a new term.
    void follow() {
        raft::Append append;
        append.term = known.term() + 1;
        known.raft->receive(context.time, member(2), append);
        pump();
    }
    void end_turn() {
        proposer.on_turn();
        forwarder.flush();
        proposer.check_invariants();
        appender->check_invariants();
    }
    consensus::Command resize(RequestId request) const {
        return consensus::Resize{context.self, request, 5};
    }
    std::optional<ErrorCode> only_error() {
        const auto answers = told<RequestDone>();
        EXPECT_EQ(answers.size(), 1u);
        if (answers.size() != 1 || !answers[0].error) return std::nullopt;
        return answers[0].error->code;
    }

    std::optional<PollManager> polls;
    std::optional<Appender> appender;
    Forwarder forwarder{services, [this](RequestId request) { proposer.stuck(request); }};
    Proposer proposer{services, watch};
};

TEST(Proposer, LeaderAppendsAndCompletesTheRequestOnceApplied) {
    Member here(1);
    const raft::Index before = here.known.raft->log().last_index();
    here.proposer.ask(7, here.resize(7));
    EXPECT_EQ(here.known.raft->log().last_index(), before + 1);
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.proposer.settled(member(2), 7);  // same request id, but from another member
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.proposer.settled(member(1), 7);
    here.proposer.settled(member(1), 7);
    EXPECT_EQ(here.only_error(), std::nullopt);
}

TEST(Proposer, DoesNotReportTheOutcomeOfAnotherRequestWithTheSameNumber) {
    Member here(1);
    io::SendTransaction change;
    change.request = 7;
    change.parts.emplace_back(registry::Create{.path = "/a"});
    here.proposer.change_registry(change);
    here.proposer.applied(RequestDone{7, {}, 5, {}});  // the outcome of a message
    EXPECT_EQ(here.only_error(), ErrorCode::unknown_outcome);

    here.proposer.ask(8, consensus::OrderedMessage{here.context.self, 8, 0, Payload("new")});
    here.proposer.applied(RequestDone{8, {}, 6, {}}, true);
    EXPECT_EQ(here.only_error(), ErrorCode::unknown_outcome);
}

TEST(Proposer, RestartedMemberProposesNoRequestBeforeItsJoinIsApplied) {
    Member here(1);
    here.context.run = 2;
    EXPECT_TRUE(here.proposer.check_can_commit());
    here.context.life.admit();
    EXPECT_FALSE(here.proposer.check_can_commit());
}

TEST(Proposer, FollowerForwardsABatchAndReportsARefusal) {
    Member here(3);
    here.follow();
    here.proposer.ask(7, here.resize(7));
    here.proposer.ask(8, here.resize(8));
    here.end_turn();
    const auto frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1u);
    EXPECT_EQ(frames[0].endpoint, Member::endpoint_of(2));
    EXPECT_EQ(frames[0].body.each.size(), 2u);
    wire::ProposalReply refusal;
    refusal.request = 7;
    refusal.error = ErrorCode::would_block;
    here.proposer.refused(refusal);
    EXPECT_EQ(here.only_error(), ErrorCode::would_block);
}

TEST(Proposer, FailsWithWouldBlockIfTheSendQueueIsFull) {
    Member here(3);
    here.follow();
    here.transport.is_full = true;
    here.proposer.ask(7, here.resize(7));
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.end_turn();
    EXPECT_EQ(here.only_error(), ErrorCode::would_block);
}

TEST(Proposer, ReportsAnUnknownOutcomeAfterATimeout) {
    Member here(3);
    here.follow();
    here.proposer.ask(7, here.resize(7));
    here.pass(request_timeout);
    here.proposer.on_heartbeat();
    EXPECT_EQ(here.only_error(), ErrorCode::unknown_outcome);
}

io::SendTransaction creation_of(const std::string& path, RequestId request) {
    return {request, {registry::Create{.path = path, .data = Payload("x")}}};
}

TEST(Proposer, RegistryChangeWaitsForTheNextLeader) {
    Member here(3);
    for (const RequestId request : {7, 8}) {
        io::SendTransaction change = creation_of("/" + std::to_string(request), request);
        here.proposer.change_registry(change);
    }
    here.end_turn();
    EXPECT_TRUE(here.sent<wire::Proposals>().empty());
    EXPECT_TRUE(here.told<RequestDone>().empty());

    here.follow();
    here.end_turn();
    const auto frames = here.sent<wire::Proposals>();
    ASSERT_EQ(frames.size(), 1u);
    ASSERT_EQ(frames[0].body.each.size(), 2u);
    for (const wire::Proposal& each : frames[0].body.each) {
        const auto command = consensus::decode(each.command);
        ASSERT_TRUE(command.ok());
        // Request 7 is still open, so the members must keep its deduplication record.
        EXPECT_EQ(std::get<consensus::ChangeRegistry>(*command).settled_below, 7u);
    }
    EXPECT_EQ(frames[0].body.each[0].request, 7u);
}

TEST(Proposer, RegistryChangeWaitsUntilTheMemberHasJoined) {
    Member here(3);
    here.follow();
    here.live_through({LifeEvent::enter});
    io::SendTransaction change = creation_of("/a", 7);
    here.proposer.change_registry(change);
    here.end_turn();
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.context.life.apply(LifeEvent::join);
    here.end_turn();
    EXPECT_EQ(here.sent<wire::Proposals>().size(), 1u);
}

TEST(Proposer, DefersRegistryChangesUntilTheNextTermAfterANoLeaderError) {
    Member here(3);
    here.follow();
    io::SendTransaction first = creation_of("/a", 7);
    here.proposer.change_registry(first);
    here.end_turn();
    EXPECT_EQ(here.sent<wire::Proposals>().size(), 1u);
    wire::ProposalReply refusal;
    refusal.request = 7;
    refusal.error = ErrorCode::no_leader;
    here.proposer.refused(refusal);
    EXPECT_EQ(here.only_error(), ErrorCode::no_leader);

    io::SendTransaction second = creation_of("/b", 8);
    here.proposer.change_registry(second);
    here.end_turn();
    EXPECT_TRUE(here.sent<wire::Proposals>().empty());
    here.follow();  // member 2 is re-elected in the next term
    here.end_turn();
    EXPECT_EQ(here.sent<wire::Proposals>().size(), 1u);
}

TEST(Proposer, RegistryChangeFailsIfNoLeaderAppears) {
    Member here(3);
    io::SendTransaction late = creation_of("/a", 7);
    here.proposer.change_registry(late);
    here.pass(request_timeout);
    here.end_turn();
    EXPECT_EQ(here.only_error(), ErrorCode::no_leader);

    io::SendTransaction given_up = creation_of("/b", 8);
    here.proposer.change_registry(given_up);
    here.proposer.left();
    here.context.requests.fail_all(LifeEvent::abandon);
    const std::vector<RequestDone> failed = here.told<RequestDone>();
    const auto outcome = std::ranges::find(failed, RequestId{8}, &RequestDone::request);
    ASSERT_NE(outcome, failed.end());
    EXPECT_EQ(outcome->error->code, ErrorCode::no_quorum) << "another incarnation has other nodes";
}

TEST(Proposer, RejectsTheRetryOfAnUndecodableCommand) {
    Member here(3);
    here.follow();
    io::SendTransaction change = creation_of("/" + std::string(5000, 'x'), 7);
    here.proposer.change_registry(change);
    here.pass(request_timeout);
    here.proposer.on_heartbeat();
    EXPECT_EQ(here.only_error(), ErrorCode::unknown_outcome);
    here.proposer.retry({8, 7});
    EXPECT_EQ(here.only_error(), ErrorCode::bad_argument);
}

TEST(Proposer, KeepsARequestRetryableWhileRetriesAreRefused) {
    Member here(3);
    here.follow();
    io::SendTransaction change = creation_of("/a", 7);
    here.proposer.change_registry(change);
    here.pass(request_timeout);
    here.proposer.on_heartbeat();
    EXPECT_EQ(here.only_error(), ErrorCode::unknown_outcome);
    const std::size_t bound = std::exchange(here.context.options.member.mailbox_commands, 0);
    for (const RequestId again : {8, 9, 10}) {
        here.pass(20s);
        here.proposer.on_heartbeat();
        here.proposer.retry({again, 7});
        EXPECT_EQ(here.only_error(), ErrorCode::would_block);
    }
    here.context.options.member.mailbox_commands = bound;
    here.proposer.retry({11, 7});
    EXPECT_TRUE(here.told<RequestDone>().empty()) << "it is under way";
}

TEST(Proposer, AwaitsNoForgedRequestWithTheHighestNumber) {
    const Member here(1);
    EXPECT_FALSE(here.proposer.awaits_first_attempts(~RequestId{0}, 1));
}

/// Proposes a run of the requests 7, 8 and 9, which create "/7", "/8" and "/9".
void propose_three_creations(Member& here) {
    io::SendTransaction run = creation_of("/7", 7);
    for (const char* path : {"/8", "/9"}) run.following.push_back(creation_of(path, 0).parts);
    here.proposer.change_registry(run);
    here.end_turn();
}

/// Returns "REQUEST PATH " for an encoded creation.
std::string describe_creation(const Payload& bytes) {
    const auto change = std::get<consensus::ChangeRegistry>(*consensus::decode(bytes));
    return std::to_string(change.request) + std::get<registry::Create>(change.parts.at(0)).path +
           " ";
}

std::string forwarded_creations(Member& here) {
    std::string text;
    for (const auto& frame : here.sent<wire::Proposals>()) {
        for (const wire::Proposal& each : frame.body.each) {
            EXPECT_TRUE(describe_creation(each.command).starts_with(std::to_string(each.request)));
            text += describe_creation(each.command);
        }
    }
    return text;
}

/// Returns the requests that have completed. Each must have failed with `code`.
std::vector<RequestId> requests_failed_with(Member& here, ErrorCode code) {
    std::vector<RequestId> requests;
    for (const RequestDone& done : here.told<RequestDone>()) {
        EXPECT_TRUE(done.error && done.error->code == code) << done.request;
        requests.push_back(done.request);
    }
    return requests;
}

TEST(Proposer, LeaderAppendsRegistryWritesAsOneRunUpToMailboxCommands) {
    Member here(1);
    here.context.options.member.mailbox_commands = 2;
    const raft::Log& log = here.known.raft->log();
    const raft::Index first = log.last_index() + 1;
    propose_three_creations(here);
    EXPECT_EQ(requests_failed_with(here, ErrorCode::would_block), std::vector<RequestId>{9});
    ASSERT_EQ(log.last_index(), first + 1);
    EXPECT_EQ(log.find(first).run().size(), 2U);
    EXPECT_EQ(describe_creation(log.at(first).data), "7/7 ");
    EXPECT_EQ(describe_creation(log.at(first + 1).data), "8/8 ");
    const auto last =
        std::get<consensus::ChangeRegistry>(*consensus::decode(log.at(first + 1).data));
    EXPECT_EQ(last.now_ms, here.context.realtime_ms());
    EXPECT_EQ(last.settled_below, 7U);

    RequestDone done{8, {}, first + 1, {}};
    done.parts.resize(1);
    here.proposer.applied(done);
    EXPECT_EQ(here.only_error(), std::nullopt);
}

TEST(Proposer, EachRegistryWriteOfARunHasItsOwnOutcomeAndRetry) {
    Member here(3);
    here.follow();
    propose_three_creations(here);
    EXPECT_EQ(forwarded_creations(here), "7/7 8/8 9/9 ");
    here.proposer.refused({9, ErrorCode::would_block});
    EXPECT_EQ(requests_failed_with(here, ErrorCode::would_block), std::vector<RequestId>{9});
    here.pass(request_timeout);
    here.proposer.on_heartbeat();
    EXPECT_EQ(requests_failed_with(here, ErrorCode::unknown_outcome),
              (std::vector<RequestId>{7, 8}));
    here.proposer.retry({10, 8});
    here.end_turn();
    EXPECT_EQ(forwarded_creations(here), "8/8 ");
}

TEST(Proposer, RunOfRegistryWritesWaitsForALeaderOrFailsAsAWhole) {
    Member here(3);
    propose_three_creations(here);
    here.pass(request_timeout);
    here.end_turn();
    EXPECT_EQ(requests_failed_with(here, ErrorCode::no_leader), (std::vector<RequestId>{7, 8, 9}));

    Member later(3);
    propose_three_creations(later);
    EXPECT_EQ(forwarded_creations(later), "");
    later.follow();
    later.end_turn();
    EXPECT_EQ(forwarded_creations(later), "7/7 8/8 9/9 ");
    EXPECT_TRUE(later.told<RequestDone>().empty());
}

}  // namespace
}  // namespace quorate::group
