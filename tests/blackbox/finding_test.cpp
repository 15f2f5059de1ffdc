// Discovery without a known endpoint: `quorate groups`, and --group instead of --connect.
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <map>
#include <sstream>

#include "group_of_members.h"
#include "keys.h"
#include "watch.h"

namespace quorate::blackbox {
namespace {

/// Returns a beacon address whose port is specific to this test process.
std::string beacon_to_find_on(const std::string& host = "127.255.255.255") {
    return host + ":" + std::to_string(20000 + getpid() % 20000);
}

Arguments followed_by(Arguments first, const Arguments& more) {
    first.insert(first.end(), more.begin(), more.end());
    return first;
}

/// Runs a query with --group. The search ends at the first response, so the long timeout matters
/// only on a busy machine.
Ended run_looking(const Arguments& arguments, const std::string& beacon = beacon_to_find_on()) {
    return run(
        followed_by(arguments, {"--group", "test.A", "--beacon", beacon, "--search-ms", "15000"}));
}

/// Returns the output of `quorate groups`, keyed by group name.
std::map<std::string, Json> groups_listed(const Arguments& where) {
    const Ended ended = run(followed_by({"groups", "--json"}, where));
    EXPECT_EQ(ended.status, 0) << ended.errors;
    std::map<std::string, Json> groups;
    std::istringstream lines(ended.output);
    for (std::string line; std::getline(lines, line);) {
        const Json group = Json::parse(line);
        groups[group["group"]] = group;
    }
    return groups;
}

bool has_words(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

TEST(GroupDiscovery, registry_and_status_need_only_the_name_of_the_group) {
    GroupOfMembers group(3, followed_by(calm_timing(), {"--beacon", beacon_to_find_on()}));
    const Ended made = run_looking({"registry", "create", "/setpoint", "49.98"});
    ASSERT_EQ(made.status, 0) << made.errors;
    for (auto& member : group.all()) ASSERT_EQ(member->ask("sync")["ok"], true);
    EXPECT_TRUE(has_words(run_looking({"registry", "get", "/setpoint"}).output, "49.98"));
    EXPECT_EQ(Json::parse(run_looking({"status", "--json"}).output)["leader"], group.leader_id());
}

TEST(GroupDiscovery, discovers_a_member_through_a_multicast_beacon) {
    const std::string beacon = beacon_to_find_on("239.192.7.7");
    Member one("one", {"--size", "1", "--beacon", beacon});
    const Ended ended = run_looking({"status", "--json"}, beacon);
    ASSERT_EQ(ended.status, 0) << ended.errors;
    EXPECT_EQ(Json::parse(ended.output)["name"], "one");
}

TEST(GroupDiscovery, members_subcommand_lists_the_endpoints_of_all_members) {
    GroupOfMembers group(3);
    const Ended ended = run({"members", "--json", "--connect", group[0].endpoint});
    std::map<std::string, std::string> endpoints;
    std::istringstream lines(ended.output);
    for (std::string line; std::getline(lines, line);) {
        endpoints[Json::parse(line)["name"]] = Json::parse(line)["endpoint"];
    }
    for (auto& member : group.all()) EXPECT_EQ(endpoints[member->name], member->endpoint);
}

TEST(GroupDiscovery, skips_seeds_that_hang_or_have_no_registry) {
    Member hung("hung", {"--size", "1"});
    hung.process.send_signal(SIGSTOP);
    GroupOfMembers group({{}, {}, {"--role", "witness"}}, calm_timing());
    const Ended ended = run_looking({"registry", "ls", "/", "--timeout-ms", "600000", "--seed",
                                     hung.endpoint, "--seed", group[2].endpoint},
                                    "off");
    hung.process.send_signal(SIGCONT);
    EXPECT_EQ(ended.status, 0) << ended.errors;
}

TEST(GroupDiscovery, watch_fails_over_to_another_member) {
    GroupOfMembers group(3, calm_timing());
    Member& first = group.follower();
    Process watching({"watch", "--group", "test.A", "--beacon", "off", "--seed", first.endpoint,
                      "--interval-ms", "50", "--json"});
    ASSERT_EQ(watching.await_event("watching")["name"], first.name);
    first.process.kill();
    const Json next = watching.await([](const Json& json) { return json.contains("name"); });
    ASSERT_FALSE(next.is_null()) << watching.errors();
    EXPECT_NE(next["name"], first.name);
}

TEST(GroupDiscovery, explains_why_no_member_was_found) {
    Member other("other", {"--size", "3", "--beacon", beacon_to_find_on()});
    const Ended unheard = run(
        {"status", "--group", "test.B", "--beacon", beacon_to_find_on(), "--search-ms", "2000"});
    EXPECT_EQ(unheard.status, 69);
    EXPECT_TRUE(has_words(unheard.errors, "other groups found: test.A;")) << unheard.errors;
    EXPECT_TRUE(has_words(unheard.errors, "--seed")) << unheard.errors;
    for (const auto& [arguments, named] : std::vector<std::pair<Arguments, std::string>>{
             {{"status", "--group", "test.A", "--beacon", "off"}, "--seed"},
             {{"groups", "--beacon", "off"}, "--seed"},
             {{"groups", "--beacon", "somewhere"}, "--beacon"},
             {{"groups", "--seed", "somewhere"}, "--seed"},
             {{"status", "--group", "A"}, "--group"},
             {{"status", "--connect", other.endpoint, "--seed", other.endpoint}, "--seed"}}) {
        const Ended ended = run(arguments);
        EXPECT_EQ(ended.status, 64) << ended.errors;
        EXPECT_TRUE(has_words(ended.errors, named)) << ended.errors;
    }
}

TEST(GroupDiscovery, needs_keys_to_query_a_group_but_not_to_list_it) {
    const Keys keys;
    const Keys others;
    const Arguments asking = keys.of("asking");
    Member one("one",
               followed_by(keys.of("one"), {"--size", "1", "--beacon", beacon_to_find_on()}));
    EXPECT_EQ(run_looking(followed_by({"status"}, asking)).status, 0);
    const Arguments briefly{"--beacon", beacon_to_find_on(), "--search-ms", "2500"};
    const Ended stranger =
        run(followed_by(followed_by({"status", "--group", "test.A"}, briefly), others.of("x")));
    EXPECT_EQ(stranger.status, 69);
    EXPECT_TRUE(
        has_words(stranger.errors, "does not announce a key that is in " + others.directory()))
        << stranger.errors;
    EXPECT_TRUE(groups_listed(briefly).contains("test.A"));
}

TEST(Groups, lists_the_groups_discovered_through_beacons) {
    const Arguments beacon{"--beacon", beacon_to_find_on()};
    GroupOfMembers group(3, followed_by(calm_timing(), beacon));
    Process waiting(followed_by({"member", "--group", "test.B", "--size", "3", "--json"}, beacon));
    ASSERT_FALSE(waiting.await_event("started").is_null());
    auto groups = groups_listed(beacon);
    ASSERT_EQ(groups.size(), 2u);
    EXPECT_EQ(groups["test.A"]["leader_name"], group.leader().name);
    EXPECT_EQ(groups["test.A"]["quorum"], true);
    ASSERT_EQ(groups["test.A"]["members"].size(), 3u);
    for (std::size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(groups["test.A"]["members"][i]["endpoint"], group[i].endpoint);
    }
    EXPECT_EQ(groups["test.B"]["incarnation"], nullptr);
    EXPECT_EQ(groups["test.B"]["members"].size(), 1u);
}

TEST(Groups, aligns_columns_with_non_ascii_names) {
    Member one("Süd", {"--size", "2"});
    Member other("Ost", {"--size", "2", "--seed", one.endpoint});
    ASSERT_FALSE(one.process.await_event("joined").is_null());
    const std::string listed = run({"groups", "--beacon", "off", "--seed", one.endpoint}).output;
    EXPECT_TRUE(has_words(listed, "Süd  tcp")) << listed;
    EXPECT_TRUE(has_words(listed, "Ost  tcp")) << listed;
}

TEST(Groups, queries_the_seeds_if_the_beacon_is_off) {
    GroupOfMembers group(3, calm_timing());
    const Arguments question{"groups", "--beacon", "off", "--seed", group[1].endpoint};
    const Ended ended = run(question);
    EXPECT_TRUE(has_words(ended.output, "test.A  3 members, led by " + group.leader().name))
        << ended.output;
    EXPECT_TRUE(has_words(ended.output, "m2  " + group[2].endpoint)) << ended.output;
    group[1].process.kill();
    EXPECT_EQ(run(question).status, 69);
}

}  // namespace
}  // namespace quorate::blackbox
