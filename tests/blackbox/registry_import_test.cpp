// `quorate registry import`: --trim, --dry-run and error reporting.
#include <gtest/gtest.h>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

/// Runs `quorate registry` against `member`, expects success, and returns its output.
std::string registry_of(const Member& member, Arguments words, const std::string& input = "") {
    words.insert(words.begin(), {"registry", "--connect", member.endpoint});
    const Ended ended = run(words, input);
    EXPECT_EQ(ended.status, 0) << ended.errors;
    return ended.output;
}

constexpr const char* plan = R"({"path": "/web"}
{"path": "/web/a", "data": "1"}
{"path": "/web/b/c", "data": "2"}
)";

TEST(RegistryImport, trim_removes_unlisted_descendants_of_imported_nodes) {
    GroupOfMembers group(1);
    const Member& member = group[0];
    for (const char* path : {"/other/x", "/web/a/old/older", "/web/b/old", "/web/used/old"}) {
        EXPECT_EQ(group[0].ask(std::string("create --parents ") + path)["ok"], true);
    }
    EXPECT_EQ(group[0].ask("create --ephemeral /web/used/here")["ok"], true);
    const std::string before = registry_of(member, {"tree"});

    const std::string would =
        "would change /web/a\n"
        "would make /web/b/c\n"
        "would remove /web/used/old\n"
        "would remove /web/b/old\n"
        "would remove /web/a/old/older\n"
        "would remove /web/a/old\n";
    EXPECT_EQ(registry_of(member, {"import", "--trim", "--dry-run"}, plan), would);
    EXPECT_EQ(registry_of(member, {"tree"}), before) << "a dry run changes nothing";
    const std::string lines = registry_of(member, {"import", "--dry-run", "-o", "json"}, plan);
    EXPECT_EQ(Json::parse(lines.substr(0, lines.find('\n'))),
              Json({{"would", "change"}, {"path", "/web/a"}}));

    EXPECT_EQ(registry_of(member, {"import", "--trim"}, plan),
              "2 nodes created or changed, 4 removed\n");
    EXPECT_EQ(registry_of(member, {"tree"}),
              "/\n/other\n/other/x\n/web\n/web/a  1\n/web/b\n/web/b/c  2\n/web/used\n"
              "/web/used/here\n");
    EXPECT_EQ(registry_of(member, {"import", "--trim", "--dry-run"}, plan), "");
}

TEST(RegistryImport, trim_removes_nothing_for_empty_or_invalid_input) {
    GroupOfMembers group(1);
    EXPECT_EQ(group[0].ask("create --parents /web/a")["ok"], true);
    EXPECT_EQ(registry_of(group[0], {"import", "--trim"}, ""),
              "0 nodes created or changed, 0 removed\n");
    const Ended ended = run({"registry", "--connect", group[0].endpoint, "import", "--trim"},
                            "{\"path\": \"/\"}\nwhat is this?\n");
    EXPECT_EQ(ended.status, 64);
    EXPECT_NE(ended.errors.find("line 2"), std::string::npos) << ended.errors;
    EXPECT_EQ(registry_of(group[0], {"tree"}), "/\n/web\n/web/a\n");
}

TEST(RegistryImport, reports_the_line_of_an_invalid_node) {
    GroupOfMembers group(1);
    const std::string good = "{\"path\": \"/a\"}\n";
    const std::string too_long =
        R"({"path": "/b", "data": ")" + std::string((16 << 20) + 1, 'x') + "\"}\n";
    for (const std::string& bad : {std::string("{\"path\": \"/a//b\"}\n"), too_long}) {
        const Ended ended = run({"registry", "--connect", group[0].endpoint, "import"}, good + bad);
        EXPECT_NE(ended.status, 0);
        EXPECT_NE(ended.errors.find("line 2"), std::string::npos) << ended.errors;
    }
    EXPECT_EQ(registry_of(group[0], {"tree"}), "/\n");
}

std::string many_nodes(int count) {
    std::string lines;
    for (int i = 0; i < count; ++i) {
        lines += R"({"path": "/n)" + std::to_string(i) + R"(", "data": "1"})" + "\n";
    }
    return lines;
}

TEST(RegistryImport, changes_nothing_if_the_input_is_truncated) {
    GroupOfMembers group(1);
    std::string cut = many_nodes(1200);
    cut.resize(cut.size() - 5);
    const Ended ended = run({"registry", "--connect", group[0].endpoint, "import"}, cut);
    EXPECT_EQ(ended.status, 64);
    EXPECT_NE(ended.errors.find("line 1200"), std::string::npos) << ended.errors;
    EXPECT_EQ(registry_of(group[0], {"tree"}), "/\n");
}

TEST(RegistryImport, reports_the_applied_count_after_a_partial_failure) {
    GroupOfMembers group(1);
    EXPECT_EQ(group[0].ask("create --ephemeral /here")["ok"], true);
    const Ended ended = run({"registry", "--connect", group[0].endpoint, "import"},
                            many_nodes(1200) + "{\"path\": \"/here/below\"}\n");
    EXPECT_NE(ended.status, 0);
    EXPECT_NE(ended.errors.find("1000 of 1201 changes were applied"), std::string::npos)
        << ended.errors;
}

TEST(RegistryImport, accepts_utf16_crlf_and_blank_lines) {
    GroupOfMembers group(1);
    std::string saved = "\xFF\xFE";  // UTF-16, CRLF, blank lines and no final newline
    for (const char c : std::string("{\"path\": \"/web\", \"data\": \"\"}\r\n"
                                    "{\"path\": \"/web/a\", \"data\": \"1\"}\r\n\r\n \r\n"
                                    "{\"path\": \"/web/b\", \"data\": \"2\"}")) {
        saved += {c, '\0'};
    }
    EXPECT_EQ(registry_of(group[0], {"import"}, saved), "3 nodes created or changed\n");
    EXPECT_EQ(registry_of(group[0], {"tree"}), "/\n/web\n/web/a  1\n/web/b  2\n");
}

}  // namespace
}  // namespace quorate::blackbox
