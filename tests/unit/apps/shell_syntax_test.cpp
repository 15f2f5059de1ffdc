// Text that is written for a shell or for systemd means what it seems to, or is rejected.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <variant>

#include "apps/common/command_line.h"
#include "apps/common/config_file.h"
#include "apps/common/manual.h"
#include "apps/member/member_options.h"
#include "apps/serve/zoo_config.h"
#include "tests/integration/group/temporary_folder.h"

namespace quorate::apps {
namespace {

class ShellSyntax : public ::testing::Test {
protected:
    std::string save(const std::string& name, const std::string& text) const {
        std::ofstream(folder_.path() / name) << text << '\n';
        return folder_.path() / name;
    }
    /// Returns the value that a configuration file gives to `option`, or the error message.
    std::string value_of(const std::string& option, const std::string& written) const {
        const auto all = with_run_options(member_manual().options.together());
        try {
            boost::program_options::variables_map map;
            ConfigFile(save("member.conf", option + " = " + written), all).store(map, all);
            return map[option].as<std::string>();
        } catch (const Unusable& unusable) {
            return unusable.sentence;
        }
    }
    Result<ZooConfig> zoo_config(const std::string& lines) const {
        return read_zoo_config(
            save("zoo.cfg", "dataDir=" + folder_.path().string() + '\n' + lines));
    }
    std::string zoo_error(const std::string& lines) const {
        const auto config = zoo_config(lines);
        return config ? "" : config.error().message;
    }

    const quorate::testing::TemporaryFolder folder_;
};

TEST_F(ShellSyntax, ConfigurationFileNamesTheOptionAndTheUnexpandedText) {
    const std::pair<std::string, std::string> values[] = {
        {"$HOME/x", "$HOME"}, {"/a/${B:-c}/d", "${B:-c}"}, {"$(hostname -s)", "$(hostname -s)"},
        {"a`id`b", "`id`"},   {"relay-%H", "%H"},          {"%S/quorate", "%S"},
        {"a:%H", "%H"}};
    for (const std::string option : {"data-dir", "name", "key", "listen", "fence-delay"}) {
        for (const auto& [value, part] : values) {
            const std::string expected = "--" + option + " contains \"" + part + "\", which is not";
            EXPECT_PRED_FORMAT2(::testing::IsSubstring, expected, value_of(option, value));
            EXPECT_PRED_FORMAT2(::testing::IsSubstring, expected,
                                value_of(option, '"' + value + '"'));
        }
    }
}

TEST_F(ShellSyntax, ConfigurationFileRejectsContinuedLinesInnerQuotesAndComments) {
    const std::pair<std::string, std::string> lines[] = {
        {"on-active", "echo valve \\\n  --name=north"},
        {"data-dir", "/var/\\ \nlib"},
        {"data-dir", "/srv/\"my plant\""},
        {"data-dir", "/srv/'my plant'"},
        {"data-dir", "/srv/my\\ plant"},
        {"data-dir", "./y #3"},
        {"data-dir", "~"},
        {"key", "\"~bob/key\""},
        {"name", "a::%H"},
        {"name", "bob's bay # left"},
        {"advertise", "tcp://%H:5600"},
        {"on-active", "open-valve ; note"},
        {"name", "'%host%'"}};
    for (const auto& [option, value] : lines) {
        const std::string message = value_of(option, value);
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, "line 1: ", message);
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, "--" + option, message);
    }
}

TEST_F(ShellSyntax, ConfigurationFileKeepsLiteralsAndShellCommands) {
    for (const std::string value : {"~/plant", "$HOME", "%H", "a\\", "/a/\"b\""})
        EXPECT_EQ(value_of("data-dir", '\'' + value + '\''), value);
    const std::pair<std::string, std::string> lines[] = {
        {"name", "50% load, $5 ~ 7\" panel"},
        {"data-dir", "/home/o'brien/PROGRA~1/a%20b$"},
        {"listen", "tcp://[fe80::1%eth0]:5600"},
        {"on-active", R"(~/bin/log "bay #3 of $QUORATE_GROUP" ${X} `date +%H%M` \\)"},
        {"listen", "tcp://[FE80:0:0:0:0:0:0:1%lo]:5600"},
        {"name", "bay // north"},
        {"name", "~north"},
        {"fence", R"(power-off '#3' "it's #4" \#5 a\ #6)"},
        {"health-check", "test -e $HOME/ok"},
        {"fence", R"(power-off "$QUORATE_PEER")"}};
    for (const auto& [option, value] : lines) EXPECT_EQ(value_of(option, value), value);
}

TEST_F(ShellSyntax, ACommandWithAShellCommentIsRejectedEvenInQuotes) {
    for (const char* value : {"off #3", "\"off #3\"", "'off #3'", R"(echo "x" outlet #3)",
                              R"(echo \" #3)", R"(echo '\' #3)"})
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, "as in '#3'", value_of("fence", value));
    EXPECT_EQ(value_of("fence", R"("off '#3' ; true" # note)"), "off '#3' ; true");
}

TEST_F(ShellSyntax, ARejectedPathThatExistsIsReportedWithTheWayToKeepItsData) {
    const std::filesystem::path previous = std::filesystem::current_path();
    current_path(folder_.path());
    for (const std::string path : {"~/plant", "$STATE", "y #3"}) {
        EXPECT_PRED_FORMAT2(::testing::IsNotSubstring, "the data", value_of("data-dir", path));
        std::filesystem::create_directories(path);
        const std::string absolute = std::filesystem::canonical(path);
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, "line 1: the data is in '" + absolute + "'",
                            value_of("data-dir", path));
        EXPECT_EQ(value_of("data-dir", '\'' + absolute + '\''), absolute);
    }
    const auto parsed = parse_member_options({"--group=a.b", "--data-dir=~/plant"});
    current_path(previous);
    EXPECT_TRUE(std::get<BadUsage>(parsed).sentence.starts_with("the data is in '/"));
}

