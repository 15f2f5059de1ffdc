// Tests the conveniences of interactive commands: member names instead of ids, voting without a
// poll id, and suggestions for typos.
#include <gtest/gtest.h>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

TEST(Commands, accept_a_unique_member_name_or_an_id_prefix) {
    const Arguments options{"--kind", "membership", "--size", "4"};
    Member anna("anna", options);
    Arguments more = options;
    more.insert(more.end(), {"--seed", anna.endpoint});
    Member relay("relay 7", more);
    Member bert("bert", more);
    Member other_bert("bert", more);
    for (int i = 0; i < 3; ++i) {
        ASSERT_FALSE(anna.process.await_event("member_joined").is_null());
    }
    EXPECT_EQ(anna.ask("send-member \"relay 7\" by name")["ok"], true);
    EXPECT_EQ(relay.process.await_event("message_to_member")["data"], "by name");
    EXPECT_EQ(anna.ask("send-member " + bert.id.substr(0, 12) + " by digits")["ok"], true);
    EXPECT_EQ(bert.process.await_event("message_to_member")["data"], "by digits");
    const Json refused = anna.ask("send-member bert which?");
    EXPECT_EQ(refused["error"], "bad_command") << refused;
    for (const Member* one : {&bert, &other_bert}) {
        EXPECT_NE(refused["message"].get<std::string>().find(one->id), std::string::npos);
    }
}

TEST(Commands, vote_defaults_to_the_latest_open_poll) {
    GroupOfMembers group(1);
    Member& member = group[0];
    EXPECT_EQ(member.ask("vote yes")["error"], "unknown_poll");
    const Json first = member.ask("request-vote majority 60000 first");
    const Json second = member.ask("request-vote majority 60000 second");
    member.process.await([](const Json& json) { return json.value("topic", "") == "second"; });
    for (const Json& poll : {second, first}) {
        member.write_command("vote yes");
        Json vote;
        Json result;
        member.process.await([&](const Json& json) {
            if (json["event"] == "reply") vote = json;
            if (json["event"] == "vote_result") result = json;
            return !vote.is_null() && !result.is_null();
        });
        EXPECT_EQ(vote["poll"], poll["poll"]) << vote;
        EXPECT_EQ(result["poll"], poll["poll"]) << result;
    }
}

TEST(Commands, accept_base64_payloads) {
    GroupOfMembers group(1);
    group[0].process.write_line(R"(send-ordered {"base64": "b25lCnR3bw=="})");
    EXPECT_EQ(group[0].process.await_event("message")["data"], "one\ntwo");
    ++group[0].commands;
    EXPECT_EQ(group[0].ask(R"(send {"base64": "?"})")["error"], "bad_command");
}

TEST(Commands, suggest_a_correction_for_a_typo) {
    Member alone("alone", {"--size", "3", "--clock", "group", "--beacon-hops", "3"});
    const Json reply = alone.ask("sned-ordered x");
    EXPECT_NE(reply["message"].get<std::string>().find("did you mean send-ordered?"),
              std::string::npos)
        << reply;
    EXPECT_TRUE(alone.status()["action_time_ns"].is_number_integer());
    for (const auto& [typed, meant] : {std::pair{"--gruop", "did you mean --group?"},
                                       std::pair{"--max_voters", "did you mean --max-voters?"}}) {
        const std::string errors = run({"member", typed, "x"}).errors;
        EXPECT_NE(errors.find(meant), std::string::npos) << errors;
    }
    EXPECT_NE(run({"membre"}).errors.find("did you mean member?"), std::string::npos);
}

TEST(Commands, text_output_shows_names_and_short_ids) {
    Process process(
        {"member", "--group", "test.A", "--beacon", "off", "--size", "1", "--name", "anna"});
    process.write_line("send hello");
    const auto said = process.await_line(
        [](const std::string& line) { return line.find("  data hello") != std::string::npos; });
    ASSERT_TRUE(said);
    const std::size_t name = said->find("from anna (");
    ASSERT_NE(name, std::string::npos) << *said;
    EXPECT_EQ(said->find(')', name), name + 19) << "eight digits: " << *said;
}

}  // namespace
}  // namespace quorate::blackbox
