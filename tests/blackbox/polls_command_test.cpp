// Tests `quorate polls`, and the min-yes argument of vote requests in `quorate member`.
#include <map>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

TEST(PollsCommand, ShowsTheRequesterAndEachBallotIncludingTheQueriedMembersLateVote) {
    GroupOfMembers group(3, Arguments{"--vote", "ask"});
    const std::string poll = group[1].ask("request-vote majority min-yes=3 60000 trip\x1b")["poll"];
    for (auto& member : group.all()) member->process.await_event("vote_requested");
    ASSERT_EQ(group[2].ask("vote " + poll + " no")["ok"], true);
    EXPECT_EQ(group[0].process.await_event("vote_result")["min_yes_unreachable"], true);
    EXPECT_EQ(group[0].ask("vote " + poll + " yes")["error"], "too_late");

    const Json record =
        Json::parse(run({"polls", "--connect", group[0].endpoint, "--json"}).output);
    EXPECT_EQ(record["requester"], group[1].id);
    EXPECT_EQ(record["outcome"], "no");
    EXPECT_EQ(record["min_yes"], 3);
    std::map<std::string, std::string> answers;
    for (const Json& ballot : record["ballots"]) {
        answers[ballot["voter"].get<std::string>()] = ballot["answer"].get<std::string>();
        EXPECT_EQ(ballot["late"], ballot["voter"] == group[0].id);
    }
    EXPECT_EQ(answers, (decltype(answers){
                           {group[0].id, "yes"}, {group[1].id, "none"}, {group[2].id, "no"}}));

    const std::string text = run({"polls", "--connect", group[0].endpoint}).output;
    for (const char* part :
         {"\"trip\\u001b\": no", "yes (too late to be counted)", "reach min_yes"}) {
        EXPECT_NE(text.find(part), std::string::npos) << text;
    }
}

TEST(MinYesArgument, IsValidatedAndAppliesToActions) {
    GroupOfMembers group(3, {"--clock", "monotonic", "--vote", "yes"});
    for (const std::string bad : {"", "0", "-1", "x", "4294967296"}) {
        EXPECT_EQ(group[0].ask("request-vote majority min-yes=" + bad + " 1000 trip")["ok"], false);
    }
    ASSERT_EQ(group[0].ask("request-action majority min-yes=4 60000 90000 trip")["ok"], true);
    EXPECT_EQ(group[1].process.await_event("vote_result")["min_yes_unreachable"], true);
}

}  // namespace
}  // namespace quorate::blackbox
