// Server registration, node properties and links.
#include "quorate/recipes/servers.h"

#include <unistd.h>

#include "members.h"
#include "quorate/recipes/links.h"

namespace quorate::testing {
namespace {

TEST(Servers, are_registered_with_this_machines_address_if_no_host_is_given) {
    Room room(1);
    Registry& registry = room[0].group.registry();
    const Presence me = register_server(registry, "/web", ":8080");
    ASSERT_TRUE(room.await([&] { return me.exists(); }));
    EXPECT_EQ(me.path(), "/web/" + *address("8080"));
    EXPECT_EQ(properties_of(registry.find(me.path()))["pid"], std::to_string(getpid()));
}

TEST(Servers, registration_hook_adds_properties_before_the_node_is_created) {
    Room room(1);
    Registry& registry = room[0].group.registry();
    std::string registered;
    on_registration([&](Registration& server) {
        registered = server.path;
        server.properties["rack"] = "7";
    });
    std::vector<std::string> racks;
    const View web = registry.watch("/web", [&](const quorate::Change& now) {
        for (const Node& server : now.node.children())
            racks.push_back(properties_of(server)["rack"]);
    });
    const Presence me = register_server(registry, "/web", "10.0.0.7:80", {{"weight", "2"}});
    on_registration({});
    const Presence plain = register_server(registry, "/web", "10.0.0.8:80");
    ASSERT_TRUE(room.await([&] { return me.exists() && plain.exists() && !racks.empty(); }));
    EXPECT_EQ(registered, "/web/10.0.0.7:80");
    EXPECT_EQ(racks.front(), "7") << "it said so from the beginning";
    EXPECT_EQ(properties_of(registry.find(me.path()))["weight"], "2");
    EXPECT_EQ(properties_of(registry.find(plain.path())).count("rack"), 0u);
}

TEST(Links, resolve_to_nodes_and_properties) {
    Room room(1);
    Group& group = room[0].group;
    Registry& registry = group.registry();
    ASSERT_TRUE(group.await(registry.commit(
        Transaction{}
            .create("/databases")
            .create("/databases/web", R"({"size": 9})")
            .create("/style", R"({"accent": "red", "threads =>": "web"})")
            .create("/style/web", R"({"threads =>": "/web"})")
            .create("/web", R"({"threads": 4, "main ->": "./../databases/web", "up ->": "up"})")
            .create("/shop", R"({"threads =>": "/style", "colour =>": "../style accent",
                                 "size =>": "/web/main", "own": 1, "own =>": "/web threads",
                                 "none =>": "/nowhere", "round =>": "/shop round"})"))));
    EXPECT_EQ(resolve(registry, "/databases/web"), "/databases/web");
    EXPECT_EQ(resolve(registry, "/web/main"), "/databases/web");
    EXPECT_EQ(resolve(registry, "/web/up"), "") << "it leads in a circle";
    EXPECT_EQ(resolve(registry, "/web/none"), "");
    ASSERT_TRUE(group.await(registry.create("/databases/web/providers")));
    EXPECT_EQ(resolve(registry, "/web/main/providers"), "/databases/web/providers");
    const std::map<std::string, std::string> expected{
        {"threads", "4"}, {"colour", "red"},       {"size", "9"},
        {"own", "1"},     {"none =>", "/nowhere"}, {"round =>", "/shop round"}};
    EXPECT_EQ(properties_of(registry, "/shop"), expected);
    EXPECT_TRUE(properties_of(registry, "/nowhere").empty());
}

TEST(Servers, are_registered_at_the_target_of_a_link) {
    Room room(1);
    Group& group = room[0].group;
    Registry& registry = group.registry();
    ASSERT_TRUE(group.await(registry.commit(Transaction{}.create("/db").create(
        "/web", R"({"main ->": "/db", "alias ->": "main", "next ->": "../new", "up ->": "up"})"))));
    const std::map<std::string, std::string> nodes{{"/web/main/providers", "/db/providers/a:1"},
                                                   {"/web/alias", "/db/a:1"},
                                                   {"/web/next/providers", "/new/providers/a:1"},
                                                   {"/web/up", "/web/up/a:1"},
                                                   {"/", "/a:1"}};
    for (const auto& [path, node] : nodes) {
        const Presence me = register_server(registry, path, "a:1");
        ASSERT_TRUE(room.await([&] { return me.exists(); })) << path;
        EXPECT_EQ(me.path(), node);
    }
    EXPECT_EQ(resolve(registry, "/web/main"), "/db");
}

}  // namespace
}  // namespace quorate::testing
