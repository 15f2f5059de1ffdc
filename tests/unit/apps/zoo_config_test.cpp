// Translating zoo.cfg into a member's options.
#include "apps/serve/zoo_config.h"

#include <gtest/gtest.h>

namespace quorate::apps {
namespace {

using namespace std::chrono_literals;

constexpr const char* servers =
    "dataDir=/var/lib/zookeeper\n"
    "server.1=10.0.0.1:2888:3888;2181\n"
    "server.2=10.0.0.2:2888:3888:observer;10.0.1.2:2182\n";

TEST(ZooConfig, PublishesTheConfiguredServersToClients) {
    const auto config = parse_zoo_config(servers, "1");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->serve.ensemble,
              "server.1=10.0.0.1:2888:3888:participant;10.0.0.1:2181\n"
              "server.2=10.0.0.2:2888:3888:observer;10.0.1.2:2182\n"
              "version=0");
    EXPECT_EQ(config->member.seeds, std::vector<std::string>{"tcp://10.0.0.2:2888"});
}

TEST(ZooConfig, OmitsAllClientAddressesIfOneIsAWildcard) {
    const auto config =
        parse_zoo_config("dataDir=/d\nserver.1=0.0.0.0:1:2;2181\nserver.2=b:1:2;2181\n", "1");
    EXPECT_EQ(config->serve.ensemble,
              "server.1=0.0.0.0:1:2:participant\nserver.2=b:1:2:participant\nversion=0");
}

TEST(ZooConfig, EmptyContainerGracePeriodDefaultsToAMinuteAndIsConfigurable) {
    EXPECT_EQ(parse_zoo_config(servers, "1")->member.container_grace, 60s);
    const std::string settings = std::string(servers) + "znode.container.checkIntervalMs=100\n";
    EXPECT_EQ(parse_zoo_config(settings, "1")->member.container_grace, 100ms);
}

TEST(ZooConfig, DerivesAValidTimingFromTickTimeAndSyncLimit) {
    const auto timing_of = [](const std::string& lines) {
        const GroupSpec spec = parse_zoo_config(servers + lines, "1")->spec;
        EXPECT_FALSE(find_problem(spec)) << lines;
        return spec.timing;
    };
    EXPECT_EQ(timing_of("tickTime=2000\nsyncLimit=7\n"), (Timing{50ms, 1s, 2s, 14s}));
    EXPECT_EQ(timing_of(""), (Timing{50ms, 1500ms, 3s, 15s}));
    EXPECT_EQ(timing_of("tickTime=2000\nsyncLimit=1\n").peer_timeout, 4s);
    EXPECT_EQ(timing_of("tickTime=1\nsyncLimit=0\n"), Timing{});
    EXPECT_EQ(timing_of("tickTime=4294967295\nsyncLimit=4294967295\n"),
              (Timing{50ms, 5s, 10s, 24h}));
    EXPECT_EQ(parse_zoo_config("dataDir=/d\ntickTime=2000\n", "")->spec.timing, Timing{});
    EXPECT_FALSE(parse_zoo_config(std::string(servers) + "syncLimit=five\n", "1"));
}

TEST(ZooConfig, RejectsAServerLineWithoutQuorumAndElectionPorts) {
    EXPECT_FALSE(parse_zoo_config("dataDir=/d\nserver.1=10.0.0.1:2888\n", "1"));
    EXPECT_FALSE(parse_zoo_config("dataDir=/d\nserver.1=10.0.0.1:2888:x\n", "1"));
}

/// Returns the error for a file with these additional lines, or "" if it is accepted.
std::string refusal_of(const std::string& lines) {
    const auto config = parse_zoo_config(servers + lines, "1");
    return config ? std::string() : config.error().message;
}

TEST(ZooConfig, RejectsUnsupportedSettingsByName) {
    const std::string tls = "secureClientPort=2281\nssl.keyStore.location=k.pem\n";
    for (const std::string line :
         {"sessionRequireClientSASLAuth=true",
          "zookeeper.sessionRequireClientSASLAuth=TRUE",
          "requireClientAuthScheme=sasl",
          "sslQuorum=true",
          "sslQuorum true",
          "sslQuorum=maybe",
          "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
          "quorum.auth.serverRequireSasl=true",
          "group.1=1:2",
          "weight.1=0",
          "ssl.crl=true",
          "client.portUnification=true",
          "ssl.enabledProtocols=TLSv1.3",
          "ssl.clientAuth=needed",
          "enforce.auth.enabled=true",
          "enforce.auth.enabled=ture",
          "clientPort=2182",
          "enforce.auth.schemes=sasl\nenforce.auth.enabled=true",
          "jute.maxbuffer=50000000",
          "server.3=a:2888:3888|b:2888:3888",
          "server.x=a:2888:3888",
          "dynamicConfigFile=/x"}) {
        const std::string name = line.substr(0, line.find_first_of("= "));
        EXPECT_TRUE(refusal_of(tls + line).starts_with(name)) << line << refusal_of(tls + line);
    }
    EXPECT_EQ(refusal_of("secureClientPort=2281"), "secureClientPort needs ssl.keyStore.location");
}

TEST(ZooConfig, AcceptsDisabledFeaturesAndListsIgnoredSettings) {
    const auto config = parse_zoo_config(
        std::string(servers) + "sslQuorum=False\nssl.crl=true\nsnapCount=3\nskipACL=no", "1");
    ASSERT_TRUE(config) << config.error().message;
    const std::string ignoring = "ignoring the unknown or unsupported setting ";
    EXPECT_EQ(config->warnings, (std::vector{ignoring + "snapCount", ignoring + "ssl.crl"}));
    EXPECT_FALSE(config->serve.skips_access_lists);
}

TEST(ZooConfig, UsesTheConfiguredListenAddresses) {
    const auto first = parse_zoo_config(std::string(servers) + "quorumListenOnAllIPs=true", "1");
    EXPECT_EQ(first->member.listen, "tcp://*:2888");
    EXPECT_EQ(first->member.advertise, "tcp://10.0.0.1:2888");
    EXPECT_EQ(first->serve.host, "");
    const auto one = parse_zoo_config(
        "dataDir=/d\nserver.1=[fd00::1]:2888:3888;[fd00::1]:2181\nsecureClientPort=2281\n"
        "ssl.keyStore.location=k.pem",
        "1");
    EXPECT_EQ(one->member.listen, "tcp://[fd00::1]:2888");
    EXPECT_EQ(one->serve.host, "fd00::1");
    EXPECT_FALSE(one->serve.tls.alone);
}

TEST(ZooConfig, ParsesJavaPropertiesSyntax) {
    const auto config = parse_zoo_config(
        "dataDir = /d \r\n# a=\\\r\nserver.1=a\\:2888\\:3888\r\nclientPort 2190\r\n"
        "enforce.auth.enabled: true\nenforce.auth.schemes=digest, \\\r\n  "
        "x509\njute.maxbuffer=0x200000",
        "1");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->member.data_dir, "/d/quorate");
    EXPECT_EQ(config->member.listen, "tcp://a:2888");
    EXPECT_EQ(config->serve.port, 2190);
    EXPECT_EQ(config->serve.needed_schemes, (std::vector<std::string>{"digest", "x509"}));
    EXPECT_EQ(config->serve.most_request_bytes, 2U << 20);
}

}  // namespace
}  // namespace quorate::apps
