// The records of recent polls that a member keeps for inspection.
#include "group/voting/recent_polls.h"

#include <gtest/gtest.h>

#include "tests/unit/group/one_member.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

struct Recording : OneMember {
    explicit Recording(std::uint32_t members = 3) : OneMember(members) { take({}); }

    /// Passes `effects` to the recorder, as the member's loop does.
    void take(const consensus::Effects& effects) {
        known.machine = std::make_unique<consensus::StateMachine>(group.machine);
        for (const consensus::Effect& effect : effects) {
            if (const auto* opened = std::get_if<consensus::PollOpened>(&effect)) {
                recorder.opened(*group.machine.find_poll(opened->poll));
            } else if (const auto* counted = std::get_if<consensus::VoteCounted>(&effect)) {
                recorder.counted(counted->poll, counted->voter);
            } else if (const auto* closed = std::get_if<consensus::PollClosed>(&effect)) {
                recorder.closed(*closed);
            } else if (const auto* left = std::get_if<consensus::RosterLeft>(&effect)) {
                recorder.left_roster(left->member);
            }
        }
    }
    /// Returns a record as text, for example "open: relay-1 yes, relay-2 none".
    std::string told(std::size_t which = 0) const {
        const PollRecord record = recorder.records().at(which);
        std::string text(record.outcome ? to_string(*record.outcome) : "open");
        const char* before = ": ";
        for (const PollBallot& ballot : record.ballots) {
            text += std::exchange(before, ", ") + ballot.voter_name + " ";
            text += to_string(ballot.answer);
        }
        return text;
    }

    GroupState known;
    RecentPolls recorder{context, known};
};

TEST(RecentPolls, RecordsTheRequesterAndEachBallot) {
    Recording here;
    here.take(here.group.ask(Voting::majority, 1, 2));
    here.take(here.group.vote(1, true));
    here.take(here.group.vote(2, false));
    EXPECT_EQ(here.told(), "open: relay-1 yes, relay-2 no, relay-3 none");
    EXPECT_EQ(here.recorder.records()[0].no_votes, 1u);
    here.pass(3ms);
    here.take(here.group.vote(3, true));
    EXPECT_EQ(here.told(), "yes: relay-1 yes, relay-2 no, relay-3 yes");
    const PollRecord record = here.recorder.records()[0];
    EXPECT_EQ(record.poll, consensus::poll(1));
    EXPECT_EQ(record.number, 1u);
    EXPECT_EQ(record.requester_name, "relay-2");
    EXPECT_EQ(record.topic, "open breaker 7");
    EXPECT_EQ(record.took, 3ms);
    EXPECT_EQ(record.yes_votes, 2u);
}

TEST(RecentPolls, RecordsPollsEndedByANoVoteATimeoutOrADeparture) {
    Recording here;
    for (std::uint64_t id = 1; id <= 3; ++id) here.take(here.group.ask(Voting::consensus, id, 3));
    here.take(here.group.vote(2, false, 1));
    here.take(here.group.expire(2));
    here.take(here.group.leave(3));
    EXPECT_EQ(here.told(0), "no: relay-1 none, relay-2 no, relay-3 none");
    EXPECT_EQ(here.told(1), "timeout: relay-1 none, relay-2 none, relay-3 none");
    EXPECT_EQ(here.told(2), "no: relay-1 none, relay-2 none, relay-3 gone");
    EXPECT_EQ(here.recorder.records()[0].requester_name, "relay-3");
}

TEST(RecentPolls, KeepsTheLatestPollsAndOlderOpenOnes) {
    Recording here;
    here.take(here.group.ask(Voting::majority, 1));
    for (std::uint64_t id = 2; id <= 100; ++id) {
        here.take(here.group.ask(Voting::consensus, id));
        here.take(here.group.vote(1, false, id));
    }
    here.take(here.group.ask(Voting::consensus, 101));
    const auto records = here.recorder.records();
    ASSERT_EQ(records.size(), kept_polls);
    EXPECT_EQ(records[0].poll, consensus::poll(1));
    EXPECT_EQ(records[1].poll, consensus::poll(101 - kept_polls + 2));
    EXPECT_EQ(here.told(kept_polls - 1), "open: relay-1 none, relay-2 none, relay-3 none");
}

TEST(RecentPolls, TruncatesLongTopicsAndLargeElectorates) {
    Recording here(kept_ballots + 6);
    here.take(here.group.apply(consensus::OpenPoll{consensus::poll(1), consensus::member(1), 1,
                                                   std::string(1000, 'x'), Voting::majority, 1s}));
    here.take(here.group.vote(kept_ballots + 6, true));
    const PollRecord record = here.recorder.records().at(0);
    EXPECT_EQ(record.topic, std::string(kept_topic_bytes, 'x'));
    EXPECT_EQ(record.topic_bytes, 1000u);
    EXPECT_EQ(record.ballots.size(), kept_ballots);
    EXPECT_EQ(record.electorate, kept_ballots + 6);
    EXPECT_EQ(record.yes_votes, 1u);
}

TEST(RecentPolls, UpdatesItsRecordsFromASnapshot) {
    Recording here;
    here.take(here.group.ask(Voting::consensus, 1));
    here.take(here.group.ask(Voting::consensus, 2));
    here.group.vote(2, false, 1);
    here.group.vote(2, true, 2);
    here.group.ask(Voting::majority, 3);
    here.recorder.will_restore(here.group.machine);
    here.take({});
    here.recorder.restored();
    EXPECT_EQ(here.told(0), "no");
    EXPECT_EQ(here.told(1), "open: relay-1 none, relay-2 yes, relay-3 none");
    EXPECT_EQ(here.told(2), "open: relay-1 none, relay-2 none, relay-3 none");
}

TEST(RecentPolls, RecordsAnOpenPollAsLostWhenTheIncarnationIsAbandoned) {
    Recording here;
    here.take(here.group.ask(Voting::majority));
    here.take(here.group.vote(1, true));
    here.recorder.will_give_up();
    here.known.machine.reset();
    EXPECT_EQ(here.told(), "lost: relay-1 yes, relay-2 none, relay-3 none");
}

TEST(RecentPolls, OmitsPollsReplayedBeforeTheMemberJoined) {
    Recording here;
    here.live_through({LifeEvent::enter});
    here.take(here.group.ask(Voting::consensus));
    here.take(here.group.vote(1, false));
    EXPECT_TRUE(here.recorder.records().empty());
}

}  // namespace
}  // namespace quorate::group
