// The log lines about polls and timed actions.
#include <fnmatch.h>

#include <algorithm>

#include "room.h"

namespace quorate::testing {
namespace {

struct PollLogLines : ::testing::Test {
    /// Returns how many of member-0's log lines about polls match the glob `pattern`.
    auto count(const std::string& pattern) const {
        const std::string whole = "poll ????????: " + pattern;
        return std::ranges::count_if(lines, [&](const auto& line) {
            return fnmatch(whole.c_str(), line.c_str(), FNM_NOESCAPE) == 0;
        });
    }
    void vote(std::size_t member, PollId poll, bool yes) {
        room[member].group.send_vote(poll, yes);
        room.cluster.run_for(100ms);
    }

    std::vector<std::string> lines;
    Room room{3, [this](CoordinatorOptions& options) {
                  if (options.component != "member-0") return;
                  options.log = {*parse_log_levels("group=info"),
                                 [this](const LogLine& line) { lines.push_back(line.text); }};
              }};
    Group& requester = room[1].group;
};

TEST_F(PollLogLines, ShowTheRequestEachBallotAndTheOutcome) {
    const PollId poll = requester.await(requester.request_vote("a\n\"b\xff", {.min_yes = 3}))->poll;
    vote(1, poll, true);
    vote(2, poll, false);
    vote(0, poll, false);
    vote(0, poll, false);
    EXPECT_EQ(count(R"(member-1 * requested a vote on "a\x0a\"b\xff": majority of 3, min_yes 3)"),
              1);
    EXPECT_EQ(count(R"(member-1 * voted yes)"), 1);
    EXPECT_EQ(count(R"(member-2 * voted no)"), 1);
    EXPECT_EQ(count(R"(the outcome of * is no (1 yes and 1 no of 3): *min_yes)"), 1);
    EXPECT_EQ(count(R"(member-0 * voted no, too late to be counted)"), 1);
    EXPECT_EQ(count("*"), 5);
}

TEST_F(PollLogLines, ShowTheMembersOwnVoteAsLateIfItWasInFlightWhenThePollClosed) {
    room.cluster.elect(room[1].coordinator);
    const PollId poll = requester.await(requester.request_vote("trip"))->poll;
    room.cluster.partition_one_way({room[0].coordinator}, {room[1].coordinator});
    for (std::size_t member = 0; member < 3; ++member) vote(member, poll, member > 0);
    EXPECT_EQ(count(R"(member-0 * voted no, too late to be counted)"), 1);
}

TEST_F(PollLogLines, ShowEachOutcomeOfAnAction) {
    const auto agree = [&](const char* topic, Duration delay) {
        const PollId poll = requester.await(requester.request_action_in(topic, delay))->poll;
        vote(1, poll, true);
        vote(2, poll, true);
        return poll;
    };
    agree("a", 2s);
    requester.cancel_action(agree("b", 2s));
    agree("c", 60s);
    room.cluster.run_for(3s);
    room.cluster.stop(room[0].coordinator);
    EXPECT_EQ(count(R"(performed the action "a", * ms late)"), 1);
    EXPECT_EQ(count(R"(member-1 * cancelled the action)"), 1);
    EXPECT_EQ(count(R"(disarmed the cancelled action "b")"), 1);
    EXPECT_EQ(count(R"(missed the action "c": this member has left the group)"), 1);
}

}  // namespace
}  // namespace quorate::testing
