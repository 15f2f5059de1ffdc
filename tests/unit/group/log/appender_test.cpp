// The leader validates and timestamps proposals before it appends them.
#include "group/log/appender.h"

#include <gtest/gtest.h>

#include "consensus/ordered_bytes.h"
#include "io/inputs.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Appending : AmongOthers {
    Appending() : AmongOthers(3) {
        enter();
        clock.time.elapsed = context.time.elapsed;
        polls.emplace(context, clocks, *known.machine, [](const consensus::Command&) {});
        context.options.level = known.machine->level();  // Keeps RaiseLevel out of the log.
        appender.emplace(services, clocks, *polls);
    }
    /// Returns the last command in the log.
    consensus::Command last() const {
        const raft::Log& log = known.raft->log();
        return *consensus::decode(log.at(log.last_index()).data);
    }
    raft::Index length() const { return known.raft->log().last_index(); }

    std::optional<PollManager> polls;
    std::optional<Appender> appender;
};

TEST(Appender, DropsAProposalMadeInAnotherMembersName) {
    Appending here;
    const raft::Index before = here.length();
    const consensus::Command in_anothers_name = consensus::Resize{member(3), 7, 5};
    here.appender->handle_proposals(here.from(2), {{{7, consensus::encode(in_anothers_name)}}});
    EXPECT_EQ(here.length(), before);
    EXPECT_EQ(here.context.drops[DropCause::garbage], 1u);
    here.appender->handle_proposals(here.from(3), {{{7, consensus::encode(in_anothers_name)}}});
    EXPECT_EQ(here.length(), before + 1);
}

TEST(Appender, DropsAProposalThatIsReservedForTheLeader) {
    Appending here;
    const raft::Index before = here.length();
    const consensus::Command raise = consensus::RaiseLevel{consensus::newest_level};
    here.appender->handle_proposals(here.from(2), {{{7, consensus::encode(raise)}}});
    EXPECT_EQ(here.length(), before);
    EXPECT_EQ(here.context.drops[DropCause::garbage], 1u);
}

TEST(Appender, StampsRegistryChangesWithTheLeadersTime) {
    Appending here;
    const consensus::ChangeRegistry change{
        .from = member(2), .request = 1, .now_ms = 7, .parts = {registry::Create{.path = "/a"}}};
    here.appender->handle_proposals(here.from(2), {{{1, consensus::encode(change)}}});
    const auto appended = std::get<consensus::ChangeRegistry>(here.last());
    EXPECT_EQ(appended.now_ms, here.context.realtime_ms());
    EXPECT_NE(appended.now_ms, 7);
}

TEST(Appender, DefersCommandsUntilEveryPresentMemberHasAnnouncedTheBaseLevel) {
    Appending here;
    here.context.options.level = consensus::newest_level;
    here.peers.heard_replica(member(2), here.context.now());  // Member 3 is absent.
    const raft::Index before = here.length();
    here.appender->handle_proposals(here.from(2),
                                    {{{7, consensus::encode(consensus::Resize{member(2), 7, 5})}}});
    here.appender->on_turn();
    EXPECT_EQ(here.length(), before);
    EXPECT_TRUE(here.sent<wire::ProposalReply>().empty());

    here.announce(2);
    here.appender->on_turn();
    ASSERT_EQ(here.length(), before + 2);
    EXPECT_EQ(here.known.raft->log().at(before + 1).data.view(),
              consensus::encode(consensus::RaiseLevel{consensus::base_level}).view());
}

TEST(Appender, DoesNotAppendOrEncodeAVoteImmediately) {
    Appending here;
    const raft::Index before = here.length();
    consensus::Command vote = consensus::CastVote{consensus::poll(1), member(2), true};
    Payload bytes;
    EXPECT_FALSE(here.appender->take(vote, bytes));
    EXPECT_EQ(here.length(), before);
    EXPECT_EQ(bytes.size(), 0u) << "nothing was encoded for it";
}

TEST(Appender, DefersCommandsUntilADurableGroupsFirstCommit) {
    Appending here;
    here.context.options.spec.durable = true;
    here.enter(3);  // no leader has been elected yet
    here.polls.emplace(here.context, here.clocks, *here.known.machine,
                       [](const consensus::Command&) {});
    Appender appender(here.services, here.clocks, *here.polls);
    const raft::Index before = here.length();
    consensus::Command resize = consensus::Resize{member(1), 7, 5};
    Payload bytes;
    EXPECT_FALSE(appender.take(resize, bytes)) << "it waits";
    appender.on_turn();
    EXPECT_EQ(here.length(), before);
    here.context.options.member.uncommitted_bytes = bytes.size();
    EXPECT_EQ(appender.take(resize, bytes).value().code, ErrorCode::would_block);
}

TEST(Appender, QueuesAnActionThatSeemsTooLateUntilTheClocksAreCompared) {
    Appending here;
    const raft::Index before = here.length();
    consensus::OpenPoll open{.poll = consensus::poll(1),
                             .requester = member(2),
                             .request = 1,
                             .topic = {},
                             .timeout = 1s};
    open.action = consensus::ActionTerms{here.context.now() - 1s, 1ms, 1ms,
                                         here.context.options.member.clock};
    here.appender->handle_proposals(here.from(2), {{{1, consensus::encode(open)}}});
    here.appender->on_turn();
    EXPECT_TRUE(here.sent<wire::ProposalReply>().empty());
    here.appender->handle_proposals(here.from(3),
                                    {{{7, consensus::encode(consensus::Resize{member(3), 7, 5})}}});
    EXPECT_EQ(here.length(), before + 1) << "other commands do not wait";

    here.clocks.wall().pending_until = base::long_ago;
    here.appender->on_turn();
    EXPECT_TRUE(std::holds_alternative<consensus::OpenPoll>(here.last()));
}

