// Tests how typos and unusual text encodings are handled in zoo.cfg and the files it refers to.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>

#include "apps/serve/zoo_config.h"

namespace quorate::apps {
namespace {

class ZooConfigInput : public ::testing::Test {
protected:
    void SetUp() override { ASSERT_NE(mkdtemp(folder_.data()), nullptr); }
    void TearDown() override { std::filesystem::remove_all(folder_); }

    std::string write(const std::string& name, const std::string& bytes) const {
        std::ofstream(folder_ + '/' + name, std::ios::binary) << bytes;
        return folder_ + '/' + name;
    }
    Result<ZooConfig> read(const std::string& lines) const {
        return read_zoo_config(write("zoo.cfg", "dataDir=" + folder_ + '\n' + lines));
    }
    static ::testing::AssertionResult fails_with(const Result<ZooConfig>& config,
                                                 const std::string& cause) {
        if (config) return ::testing::AssertionFailure() << "the file was accepted";
        const std::string& message = config.error().message;
        return ::testing::AssertionResult(message.find(cause) != std::string::npos) << message;
    }
    static std::string in_utf16(const std::string& ascii) {
        std::string bytes = "\xFF\xFE";
        for (const char c : ascii) bytes += {c, '\0'};
        return bytes;
    }

    std::string folder_ = std::filesystem::temp_directory_path() / "zoo_config_XXXXXX";
};

TEST_F(ZooConfigInput, RejectsMisspelledCriticalSettingsAndSuggestsTheName) {
    for (const std::string name :
         {"Server.1", "SERVER.1", "server1", "server_1", "server-1", "servers.1", "sever.1",
          "server 1", "zookeeper.server.1", "\"server.1\"", "\xC2\xA0server.1", "peer.1",
          "export server.1"}) {
        EXPECT_TRUE(fails_with(read(name + "=a:2888:3888"), "did you mean server.N?")) << name;
    }
    const std::pair<std::string, std::string> lines[] = {
        {"dynamicconfigfile=/f", "dynamicConfigFile"},
        {"client_port=2182", "clientPort"},
        {"clientPortAdress=127.0.0.1", "clientPortAddress"},
        {"SecureClientPort=2281", "secureClientPort"},
        {"enforce.auth.enable=true", "enforce.auth.enabled"},
        {"sslquorum=true", "sslQuorum"},
        {"Group.1=1:2", "group.N"},
        {"secureClientPort=2281\nssl.clientauth=want", "ssl.clientAuth"},
    };
    for (const auto& [line, meant] : lines) {
        EXPECT_TRUE(fails_with(read(line), "did you mean " + meant + '?')) << line;
    }
    EXPECT_TRUE(fails_with(parse_zoo_config("datadir=/d", ""), "did you mean dataDir?"));
    EXPECT_TRUE(fails_with(read("Server.1=a:1:2"), "case-sensitive"));
    EXPECT_TRUE(fails_with(read("zookeeper.clientPort=2182"), "omit the prefix"));
    EXPECT_TRUE(fails_with(read("sever.1=a:1:2"), "is not a setting; did you mean"));
}

TEST_F(ZooConfigInput, AcceptsUnusedZooKeeperSettingsAndHarmlessMisspellings) {
    for (const std::string line :
         {"dataLogDir=/nowhere", "serverId=1", "admin.serverPort=8080", "maxCnxns=10",
          "clientPortListenBacklog=5", "observerMasterPort=2191", "portUnification=false",
          "ssl.quorum.keyStore.location=k", "ssl.hostnameVerification=true", "digest.enabled=true",
          "sslQuorumReloadCertFiles=true", "autopurge.purgeInterval=1", "leaderServes=yes",
          "sslquorum=false", "SkipACL=no", "ssl.clientauth=want", ";server.1=a:2888:3888",
          "clientPort=2182\nclientport=2182"}) {
        const auto config = read(line);
        EXPECT_TRUE(config) << config.error().message;
    }
}

TEST_F(ZooConfigInput, ReportsAndIgnoresMisspelledSettingsThatWouldGrantAccess) {
    const auto config =
        read("zookeeper.skipACL=yes\nzookeeper.DigestAuthenticationProvider.superDigest=super:x");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_FALSE(config->serve.skips_access_lists);
    EXPECT_EQ(config->serve.super_digest, "");
    EXPECT_EQ(config->warnings.size(), 2U);
}

TEST_F(ZooConfigInput, GrantsAccessOnlyForTheValuesThatDoSoInApachesServer) {
    for (const std::string value : {"true", "TRUE", "Yes", "1", "yes", "no", "false", ""}) {
        const auto config = read("skipACL=" + value);
        ASSERT_TRUE(config) << config.error().message;
        EXPECT_EQ(config->serve.skips_access_lists, value == "yes") << value;
        const bool is_clear = value == "yes" || value == "no" || value == "false" || value.empty();
        EXPECT_EQ(config->warnings.empty(), is_clear) << value;
    }
    for (const std::string name : {"reconfigEnabled", "quorumListenOnAllIPs"}) {
        EXPECT_TRUE(read(name + "=True"));
        EXPECT_TRUE(fails_with(read(name + "=yes"), "must be true or false"));
    }
}

TEST_F(ZooConfigInput, SplitsTheWhitelistOnlyAtCommas) {
    const auto config = read("4lw.commands.whitelist=srvr dump, mntr ,,ruok *");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->serve.words, (std::vector<std::string>{"srvr dump", "mntr", "ruok *"}));
    EXPECT_EQ(config->warnings.size(), 1U);
}

TEST_F(ZooConfigInput, UsesTheDefaultForAnEmptyLimit) {
    const auto config = read("maxClientCnxns=\njute.maxbuffer=\nminSessionTimeout=");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->serve.most_per_address, read("")->serve.most_per_address);
    EXPECT_EQ(config->serve.most_request_bytes, read("")->serve.most_request_bytes);
}

