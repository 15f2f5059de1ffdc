// Host names with several addresses, and the address that a member advertises.
#include <algorithm>
#include <set>

#include "net/addresses/advertised.h"
#include "net/addresses/interfaces.h"
#include "net/addresses/resolver.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/named_hosts.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

using Answer = io::ProbeAnswered::Answer;

/// Runs `story` with a private hosts file, and expects it to return 0.
void expect_well(const std::function<int(const HostsFile&)>& story) {
    const int outcome = run_with_hosts(story);
    if (outcome == may_not) GTEST_SKIP() << "a hosts file of its own takes CAP_SYS_ADMIN";
    EXPECT_EQ(outcome, 0) << "the step that failed";
}

std::string port_in(const std::string& endpoint) {
    return endpoint.substr(endpoint.rfind(':'));
}

/// Starts a receiver at each address of one name in turn, on the same port. Returns 0 if the sender
/// reaches all of them, or else a code for the failed step.
int reach_each_address(const HostsFile& hosts, const TcpOptions& senders, TcpOptions receivers) {
    hosts.write({"127.0.0.2", "127.0.0.3", "127.0.0.4", "::1"});
    Node sender(senders);
    std::string port = ":0";
    int step = 0;
    for (const char* host : {"127.0.0.3", "127.0.0.2", "[::1]", "127.0.0.4"}) {
        ++step;
        receivers.listen = "tcp://" + std::string(host) + port;
        std::unique_ptr<Node> receiver;
        const bool listens = eventually({&sender}, [&] {
            try {
                receiver = std::make_unique<Node>(receivers);
            } catch (const std::runtime_error&) {
                return false;  // the port has not been released yet
            }
            return true;
        });
        if (!listens) return 10 + step;
        port = port_in(receiver->endpoint());
        const bool arrives = eventually({&sender, receiver.get()}, [&] {
            sender.send("tcp://relay.test" + port, "to whoever has the name");
            return !receiver->frames.empty();
        });
        if (!arrives) return step;
    }
    return 0;
}

TEST(Names, ALinkTriesEachAddressUntilOneAnswers) {
    expect_well([](const HostsFile& hosts) { return reach_each_address(hosts, {}, {}); });
}

TEST(Names, AnEncryptedLinkTriesEachAddress) {
    const KeyBox box;
    const KeyPair ann = box.make();
    const KeyPair bob = box.make();
    box.let_in("ann", ann);
    box.let_in("bob", bob);
    for (int i = 0; i < 3; ++i) box.let_in("other" + std::to_string(i), box.make());
    expect_well([&](const HostsFile& hosts) {
        return reach_each_address(hosts, box.options(ann), box.options(bob));
    });
}

TEST(Names, QueuedFramesGoToTheAddressThatAccepts) {
    expect_well([](const HostsFile& hosts) {
        hosts.write({"127.0.0.2", "127.0.0.3"});
        Node ann;
        Node bob({.listen = "tcp://127.0.0.3:0"});
        const std::string named = "tcp://relay.test" + port_in(bob.endpoint());
        for (const char* text : {"one", "two", "three"}) ann.send(named, text);
        if (!eventually({&ann, &bob}, [&] { return bob.frames.size() == 3; })) return 1;
        return texts(bob) == std::vector<std::string>{"one", "two", "three"} ? 0 : 2;
    });
}

TEST(Names, AOneShotDialTriesEachAddress) {
    expect_well([](const HostsFile& hosts) {
        hosts.write({"127.0.0.2", "127.0.0.3"});
        Node ann;
        Node bob({.listen = "tcp://127.0.0.3:0"});
        const std::string named = "tcp://relay.test" + port_in(bob.endpoint());
        const bool knocked = eventually({&ann, &bob}, [&] {
            return ann.transport->knock(named, {}, Payload(std::string("anybody there?")));
        });
        if (!knocked) return 1;
        return eventually({&ann, &bob}, [&] { return bob.frames.size() == 1; }) ? 0 : 2;
    });
}

// A name may also resolve to the member itself or to an unrelated host, so the group contacts each
// address separately.
TEST(Names, TransportReportsAllAddressesOfAName) {
    expect_well([](const HostsFile& hosts) {
        hosts.write({"127.0.0.2", "127.0.0.3"});
        Node ann;
        ann.send("tcp://relay.test:5600", "hello");
        std::vector<std::string> each;
        const bool told = eventually({&ann}, [&] {
            for (const io::TransportEvent& event : ann.events) {
                const auto* several = std::get_if<io::SeveralAddresses>(&event);
                if (several == nullptr || several->endpoint != "tcp://relay.test:5600") continue;
                each = several->each;
            }
            return !each.empty();
        });
        if (!told) return 1;
        std::sort(each.begin(), each.end());
        const std::vector<std::string> expected{"tcp://127.0.0.2:5600", "tcp://127.0.0.3:5600"};
        return each == expected ? 0 : 2;
    });
}

