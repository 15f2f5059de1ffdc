// `quorate registry` reads and writes a group's registry through a running member.
#include <gtest/gtest.h>

#include "group_of_members.h"
#include "watch.h"

namespace quorate::blackbox {
namespace {

/// Runs `quorate registry` against one member.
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

TEST(RegistryTool, reads_and_writes_nodes) {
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

TEST(RegistryTool, reports_errors_with_a_reason_and_an_exit_status) {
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

TEST(RegistryTool, rejects_an_inapplicable_option_without_changes) {
    GroupOfMembers group(1);
    const Tool tool{group[0]};
    tool({"create", "/x", "a"});
    EXPECT_EQ(tool.run({"rm", "/x", "--dry-run"}).status, 64);
    EXPECT_EQ(tool.run({"set", "/x", "b", "--dry-run"}).status, 64);
    EXPECT_EQ(tool.run({"create", "/y", "--version", "5"}).status, 64);
    EXPECT_EQ(tool({"tree"}), "/\n/x  a\n");
}

TEST(RegistryTool, removes_a_subtree_recursively) {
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

TEST(RegistryTool, escapes_terminal_control_characters) {
    GroupOfMembers group(1);
    EXPECT_EQ(group[0].ask("create /red \x1b[31mred")["ok"], true);
    EXPECT_EQ(Tool{group[0]}({"tree"}), "/\n/red  \\x1b[31mred\n");
}

TEST(RegistryTool, export_and_import_copy_all_persistent_nodes) {
    GroupOfMembers group(1);
    GroupOfMembers empty(1);
    const Tool from{group[0]};
    const Tool to{empty[0]};
    // Create more nodes than fit in one response.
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

TEST(RegistryTool, quorate_watch_also_reports_node_changes) {
    GroupOfMembers group(1);
    EXPECT_EQ(group[0].ask("create /web one")["ok"], true);
    Process watcher({"watch", "--json", "--connect", group[0].endpoint});
    EXPECT_FALSE(watcher.await_event("watching").is_null());
    // Repeat the write, because changes before the watcher's first poll are not reported.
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
