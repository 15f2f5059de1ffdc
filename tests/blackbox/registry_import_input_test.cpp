// Tests how `quorate registry import` handles malformed or ambiguous input.
#include <gtest/gtest.h>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

class RegistryImportInput : public testing::Test {
protected:
    void SetUp() override { ASSERT_EQ(group_[0].ask("create /k old")["ok"], true); }

    Ended registry(Arguments words, const std::string& input = "") {
        words.insert(words.begin(), {"registry", "--connect", group_[0].endpoint});
        return run(words, input);
    }

    GroupOfMembers group_{1};
};

TEST_F(RegistryImportInput, NamesTheCauseOfABadLineAndChangesNothing) {
    const std::pair<std::string, std::string> lines[] = {
        {R"({"path":"/k","Data":"new"})", R"(unknown key "Data")"},
        {R"({"Path":"/k"})", "did you mean path?"},
        {R"({"path":"/k","data":"new","version":7})", R"(unknown key "version")"},
        {R"([{"path":"/k","data":"new"}])", "JSON array"},
        {"[", "JSON array"},
        {R"({"path":"/k","data":"new"},)", "trailing comma at byte 27"},
        {R"({"path":"/k","data":"new", })", "trailing comma at byte 26"},
        {R"({"path":"/k","data":42})", "not a number"},
        {R"({"path":"/k","data":null})", "not null"},
        {R"({"path":"/k","data":{"a":1}})", "not an object"},
        {R"({"path":"/k","data":{"base64":"AA"}})", "invalid base64"},
        {"{\"path\":\"/k\",\"data\":\"caf\xE9\"}", "Latin-1"},
        {R"({"path":"/k","data":"new","data":""})", R"(duplicate key "data")"},
        {R"({"path":"/k","data":{"base64":"AA==","base64":""}})", R"(duplicate key "base64")"},
        {R"({"data":"new"})", R"("path" is missing)"},
        {R"({"path":1})", R"("path" must be a string)"},
        {R"({"path":"k"})", "expected a leading /"},
        {R"("/k")", "found a string"},
        {"{", "incomplete"},
        {R"({'path':'/k'})", "invalid JSON at byte 2"},
        {R"({"path":"/a"}{"path":"/b"})", "invalid JSON at byte 14"},
        {R"({"path":"/a"})" + std::string(1, '\0') + R"({"path":"/b"})", "NUL"},
    };
    const std::string good = "{\"path\":\"/first\",\"data\":\"1\"}\n";
    for (const auto& [line, cause] : lines) {
        const Ended ended = registry({"import"}, good + line + '\n');
        EXPECT_EQ(ended.status, 64) << line;
        EXPECT_NE(ended.errors.find("line 2: "), std::string::npos) << ended.errors;
        EXPECT_NE(ended.errors.find(cause), std::string::npos) << ended.errors;
    }
    EXPECT_EQ(registry({"tree"}).output, "/\n/k  old\n");
}

TEST_F(RegistryImportInput, KeepsANodesDataIfItsInputLineHasNoDataField) {
    EXPECT_EQ(registry({"import"}, "{\"path\":\"/k\"}\n{\"path\":\"/new\"}\n").status, 0);
    EXPECT_EQ(registry({"tree"}).output, "/\n/k  old\n/new\n");
    EXPECT_EQ(registry({"import"}, R"({"path":"/k","data":""})").status, 0);
    EXPECT_EQ(registry({"tree"}).output, "/\n/k\n/new\n");
}

TEST_F(RegistryImportInput, UsesTheLastLineOfARepeatedPath) {
    const std::string defaults = R"({"path":"/k","data":"default"})";
    const std::string overrides = R"({"path":"/k","data":"site"})";
    EXPECT_EQ(registry({"import"}, defaults + '\n' + overrides).status, 0);
    EXPECT_EQ(registry({"get", "/k"}).output, "site\n");
}

TEST_F(RegistryImportInput, AcceptsConcatenatedExportsAndTheJsonOutputOfRegistryTree) {
    ASSERT_EQ(group_[0].ask(R"(create /binary {"base64": "/wANCg=="})")["ok"], true);
    ASSERT_EQ(group_[0].ask(R"(create /controls {"base64": "AA0K"})")["ok"], true);
    const std::string exported = registry({"export"}).output;
    for (const std::string& input :
         {exported + exported, registry({"tree", "-o", "json"}).output}) {
        for (const char* path : {"/k", "/binary", "/controls"}) {
            ASSERT_EQ(registry({"rm", path}).status, 0);
        }
        EXPECT_EQ(registry({"import"}, input).output, "3 nodes created or changed\n");
        EXPECT_EQ(registry({"export"}).output, exported);
    }
    ASSERT_EQ(group_[0].ask("create --ephemeral /here")["ok"], true);
    const Ended ended = registry({"import"}, registry({"tree", "-o", "json"}).output);
    EXPECT_NE(ended.errors.find("ephemeral"), std::string::npos) << ended.errors;
}

TEST_F(RegistryImportInput, RejectsInvalidUtf16) {
    std::string input = "\xFF\xFE";
    for (const char c : std::string(R"({"path":"/k","data":"?"})")) {
        input += c == '?' ? std::string{'\0', '\xDC'} : std::string{c, '\0'};
    }
    EXPECT_EQ(registry({"import"}, input).status, 64);
    EXPECT_EQ(registry({"get", "/k"}).output, "old\n");
}

TEST_F(RegistryImportInput, TransactionCommandRejectsFieldsThatItWouldIgnore) {
    const std::pair<std::string, std::string> parts[] = {
        {R"({"do":"set","path":"/k"})", R"(part 1: the key "data" is missing)"},
        {R"({"do":"set","path":"/k","Data":"new"})", R"(unknown key "Data")"},
        {R"({"do":"set","path":"/k","data":"a","data":""})", "duplicate key"},
        {R"({"do":"set","path":"/k","data":"a","ephemeral":true})", "does not apply to set"},
        {R"({"do":"check","path":"/k","data":"other"})", "does not apply to check"},
        {R"({"do":"create","path":"/n","version":3})", "does not apply to create"},
        {R"({"do":"create","path":"/n","parents":"yes"})", "true or false"},
        {R"({"do":"remove","path":"/k","version":"0"})", "must be an integer"},
        {R"({"do":"remove","path":"/k"},)", "trailing comma"},
    };
    for (const auto& [part, cause] : parts) {
        const Json reply = group_[0].ask("transaction [" + part + ']');
        EXPECT_EQ(reply["ok"], false) << part;
        EXPECT_NE(reply.value("message", "").find(cause), std::string::npos) << reply;
    }
    const std::string defaults =
        R"(transaction [{"do":"check","path":"/k","data":"","version":-1,"ephemeral":false}])";
    EXPECT_EQ(group_[0].ask(defaults)["ok"], true);
    EXPECT_EQ(registry({"tree"}).output, "/\n/k  old\n");
}

}  // namespace
}  // namespace quorate::blackbox