TEST(Names, ProbeReportsRefusedOnlyIfEveryAddressRefuses) {
    expect_well([](const HostsFile& hosts) {
        hosts.write({"127.0.0.2", "127.0.0.1"});
        Node ann;
        const Fd listener = plain_listener();
        const std::string up = "tcp://relay.test:" + std::to_string(port_of(listener));
        const std::string down = "tcp://relay.test:" + std::to_string(free_port());
        ann.transport->probe(up);
        ann.transport->probe(down);
        if (!eventually({&ann}, [&] { return ann.answers.size() == 2; })) return 1;
        for (const io::ProbeAnswered& answer : ann.answers) {
            const auto expected = answer.endpoint == up ? Answer::connected : Answer::refused;
            if (answer.answer != expected) return answer.endpoint == up ? 2 : 3;
        }
        return 0;
    });
}

// Debian maps a host's own name to 127.0.1.1, which peers cannot reach.
TEST(Names, ResolverPrefersANonLoopbackAddress) {
    expect_well([](const HostsFile& hosts) {
        hosts.write({"127.0.1.1", "192.0.2.77"});
        if (resolve_blocking("relay.test")->host() != "192.0.2.77") return 1;
        hosts.write({"127.0.1.1"});
        return resolve_blocking("relay.test")->host() == "127.0.1.1" ? 0 : 2;
    });
}

TEST(Names, ALinkLocalAddressResolvesOnEveryInterface) {
    Resolver resolver;
    const auto all = resolver.look_up({"fe80::7", 5600});
    std::set<std::string> expected;
    for (const Interface& each : interfaces()) {
        if (each.up && !each.loopback) expected.insert("fe80::7%" + each.name);
    }
    std::set<std::string> found;
    for (const SocketAddress& address : all) found.insert(address.host());
    EXPECT_EQ(found, expected);
    EXPECT_EQ(resolver.look_up({"fe80::7%of-another-host", 5600}), all);
    EXPECT_EQ(resolver.look_up({"fe80::7%lo", 5600}).size(), 1u)
        << "one that is known here is meant";
}

std::string told(const std::string& bound, const std::string& advertise = "",
                 const PeerLocationHints& surroundings = {}) {
    const auto chosen = choose_advertised(bound, advertise, surroundings);
    return chosen ? *chosen : chosen.error().message;
}

TEST(Advertised, OmitsTheInterfaceOfALinkLocalAddress) {
    EXPECT_EQ(told("tcp://[fe80::7%lo]:5600"), "tcp://[fe80::7]:5600");
    EXPECT_EQ(told("tcp://[fe80::7%no-such-if]:5600"), "tcp://[fe80::7]:5600");
    EXPECT_EQ(told("tcp://10.0.0.7:5600", "tcp://[fe80::7%lo]:5601"), "tcp://[fe80::7]:5601");
}

TEST(Advertised, KeepsASpecificBoundOrConfiguredAddress) {
    EXPECT_EQ(told("tcp://127.0.1.1:5600"), "tcp://127.0.1.1:5600");
    EXPECT_EQ(told("tcp://[fd00::7]:5600"), "tcp://[fd00::7]:5600");
    EXPECT_EQ(told("tcp://0.0.0.0:5600", "tcp://relay-7:5601"), "tcp://relay-7:5601");
}

TEST(Advertised, AWildcardBecomesAnAddressThatCanBeDialled) {
    for (const char* listen : {"tcp://0.0.0.0:0", "tcp://*:0", "tcp://[::]:0"}) {
        const auto opened = TcpTransport::open({.listen = listen});
        if (!opened) continue;  // no IPv6 here
        Node ann({.listen = listen});
        Node bob;
        const auto where = base::parse_endpoint(ann.endpoint());
        ASSERT_TRUE(where && numeric_address(*where)) << ann.endpoint();
        EXPECT_FALSE(is_wildcard(where->host)) << ann.endpoint();
        ASSERT_TRUE(bob.send(ann.endpoint(), "found you"));
        EXPECT_TRUE(eventually({&ann, &bob}, [&] { return ann.frames.size() == 1; }));
    }
    const std::string given = told("tcp://127.0.0.1:5600", "tcp://0.0.0.0:5601");
    EXPECT_FALSE(is_wildcard(base::parse_endpoint(given)->host)) << given;
    EXPECT_TRUE(given.ends_with(":5601")) << given;
}

}  // namespace
}  // namespace quorate::net::test
