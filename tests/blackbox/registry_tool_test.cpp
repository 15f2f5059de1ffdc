// `quorate registry`: the named data of a running member's group, from outside.
#include <gtest/gtest.h>

#include "group_of_members.h"
#include "watch.h"

namespace quorate::blackbox {
namespace {

/// `quorate registry`, asked of one member.
struct Tool {
    const Member& member;

    Ended run(Arguments words, const std::string& input = "") const {
        words.insert(words.begin(), {"registry", "--connect", member.endpoint});
        return blackbox::run(words, input);
    }
    std::string operator()(const Arguments& words, const std::string& input = "") const {
        const Ended ended = run(words, input);
        EXPECT_EQ(ended.status, 0) << ended.errors;
        return ended.output;
    }
};

TEST(RegistryTool, reads_and_changes_what_a_group_holds) {
    GroupOfMembers group(3);
    const Tool one{group.leader()};
    const Tool other{group.follower()};
    EXPECT_EQ(other({"create", "--parents", "/web/one", "100% %sure%"}), "");
    EXPECT_EQ(group.leader().ask("sync")["ok"], true);
    EXPECT_EQ(one({"get", "/web/one"}), "100% %sure%\n");
    EXPECT_EQ(one({"create", "--sequential", "/web/n-"}), "/web/n-0000000001\n");
    EXPECT_EQ(one({"ls", "/web"}), "n-0000000001\none\n");
    EXPECT_EQ(one({"set", "--version", "0", "/web/one", "--", "-1"}), "");
    const Json node = Json::parse(one({"get", "/web/one", "-o", "json"}));
    EXPECT_EQ(node["data"], "-1");
    EXPECT_EQ(node["version"], 1);
    EXPECT_NE(one({"stat", "/web"}).find("children    2"), std::string::npos);
    EXPECT_EQ(one({"rm", "/web/n-0000000001"}), "");
    EXPECT_EQ(one({"tree"}), "/\n/web\n/web/one  -1\n");
}

TEST(RegistryTool, says_why_not) {
    GroupOfMembers group(1);
    const Tool tool{group[0]};
    const auto refused = [&](const Arguments& words, const std::string& why) {
        const Ended ended = tool.run(words);
        EXPECT_NE(ended.errors.find(why), std::string::npos) << ended.errors;
        return ended.status;
    };
    EXPECT_EQ(refused({"get", "/none"}, "/none: there is no such node"), 1);
    EXPECT_EQ(refused({"set", "/none", "x"}, "there is no such node"), 1);
    EXPECT_EQ(refused({"rm", "--version", "x", "/none"}, "an integer from 0"), 64);
    EXPECT_EQ(refused({"get"}, "get expects PATH"), 64);
    EXPECT_EQ(refused({"get", "config"}, "a path must begin with /"), 64);
    EXPECT_EQ(refused({"gte", "/a"}, "get"), 64);
    EXPECT_EQ(refused({}, "missing operation"), 64);
}

TEST(RegistryTool, changes_nothing_where_an_option_does_not_fit) {
    GroupOfMembers group(1);
    const Tool tool{group[0]};
    tool({"create", "/x", "a"});
    EXPECT_EQ(tool.run({"rm", "/x", "--dry-run"}).status, 64);
    EXPECT_EQ(tool.run({"set", "/x", "b", "--dry-run"}).status, 64);
    EXPECT_EQ(tool.run({"create", "/y", "--version", "5"}).status, 64);
    EXPECT_EQ(tool({"tree"}), "/\n/x  a\n");
}

TEST(RegistryTool, removes_a_node_with_all_below_it) {
    GroupOfMembers group(1);
    const Tool tool{group[0]};
    std::string transaction = R"(transaction [{"do": "create", "path": "/web"})";
    for (int i = 0; i < 1000; ++i) {
        transaction += R"(, {"do": "create", "path": "/web/)" + std::to_string(i) + "\"}";
    }
    EXPECT_EQ(group[0].ask(transaction + "]")["ok"], true);
    tool({"create", "--parents", "/web/a/b"});
    tool({"create", "/other"});
    EXPECT_EQ(tool.run({"rm", "/web"}).status, 1);
    EXPECT_EQ(tool({"rm", "--recursive", "/web/a", "--dry-run"}),
              "would remove /web/a/b\nwould remove /web/a\n");
    EXPECT_EQ(tool({"ls", "/web/a"}), "b\n");
    EXPECT_EQ(tool({"rm", "--recursive", "/web"}), "");
    EXPECT_EQ(tool({"tree"}), "/\n/other\n");
    EXPECT_EQ(tool.run({"rm", "--recursive", "/web"}).status, 1);
    EXPECT_EQ(tool({"rm", "--recursive", "/"}), "") << "the root stays";
    EXPECT_EQ(tool({"tree"}), "/\n");
}

TEST(RegistryTool, tells_a_terminal_nothing) {
    GroupOfMembers group(1);
    EXPECT_EQ(group[0].ask("create /red \x1b[31mred")["ok"], true);
    EXPECT_EQ(Tool{group[0]}({"tree"}), "/\n/red  \\x1b[31mred\n");
}

TEST(RegistryTool, takes_a_whole_registry_elsewhere) {
    GroupOfMembers group(1);
    GroupOfMembers empty(1);
    const Tool from{group[0]};
    const Tool to{empty[0]};
    // More than one answer holds.
    std::string transaction = "transaction [";
    for (int i = 0; i < 1000; ++i) {
        transaction += std::string(i == 0 ? "" : ", ") +
                       R"({"do": "create", "parents": true, "path": "/n)" + std::to_string(i % 7) +
                       "/" + std::to_string(i) + R"(", "data": {"base64": "/w=="}})";
    }
    EXPECT_EQ(group[0].ask(transaction + "]")["ok"], true);
    EXPECT_EQ(group[0].ask("create --ephemeral /here")["ok"], true);
    EXPECT_EQ(group[0].ask("create --parents /long/one " + std::string(300'000, 'x'))["ok"], true);
    const std::string exported = from({"export"});
    EXPECT_EQ(exported.find("/here"), std::string::npos);
    EXPECT_EQ(to({"import"}, exported), "1009 nodes created or changed\n");
    EXPECT_EQ(to({"export"}), exported);
    EXPECT_EQ(to({"import"}, exported), "0 nodes created or changed\n");
}

TEST(RegistryTool, watches_a_node) {
    GroupOfMembers group(1);
    Process watcher({"registry", "watch", "/web", "-o", "json", "--connect", group[0].endpoint});
    const Json nothing = watcher.await_event("node");
    EXPECT_EQ(nothing["exists"], false);
    EXPECT_EQ(nothing["group"], "test.A");
    EXPECT_EQ(group[0].ask("create --ephemeral --parents /web/one")["ok"], true);
    const Json there = watcher.await_event("node");
    EXPECT_EQ(there["children"], Json::array({"one"})) << there;
    EXPECT_EQ(group[0].ask("remove /web/one")["ok"], true);
    EXPECT_EQ(watcher.await_event("node")["left"], Json::array({"one"}));
}

TEST(RegistryTool, is_not_needed_to_see_what_changes) {
    GroupOfMembers group(1);
    EXPECT_EQ(group[0].ask("create /web one")["ok"], true);
    Process watcher({"watch", "--json", "--connect", group[0].endpoint});
    EXPECT_FALSE(watcher.await_event("watching").is_null());
    // What changes before its first look at the nodes is how it found them.
    Json changed;
    for (int i = 0; changed.is_null() && i < 20; ++i) {
        EXPECT_EQ(group[0].ask("set /web two")["ok"], true);
        changed = watcher.await_event("node", Duration(1000));
    }
    EXPECT_EQ(changed["path"], "/web") << changed;
    EXPECT_EQ(changed["data"], "two") << changed;
    EXPECT_EQ(group[0].ask("remove /web")["ok"], true);
    EXPECT_EQ(watcher.await_event("node")["exists"], false);
}

}  // namespace
}  // namespace quorate::blackbox
