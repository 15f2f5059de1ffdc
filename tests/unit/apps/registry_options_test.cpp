// Argument validation of `quorate registry`.
#include <gtest/gtest.h>

#include "apps/query/query_options.h"

namespace quorate::apps {
namespace {

/// Returns the usage error for `arguments`, or "" if they are valid.
std::string refusal_of(Arguments arguments) {
    arguments.insert(arguments.end(), {"--connect", "tcp://127.0.0.1:1"});
    const auto parsed = parse_inspect_options("registry", arguments);
    const auto* bad = std::get_if<BadUsage>(&parsed);
    return bad == nullptr ? "" : bad->sentence;
}

TEST(RegistryOptions, AreRejectedIfTheyDoNotApplyToTheOperation) {
    EXPECT_EQ(refusal_of({"rm", "/x", "--dry-run"}),
              "--dry-run applies only to import, copy and rm --recursive, not to rm");
    EXPECT_EQ(refusal_of({"set", "/x", "b", "--dry-run"}),
              "--dry-run applies only to import, copy and rm --recursive, not to set");
    EXPECT_EQ(refusal_of({"create", "/x", "--version", "5"}),
              "--version applies only to set and rm, not to create");
    EXPECT_EQ(refusal_of({"rm", "/x", "--recursive", "--version", "5"}),
              "--version applies only to set and rm, not to rm --recursive");
    EXPECT_EQ(refusal_of({"get", "/x", "--sequential"}),
              "--sequential applies only to create, not to get");
    EXPECT_EQ(refusal_of({"set", "/x", "b", "--parents"}),
              "--parents applies only to create, not to set");
    EXPECT_EQ(refusal_of({"set", "/x", "b", "--recursive"}),
              "--recursive applies only to rm, not to set");
    EXPECT_EQ(refusal_of({"export", "--trim"}),
              "--trim applies only to import and copy, not to export");
    EXPECT_EQ(refusal_of({"get", "/x", "--interval-ms", "100"}),
              "--interval-ms applies only to watch, not to get");
}

TEST(RegistryOptions, AreAcceptedIfTheyApplyToTheOperation) {
    const std::vector<Arguments> all{{"set", "/x", "b", "--version", "5"},
                                     {"rm", "/x", "--version", "5"},
                                     {"rm", "/x", "--recursive", "--dry-run", "-o", "json"},
                                     {"create", "/x", "--sequential", "--parents", "--json"},
                                     {"import", "--trim", "--dry-run"},
                                     {"watch", "/x", "--interval-ms", "100"},
                                     {"get", "/x", "--timeout-ms", "100", "--group", "test.A"}};
    for (const Arguments& arguments : all) EXPECT_EQ(refusal_of(arguments), "") << arguments[0];
}

TEST(RegistryOptions, CopyParsesAndValidatesItsOwnOptions) {
    const auto parse = [](Arguments arguments) {
        arguments.insert(arguments.begin(), {"copy", "old:1", "new:2"});
        return parse_inspect_options("registry", arguments);
    };
    const auto refusal = [&](const Arguments& arguments) {
        const auto parsed = parse(arguments);
        return std::holds_alternative<BadUsage>(parsed) ? std::get<BadUsage>(parsed).sentence : "";
    };
    EXPECT_EQ(refusal_of({"import", "--follow"}), "--follow applies only to copy, not to import");
    EXPECT_EQ(refusal_of({"copy", "old:1", "new:2"}), "--connect does not apply to copy");
    EXPECT_EQ(refusal({"web"}), R"(invalid path "web": a path must begin with /)");
    EXPECT_EQ(refusal({"--follow", "--dry-run"}), "--dry-run cannot be combined with --follow");
    EXPECT_TRUE(refusal({"--to-auth", "ann:secret"})
                    .ends_with("use --to-auth-file FILE or set QUORATE_TO_AUTH"));
    EXPECT_EQ(refusal({"--from-auth=ann:secret"}),
              "unknown option --from-auth: other users could read the password in the process "
              "list, so use --from-auth-file FILE or set QUORATE_FROM_AUTH");
    EXPECT_TRUE(refusal({"--from-auth-file", "/"})
                    .ends_with("cannot be read, or contains no USER:PASSWORD line"));
    EXPECT_TRUE(refusal({"--map", "sasl:ann"}).starts_with("--map must be SCHEME:ID=SCHEME:ID"));

    const auto parsed = parse({"--map", "x509:CN=ann=digest:ann:kd8=", "/web", "--trim"});
    const CopyOptions& copy = std::get<InspectCommandOptions>(parsed).copy.value().copy;
    EXPECT_EQ(copy.identities.at("x509:CN=ann"), "digest:ann:kd8=");
    EXPECT_EQ(copy.path, "/web");
    EXPECT_TRUE(copy.trim);
}

TEST(RegistryOptions, RequireAnAbsolutePath) {
    EXPECT_EQ(refusal_of({"get", "config"}), R"(invalid path "config": a path must begin with /)");
    EXPECT_EQ(refusal_of({"ls", ""}), R"(invalid path "": a path must begin with /)");
}

}  // namespace
}  // namespace quorate::apps
