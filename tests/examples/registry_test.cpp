// Tests the examples that use the registry or a leaderless group.
#include <gtest/gtest.h>

#include "members.h"

namespace quorate::blackbox {
namespace {

TEST(ServiceRegistry, lists_servers_and_reports_a_killed_one) {
    Members servers("service_registry");
    servers.start("anna", {"anna", "10.0.0.1:80"});
    servers.start("bert", {"bert", "10.0.0.2:80"});
    servers.start("carl", {"carl", "10.0.0.3:80"});
    servers["anna"].await(
        R"(servers: 10.0.0.1:80 \(anna\) 10.0.0.2:80 \(bert\) 10.0.0.3:80 \(carl\))");
    servers.kill("bert");
    servers["anna"].await("10.0.0.2:80 went");
    servers.end_all();
}

TEST(Configuration, a_change_at_one_member_reaches_the_other) {
    Members members("configuration");
    members.start("anna", {"anna"});
    members.start("bert", {"bert"});
    for (auto& [name, member] : members.all()) {
        // Registry callbacks run before other events, so the line may have been printed already.
        if (member->all("(connected)").empty()) member->await("connected");
    }
    members["anna"].process.write_line("threads=2");
    members["bert"].await(".*threads=2");
    members["bert"].process.write_line("level=info");
    members["anna"].await(".*level=info threads=2");
    members.end_all();
}

TEST(LockExample, grants_the_lock_to_each_member_even_after_a_holder_is_killed) {
    Members members("lock");
    for (const char* name : {"anna", "bert", "carl"}) members.start(name, {name});
    for (auto& [name, member] : members.all()) member->await(name + " has the crane, token .*");
    members["bert"].await("bert has the crane, token .*");
    members.kill("bert");
    members["anna"].await("anna has the crane, token .*");
    members["carl"].await("carl has the crane, token .*");
    members.end_all();
}

TEST(Chat, delivers_broadcasts_direct_requests_and_subscribed_messages) {
    Members people("chat");
    people.start("anna", {"anna"});
    people.start("bert", {"bert", "news"});
    people["anna"].await("bert is here");
    people["bert"].await("anna is here");
    people["anna"].process.write_line("good morning");
    people["bert"].await("anna: good morning");
    people["anna"].process.write_line("/ask bert how are you?");
    people["anna"].await("bert received a question of .* bytes");
    people["bert"].process.write_line("/news nobody wants this");
    people["anna"].process.write_line("/news rain at last");
    people["bert"].await("news from anna: rain at last");
    people.end_all();
    EXPECT_TRUE(people["anna"].all("news.*").empty());
}

TEST(Cluster, master_reports_workers_that_join_and_leave) {
    Members cluster("cluster");
    cluster.start("master", {"master"});
    cluster.start("one", {"one"});
    cluster.start("two", {"two"});
    cluster["master"].await("(one|two) joined");
    cluster["master"].await("(one|two) joined");
    cluster["master"].await("one made piece .*");
    cluster.kill("two");
    cluster["master"].await("two left");
    cluster.start("late", {"late"});
    cluster["master"].await("late joined");
    cluster["master"].await("late made piece .*");
    cluster.end_all();
}

}  // namespace
}  // namespace quorate::blackbox