TEST_F(ShellSyntax, CommandLineRejectsAPathWithAnUnexpandedTilde) {
    for (const std::string option :
         {"--data-dir", "--config", "--key", "--authorized-keys", "--token-file"}) {
        const auto parsed = parse_member_options({"--group=a.b", option + "=~/x"});
        ASSERT_TRUE(std::holds_alternative<BadUsage>(parsed));
        EXPECT_TRUE(std::get<BadUsage>(parsed).sentence.starts_with(option + " \"~/x\" starts"));
    }
    EXPECT_TRUE(std::holds_alternative<MemberCommandOptions>(
        parse_member_options({"--group=a.b", "--data-dir=./~/x", "--name=~x"})));
}

TEST_F(ShellSyntax, ZooCfgNamesTheSettingWithAVariableQuotesOrAComment) {
    for (const std::string name :
         {"dataDir", "dynamicConfigFile", "clientPortAddress", "secureClientPortAddress",
          "ssl.keyStore.location", "ssl.trustStore.passwordPath", "metricsProvider.httpHost",
          "server.1"}) {
        const std::string line =
            "metricsProvider.className=a.PrometheusMetricsProvider\nsecureClientPort=2281\n" +
            name + '=';
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, name + " ends with a backslash",
                            zoo_error(line + "x\\\nclientPort=2999"));
        for (const char* value : {"$HOST", "a:${B}", "%H"})
            EXPECT_PRED_FORMAT2(::testing::IsSubstring, name + " contains",
                                zoo_error(line + value));
        for (const char* value :
             {"\"*\"", "'x'", "./'my zk'", "a, \\\n \"b\"", "x # note", "x\t! note", "# no"})
            EXPECT_PRED_FORMAT2(::testing::IsSubstring, name + " has quotes",
                                zoo_error(line + value));
    }
    const std::string dynamic = save("dynamic", "server.1=${HOST}:2888:3888");
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "server.1 contains \"${HOST}\"",
                        zoo_error("dynamicConfigFile=" + dynamic));
}

TEST_F(ShellSyntax, ZooCfgOnlyWarnsAboutTheWhitelistAndTheSuperDigest) {
    for (const std::string name :
         {"4lw.commands.whitelist", "DigestAuthenticationProvider.superDigest"}) {
        for (const char* value : {"ruok, stat # monitoring", "\"*\"", "$A", "a\\\ntickTime=9"}) {
            const auto config = zoo_config(name + '=' + value);
            ASSERT_TRUE(config) << config.error().message;
            ASSERT_EQ(config->warnings.size(), 1U) << value;
            EXPECT_TRUE(config->warnings[0].starts_with(name));
        }
        EXPECT_TRUE(zoo_config(name + "=super:\\\n  xQJm=")->warnings.empty());
    }
}

TEST_F(ShellSyntax, ZooCfgKeepsWhatJavaReadsAsMeant) {
    save("myid", "1");
    const auto config = zoo_config(R"(server.1=[fe80::1%eth0]:2888:3888 ;2181
secureClientPort=2281
ssl.keyStore.location=/home/o'brien/\$KEYS \#2/k#1.p12
ssl.keyStore.password="~$HOME # %H
4lw.commands.whitelist=ruok, \
    mntr
initLimit=10
admin.commandURL=${PREFIX}/commands)");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->serve.tls.key_file, "/home/o'brien/$KEYS #2/k#1.p12");
    EXPECT_EQ(config->serve.tls.key_password, "\"~$HOME # %H");
    EXPECT_EQ(config->serve.words.back(), "mntr");
    EXPECT_EQ(zoo_error("ssl.keyStore.location=${UNUSED}"), "");
    EXPECT_EQ(zoo_error("metricsProvider.httpHost=${UNUSED}"), "");
    const std::filesystem::path existing = folder_.path() / "$DATA";
    create_directory(existing);
    EXPECT_EQ(zoo_error("dataDir=" + existing.string()), "");
}

}  // namespace
}  // namespace quorate::apps