TEST_F(ZooConfigInput, RefusesConflictingServersAndReportsOtherDuplicates) {
    write("myid", "1");
    EXPECT_TRUE(fails_with(read("server.1=a:1:2\nserver.1=b:1:2"), "server.1 is defined twice"));
    EXPECT_TRUE(fails_with(read("server.1=a:1:2\nserver.01=b:1:2"), "server.1 is defined twice"));
    const auto config = read("server.1=a:1:2\nserver.1=a:1:2\nclientPort=1\nclientPort=2");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->serve.port, 2);
    EXPECT_EQ(config->warnings,
              std::vector<std::string>{"clientPort is set more than once; the last value is used"});
}

TEST_F(ZooConfigInput, RejectsEmptyValuesQuotedPathsAndTrailingComments) {
    for (const std::string name :
         {"dataDir", "clientPort", "secureClientPort", "dynamicConfigFile"}) {
        EXPECT_TRUE(fails_with(read(name + '='), name + " is empty"));
    }
    EXPECT_TRUE(fails_with(read("dataDir=\"/d\""), "quotes or a comment"));
    const std::string commented = folder_ + "/d # data";
    EXPECT_TRUE(fails_with(read("dataDir=" + commented), "quotes or a comment"));
    std::filesystem::create_directory(commented);
    EXPECT_TRUE(read("dataDir=" + commented)) << "an existing directory may hold data";
    EXPECT_EQ(read(R"(dataDir=/caf\u00E9)")->member.data_dir, "/caf\xC3\xA9/quorate");
}

TEST_F(ZooConfigInput, ReadsAllItsFilesInUtf16OrWithAByteOrderMark) {
    const auto with_mark = [](const std::string& text) { return "\xEF\xBB\xBF" + text; };
    for (std::string (*const save)(const std::string&) : {&in_utf16, +with_mark}) {
        write("myid", save("2\r\n"));
        const std::string text =
            "dataDir=" + folder_ + "\r\nsecureClientPort=2281\r\nssl.keyStore.location=k\r\n" +
            "ssl.keyStore.passwordPath=" + write("password", save("secret\r\n")) +
            "\r\ndynamicConfigFile=" +
            write("dynamic", save("server.1=a:1:2\r\nserver.2=b:1:2\r\n"));
        const auto config = read_zoo_config(write("zoo.cfg", save(text)));
        ASSERT_TRUE(config) << config.error().message;
        EXPECT_EQ(config->member.listen, "tcp://b:1");
        EXPECT_EQ(config->spec.size, 2U);
        EXPECT_EQ(config->serve.tls.key_password, "secret");
    }
    const std::string utf32 = in_utf16(in_utf16("dataDir=/d").substr(2));
    EXPECT_TRUE(fails_with(read_zoo_config(write("zoo.cfg", utf32)), "save it as UTF-8"));
}

TEST_F(ZooConfigInput, ValidatesTheDynamicConfigFileLikeZooCfg) {
    write("myid", "1");
    const std::string line = "dynamicConfigFile=" + folder_ + "/dynamic";
    EXPECT_TRUE(fails_with(read(line), "No such file"));
    write("dynamic", "server.1=a:1:2\nServer.2=b:1:2\n");
    EXPECT_TRUE(fails_with(read(line), "did you mean server.N?"));
    write("dynamic", "server.1=a:1:2\nserver.1=b:1:2\n");
    EXPECT_TRUE(fails_with(read(line), "defined twice"));
}

TEST_F(ZooConfigInput, ExplainsWhyTheMyidFileIsInvalid) {
    const std::string lines = "server.0=z:1:2\nserver.1=a:1:2\nserver.2=b:1:2";
    EXPECT_TRUE(fails_with(read(lines), "cannot read " + folder_ + "/myid: No such file"));
    const std::pair<std::string, std::string> files[] = {
        {"", "myid is empty"},
        {"\n", "myid is empty"},
        {"server.1\n", "not \"server.1\""},
        {"99999999999999999999999", "must hold only the N"},
        {"1\n2\n", "both 1 and 2"},
        {"3", "there is no server.3"},
    };
    for (const auto& [text, cause] : files) {
        write("myid", text);
        EXPECT_TRUE(fails_with(read(lines), cause)) << text;
    }
    write("myid", " 1 # rack 7\n");
    EXPECT_EQ(read(lines)->id, 1U);
}

}  // namespace
}  // namespace quorate::apps