TEST(Appender, StampsForwardedRunsOfRegistryWritesAndDropsAForeignOne) {
    Appending here;
    const raft::Index before = here.length();
    consensus::ChangeRegistry change{
        .from = {}, .now_ms = 7, .parts = {registry::Create{.path = "/a"}}};
    wire::Proposals proposals;
    for (change.request = 1; change.request <= 5; ++change.request) {
        change.from = member(change.request == 3 ? 3 : 2);
        proposals.each.push_back({change.request, consensus::encode(change)});
    }
    here.appender->handle_proposals(here.from(2), proposals);
    EXPECT_EQ(here.context.drops[DropCause::garbage], 1U);
    const raft::Entries entries = here.known.raft->log().slice(before + 1, 9, 1 << 20);
    EXPECT_EQ(entries.runs().size(), 2U);
    std::vector<RequestId> requests;
    for (const raft::Entry& entry : entries) {
        const auto each = std::get<consensus::ChangeRegistry>(*consensus::decode(entry.data));
        requests.push_back(each.request);
        EXPECT_EQ(each.now_ms, here.context.realtime_ms());
        EXPECT_EQ(std::get<registry::Create>(each.parts.at(0)).path, "/a");
    }
    EXPECT_EQ(requests, (std::vector<RequestId>{1, 2, 4, 5}));
}

/// Returns a run of `count` copies of `message`.
wire::Proposal proposal_of_run(const consensus::OrderedMessage& message, std::size_t count) {
    consensus::RunEncoder encoder(message, count,
                                  count * consensus::ordered_size(message.data.size()));
    for (std::size_t i = 0; i < count; ++i) encoder.add(message.data.view());
    const base::PayloadList run = std::move(encoder).finish();
    return {message.request, run.stored(), run.starts()};
}

TEST(Appender, AppendsAForwardedRunOfMessagesAsOneRun) {
    Appending here;
    const raft::Index before = here.length();
    here.appender->handle_proposals(
        here.from(2), {{proposal_of_run({member(2), 7, 0, Payload("set point")}, 3)}});
    const raft::Entries entries = here.known.raft->log().slice(before + 1, 9, 1 << 20);
    EXPECT_EQ(entries.runs().size(), 1U);
    ASSERT_EQ(entries.size(), 3U);
    const auto last = std::get<consensus::OrderedMessage>(here.last());
    EXPECT_EQ(last.request, 9U);
    EXPECT_EQ(last.data.view(), "set point");
}

TEST(Appender, StampsAForwardedRunOfCommandsWithTheLeadersTime) {
    Appending here;
    here.context.options.level = consensus::newest_level;
    for (const std::uint64_t number : {2, 3}) here.announce(number);
    const consensus::AddressedCommand addressed{"table", "add 1"};
    std::string data(addressed.size(), '\0');
    addressed.write(data.data());
    consensus::OrderedMessage command{member(2), 7, 12345, Payload(data)};
    command.for_machine = true;
    here.appender->handle_proposals(here.from(2), {{proposal_of_run(command, 3)}});
    here.appender->on_turn();
    const auto last = std::get<consensus::OrderedMessage>(here.last());
    EXPECT_EQ(last.request, 9U);
    EXPECT_EQ(last.sent_ns, here.clock.realtime().count());
}

TEST(Appender, RejectsEachRequestOfAForwardedRunAfterSteppingDown) {
    Appending here;
    here.known.raft->stalled(here.context.time, 1h);
    const raft::Index before = here.length();
    here.appender->handle_proposals(here.from(2),
                                    {{proposal_of_run({member(2), 7, 0, Payload("x")}, 3)}});
    EXPECT_EQ(here.length(), before);
    std::vector<RequestId> rejected;
    for (const auto& reply : here.sent<wire::ProposalReply>()) {
        EXPECT_EQ(reply.body.error, ErrorCode::no_leader);
        rejected.push_back(reply.body.request);
    }
    EXPECT_EQ(rejected, (std::vector<RequestId>{7, 8, 9}));
}

TEST(Appender, DropsAForwardedRunThatIsForeignDamagedOrTooLong) {
    Appending here;
    const raft::Index before = here.length();
    const consensus::OrderedMessage own{member(2), 7, 0, Payload("set point")};
    wire::Proposal truncated = proposal_of_run(own, 3);
    truncated.starts.remove_suffix(base::PayloadList::start_bytes);
    wire::Proposal uneven = proposal_of_run(own, 3);
    uneven.starts.remove_suffix(1);
    here.appender->handle_proposals(
        here.from(2), {{proposal_of_run({member(3), 7, 0, Payload("set point")}, 3), truncated,
                        uneven, proposal_of_run(own, io::max_run_bytes / 100)}});
    EXPECT_EQ(here.length(), before);
    EXPECT_EQ(here.context.drops[DropCause::garbage], 4U);
}

}  // namespace
}  // namespace quorate::group
