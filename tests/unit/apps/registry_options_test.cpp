// What `quorate registry` refuses before it asks anybody.
#include <gtest/gtest.h>

#include "apps/query/query_options.h"

namespace quorate::apps {
namespace {

/// The sentence that refuses these arguments; empty: they are taken.
std::string refusal_of(Arguments arguments) {
    arguments.insert(arguments.end(), {"--connect", "tcp://127.0.0.1:1"});
    const auto parsed = parse_inspect_options("registry", arguments);
    const auto* bad = std::get_if<BadUsage>(&parsed);
    return bad == nullptr ? "" : bad->sentence;
}

TEST(RegistryOptions, AreRefusedWhereTheyWouldDoNothing) {
    EXPECT_EQ(refusal_of({"rm", "/x", "--dry-run"}),
              "--dry-run is for import and rm --recursive, not for rm");
    EXPECT_EQ(refusal_of({"set", "/x", "b", "--dry-run"}),
              "--dry-run is for import and rm --recursive, not for set");
    EXPECT_EQ(refusal_of({"create", "/x", "--version", "5"}),
              "--version is for set and rm, not for create");
    EXPECT_EQ(refusal_of({"rm", "/x", "--recursive", "--version", "5"}),
              "--version is for set and rm, not for rm --recursive");
    EXPECT_EQ(refusal_of({"get", "/x", "--sequential"}), "--sequential is for create, not for get");
    EXPECT_EQ(refusal_of({"set", "/x", "b", "--parents"}), "--parents is for create, not for set");
    EXPECT_EQ(refusal_of({"set", "/x", "b", "--recursive"}), "--recursive is for rm, not for set");
    EXPECT_EQ(refusal_of({"export", "--trim"}), "--trim is for import, not for export");
    EXPECT_EQ(refusal_of({"get", "/x", "--interval-ms", "100"}),
              "--interval-ms is for watch, not for get");
}

TEST(RegistryOptions, AreTakenWhereTheySaySomething) {
    const std::vector<Arguments> all{{"set", "/x", "b", "--version", "5"},
                                     {"rm", "/x", "--version", "5"},
                                     {"rm", "/x", "--recursive", "--dry-run", "-o", "json"},
                                     {"create", "/x", "--sequential", "--parents", "--json"},
                                     {"import", "--trim", "--dry-run"},
                                     {"watch", "/x", "--interval-ms", "100"},
                                     {"get", "/x", "--timeout-ms", "100", "--group", "test.A"}};
    for (const Arguments& arguments : all) EXPECT_EQ(refusal_of(arguments), "") << arguments[0];
}

TEST(RegistryOptions, OfCopyAreItsOwn) {
    const auto parse = [](Arguments arguments) {
        arguments.insert(arguments.begin(), {"copy", "old:1", "new:2"});
        return parse_inspect_options("registry", arguments);
    };
    const auto refusal = [&](const Arguments& arguments) {
        const auto parsed = parse(arguments);
        return std::holds_alternative<BadUsage>(parsed) ? std::get<BadUsage>(parsed).sentence : "";
    };
    EXPECT_EQ(refusal_of({"import", "--follow"}), "--follow is for copy, not for import");
    EXPECT_EQ(refusal_of({"copy", "old:1", "new:2"}), "--connect is not for copy");
    EXPECT_EQ(refusal({"web"}), R"(a path begins with /, which "web" does not)");
    EXPECT_EQ(refusal({"--follow", "--dry-run"}), "--dry-run doesn't go with --follow");
    EXPECT_EQ(refusal({"--to-auth", "secret"}), "--to-auth has a line that isn't USER:PASSWORD");
    EXPECT_TRUE(refusal({"--from-auth-file", "/"}).ends_with("or can't be read"));
    EXPECT_TRUE(refusal({"--map", "sasl:ann"}).starts_with("--map takes SCHEME:ID=SCHEME:ID"));

    const auto parsed = parse({"--map", "x509:CN=ann=digest:ann:kd8=", "/web", "--trim"});
    const CopyOptions& copy = std::get<InspectCommandOptions>(parsed).copy.value().copy;
    EXPECT_EQ(copy.identities.at("x509:CN=ann"), "digest:ann:kd8=");
    EXPECT_EQ(copy.path, "/web");
    EXPECT_TRUE(copy.trim);
}

TEST(RegistryOptions, GoWithAPathThatIsOne) {
    EXPECT_EQ(refusal_of({"get", "config"}), R"(a path begins with /, which "config" does not)");
    EXPECT_EQ(refusal_of({"ls", ""}), R"(a path begins with /, which "" does not)");
}

}  // namespace
}  // namespace quorate::apps
