// The query commands give a current answer, or say that they cannot.
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

using testing::IsSubstring;

Ended query(const Member& member, Arguments words, const std::string& input = "") {
    words.insert(words.end(), {"--connect", member.endpoint});
    return run(words, input);
}

/// Waits until the member's status contains `part`. Returns the last status.
std::string status_with(const Member& member, const std::string& part) {
    const auto deadline = std::chrono::steady_clock::now() + patience;
    std::string text;
    while (text.find(part) == std::string::npos && std::chrono::steady_clock::now() < deadline)
        text = query(member, {"status"}).output;
    return text;
}

/// The parameter is the role of the member that is read.
class MissedWrite : public testing::TestWithParam<const char*> {};

TEST_P(MissedWrite, IsSeenByACurrentRead) {
    // No member may be evicted while it is stopped.
    GroupOfMembers group(3, {"--heartbeat-ms", "50", "--election-min-ms", "500",
                             "--election-max-ms", "1000", "--peer-timeout-ms", "60000"});
    const bool is_observer = GetParam() == std::string("observer");
    Member& member = is_observer ? group.add("observer", {"--role", "observer"}) : group.follower();
    Member& leader = group.leader();
    ASSERT_EQ(leader.ask("create /limit old")["ok"], true);
    ASSERT_EQ(query(member, {"registry", "get", "/limit", "--timeout-ms", "20000"}).output,
              "old\n");

    // These writes fill the leader's window, so the last one does not wait in the member's socket.
    member.process.send_signal(SIGSTOP);
    for (int i = 0; i < 300; ++i) ASSERT_EQ(leader.ask("set /limit old")["ok"], true);
    ASSERT_EQ(leader.ask("set /limit new")["ok"], true);
    for (Member* other : group.others(member)) other->process.send_signal(SIGSTOP);
    member.process.send_signal(SIGCONT);

    Process reader(Arguments{"registry", "get", "/limit", "--json", "--timeout-ms", "20000",
                             "--connect", member.endpoint});
    // A read that started later has waited for the group in vain, so the reader has had its turn.
    EXPECT_EQ(query(member, {"registry", "get", "/limit", "--timeout-ms", "1000"}).status, 1);
    ASSERT_EQ(query(member, {"registry", "get", "/limit", "--stale"}).output, "old\n");
    for (Member* other : group.others(member)) other->process.send_signal(SIGCONT);
    EXPECT_EQ(reader.await([](const Json&) { return true; })["data"], "new");
}

INSTANTIATE_TEST_SUITE_P(CurrentReads, MissedWrite, testing::Values("follower", "observer"),
                         [](const auto& role) { return std::string(role.param); });

TEST(CurrentReads, FailWithoutAQuorumUnlessTheyMayBeStale) {
    GroupOfMembers group(3);
    Member& member = group.leader();
    ASSERT_EQ(member.ask("create /limit 7")["ok"], true);
    for (Member* other : group.others(member)) other->process.send_signal(SIGSTOP);
    for (Arguments words : std::vector<Arguments>{{"registry", "get", "/limit"},
                                                  {"registry", "get", "/missing"},
                                                  {"registry", "ls"},
                                                  {"registry", "stat", "/limit"},
                                                  {"registry", "tree"},
                                                  {"registry", "export"},
                                                  {"registry", "watch", "/limit"},
                                                  {"registry", "import"},
                                                  {"registry", "rm", "--recursive", "/missing"},
                                                  {"history"}}) {
        words.insert(words.end(), {"--timeout-ms", "1000"});
        const Ended ended = query(member, words, R"({"path": "/limit", "data": "7"})");
        EXPECT_EQ(ended.status, 1) << words[1];
        EXPECT_EQ(ended.output, "");
        EXPECT_PRED_FORMAT2(IsSubstring, "--stale", ended.errors);
    }
    EXPECT_EQ(query(member, {"registry", "get", "/limit", "--stale"}).output, "7\n");
    EXPECT_EQ(query(member, {"history", "--stale"}).status, 0);
    EXPECT_EQ(query(member, {"registry", "set", "/limit", "8", "--stale"}).status, 64);
    EXPECT_PRED_FORMAT2(IsSubstring, "may be outdated", status_with(member, "may be outdated"));
    EXPECT_EQ(member.ask("get /limit")["stale"], true);
}

TEST(CurrentReads, AWatchReportsAnInterruptionAndItsEnd) {
    GroupOfMembers group(3);
    Member& member = group.follower();
    Process watch(Arguments{"registry", "watch", "/limit", "--json", "--connect", member.endpoint});
    ASSERT_FALSE(watch.await_event("node").is_null());
    for (Member* other : group.others(member)) other->process.send_signal(SIGSTOP);
    EXPECT_PRED_FORMAT2(IsSubstring, "--stale", watch.await_event("silent").value("message", ""));
    EXPECT_TRUE(watch.await_error("the watch is interrupted"));
    for (Member* other : group.others(member)) other->process.send_signal(SIGCONT);
    ASSERT_FALSE(watch.await_event("answers").is_null());
    ASSERT_EQ(member.ask("create /limit 7")["ok"], true);
    EXPECT_EQ(watch.await_event("node")["data"], "7");
}

TEST(MissingMembers, AreNamedUntilTheyReturn) {
    GroupOfMembers group(3);
    ASSERT_EQ(group[2].ask("leave")["ok"], true);
    const std::string line = "1 of 3 members is missing: m2 at " + group[2].endpoint + '.';
    for (const std::size_t i : {0U, 1U})
        EXPECT_PRED_FORMAT2(IsSubstring, line, status_with(group[i], line));
    const Json status = Json::parse(query(group[0], {"status", "--json"}).output);
    EXPECT_EQ(status["missing"], 1);
    EXPECT_EQ(status["missing_members"].at(0)["name"], "m2");

    group.add("m2");
    EXPECT_EQ(status_with(group[0], "members      3").find("missing"), std::string::npos);
}

TEST(MissingMembers, AreNamedIfAllMembersShareAName) {
    Member first("vm", {"--size", "3"});
    Member second("vm", {"--size", "3", "--seed", first.endpoint});
    Member third("vm", {"--size", "3", "--seed", first.endpoint});
    ASSERT_FALSE(third.process.await_event("joined").is_null());
    ASSERT_PRED_FORMAT2(IsSubstring, "members      3", status_with(first, "members      3"));
    ASSERT_EQ(third.ask("leave")["ok"], true);
    const std::string line = "1 of 3 members is missing: vm at " + third.endpoint + '.';
    EXPECT_PRED_FORMAT2(IsSubstring, line, status_with(first, line));
}

TEST(MissingMembers, IncludeARefusedOneWithTheFieldThatDiffers) {
    GroupOfMembers group(3);
    ASSERT_EQ(group.leader().ask("resize 5")["ok"], true);
    Member& refused = group.add("old");
    EXPECT_EQ(refused.process.await_exit(), 77);
    EXPECT_PRED_FORMAT2(IsSubstring, "Start this member with the group's value",
                        refused.process.errors());
    const std::string hint = "its --size is 3, not 5 as on this member: restart it with";
    const std::string status = status_with(group.leader(), hint);
    EXPECT_PRED_FORMAT2(IsSubstring, hint, status);
    EXPECT_PRED_FORMAT2(IsSubstring,
                        "2 of 5 members are missing, including old at " + refused.endpoint, status);
}

TEST(MissingMembers, ThatCannotFoundAGroupTogetherNameTheFieldOnBothSides) {
    Member anna("anna", {"--size", "3"});
    Member bert("bert", {"--size", "3", "--max-voters", "3", "--seed", anna.endpoint});
    const std::string of_bert = "has another specification: its --max-voters is 3, not 7";
    const std::string of_anna = "has another specification: its --max-voters is 7";
    EXPECT_PRED_FORMAT2(IsSubstring, of_bert, status_with(anna, of_bert));
    EXPECT_PRED_FORMAT2(IsSubstring, of_anna, status_with(bert, of_anna));
}

}  // namespace
}  // namespace quorate::blackbox
