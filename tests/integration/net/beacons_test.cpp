// Beacons: several processes of one host hear each other on broadcast and multicast addresses, and
// the groups of one process share a socket and a datagram.
#include <ifaddrs.h>
#include <net/if.h>
#include <poll.h>

#include <cstring>

#include "net/beacon/beacon_station.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"
#include "wire/bundle.h"
#include "wire/codec.h"

namespace quorate::net::test {
namespace {

std::string free_udp_port(int family = AF_INET) {
    const Fd fd(socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const auto any = *numeric_address({family == AF_INET ? "127.255.255.255" : "::1", 0});
    bind(fd.get(), any.get(), any.length);
    return std::to_string(port_of(fd));
}

/// A member's announcement; `name` makes it one of its own.
std::string frame_of(const std::string& group, const std::string& name) {
    wire::Frame frame;
    frame.header.group = group;
    frame.header.sender = MemberId{1, std::hash<std::string>{}(name)};
    frame.body = wire::Beacon{{name, "tcp://127.0.0.1:5600", Role::member}, {}};
    return wire::encode(frame).str();
}

/// A process of its own, with one group: a station, a line and a transport.
struct Listener {
    explicit Listener(const BeaconPlace& place, const std::string& group = "room.A")
        : node({}, BeaconStation::connect(BeaconStation::open(place), group)) {}
    void announce(const std::string& frame) { node.transport->announce(Payload(frame)); }
    std::string problem() const { return node.transport->beacon_problem(); }
    Node node;
};

void expect_all_hear_all(const BeaconPlace& place) {
    Listener ann(place);
    Listener bob(place);
    Listener cid(place);
    ASSERT_EQ(ann.problem(), "");
    const std::string from_ann = frame_of("room.A", "ann");
    const std::string from_bob = frame_of("room.A", "bob");
    ann.announce(from_ann);
    bob.announce(from_bob);
    EXPECT_TRUE(eventually({&ann.node, &bob.node, &cid.node}, [&] {
        return ann.node.has_heard(from_bob) && bob.node.has_heard(from_ann) &&
               cid.node.has_heard(from_ann) && cid.node.has_heard(from_bob);
    }));
    EXPECT_EQ(ann.problem(), "");
    EXPECT_FALSE(ann.node.has_heard(from_ann)) << "what it says itself comes to nobody's hands";
}

TEST(Beacons, HearEachOtherOnTheLoopbackBroadcastAddress) {
    expect_all_hear_all({.address = "127.255.255.255:" + free_udp_port()});
}

TEST(Beacons, HearEachOtherOnABroadcastAddressOfANamedInterface) {
    expect_all_hear_all({.address = "127.255.255.255:" + free_udp_port(), .interface = "lo"});
}

TEST(Beacons, HearEachOtherInAMulticastGroup) {
    expect_all_hear_all({.address = "239.192.7.7:" + free_udp_port(), .listen_host = "127.0.0.1"});
}

TEST(Beacons, HearEachOtherInAMulticastGroupOnANamedInterface) {
    expect_all_hear_all({.address = "239.192.7.7:" + free_udp_port(), .interface = "lo"});
}

/// One that has an IPv6 address and multicast, which Linux's loopback has not.
std::string ipv6_multicast_interface() {
    ifaddrs* all = nullptr;
    if (getifaddrs(&all) != 0) return "";
    std::string name;
    for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
        const unsigned wanted = IFF_UP | IFF_MULTICAST;
        if (each->ifa_addr != nullptr && each->ifa_addr->sa_family == AF_INET6 &&
            (each->ifa_flags & wanted) == wanted) {
            name = each->ifa_name;
        }
    }
    freeifaddrs(all);
    return name;
}

TEST(Beacons, HearEachOtherInAnIPv6MulticastGroupOnANamedInterface) {
    const std::string interface = ipv6_multicast_interface();
    if (interface.empty()) GTEST_SKIP() << "no interface here has IPv6 and multicast";
    // ff01::/16 never leaves the interface.
    expect_all_hear_all(
        {.address = "[ff01::7:7]:" + free_udp_port(AF_INET6), .interface = interface});
}

TEST(Beacons, HearEachOtherInAnIPv6MulticastGroupOfALinkOnAnInterfaceThatNobodyNamed) {
    if (ipv6_multicast_interface().empty()) GTEST_SKIP() << "none here has IPv6 and multicast";
    expect_all_hear_all({.address = "[ff01::7:7]:" + free_udp_port(AF_INET6)});
}

/// How many networks the next datagram on `ear` may still cross; -1: none came.
int hops_of_next(const Fd& ear) {
    pollfd readable{ear.get(), POLLIN, 0};
    if (poll(&readable, 1, 30'000) != 1) return -1;
    char bytes[64];
    char control[256];
    iovec part{bytes, sizeof bytes};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    if (recvmsg(ear.get(), &message, 0) < 0) return -1;
    for (cmsghdr* each = CMSG_FIRSTHDR(&message); each; each = CMSG_NXTHDR(&message, each)) {
        const bool hops = (each->cmsg_level == IPPROTO_IP && each->cmsg_type == IP_TTL) ||
                          (each->cmsg_level == IPPROTO_IPV6 && each->cmsg_type == IPV6_HOPLIMIT);
        int value = 0;
        if (hops) std::memcpy(&value, CMSG_DATA(each), sizeof value);
        if (hops) return value;
    }
    return -1;
}

TEST(Beacons, CrossAsManyNetworksAsTheyMay) {
    for (const std::uint32_t hops : {1u, 7u, 255u}) {
        const std::string port = free_udp_port();
        const Fd ear(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        const auto any = *numeric_address(*base::parse_host_port("239.192.7.7:" + port));
        const int one = 1;
        setsockopt(ear.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
        setsockopt(ear.get(), IPPROTO_IP, IP_RECVTTL, &one, sizeof one);
        ip_mreqn group{any.v4().sin_addr, {htonl(INADDR_LOOPBACK)}, 0};
        ASSERT_EQ(setsockopt(ear.get(), IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group), 0);
        ASSERT_EQ(bind(ear.get(), any.get(), any.length), 0);
        Beacon mouth({.address = "239.192.7.7:" + port, .interface = "lo", .hops = hops});
        mouth.announce("far and wide");
        ASSERT_EQ(mouth.problem(), "");
        EXPECT_EQ(hops_of_next(ear), static_cast<int>(hops));
    }
}

TEST(Beacons, CrossAsManyNetworksAsTheyMayOverIPv6) {
    const std::string interface = ipv6_multicast_interface();
    if (interface.empty()) GTEST_SKIP() << "no interface here has IPv6 and multicast";
    const std::string port = free_udp_port(AF_INET6);
    const Fd ear(socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    auto any = *numeric_address(*base::parse_host_port("[ff01::7:7]:" + port));
    any.set_scope(if_nametoindex(interface.c_str()));
    const int one = 1;
    setsockopt(ear.get(), SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    setsockopt(ear.get(), IPPROTO_IPV6, IPV6_RECVHOPLIMIT, &one, sizeof one);
    const ipv6_mreq group{any.v6().sin6_addr, any.v6().sin6_scope_id};
    ASSERT_EQ(setsockopt(ear.get(), IPPROTO_IPV6, IPV6_JOIN_GROUP, &group, sizeof group), 0);
    ASSERT_EQ(bind(ear.get(), any.get(), any.length), 0);
    Beacon mouth({.address = "[ff01::7:7]:" + port, .interface = interface, .hops = 7});
    mouth.announce("far and wide");
    ASSERT_EQ(mouth.problem(), "");
    EXPECT_EQ(hops_of_next(ear), 7);
}

TEST(Beacons, AreSharedOnlyWhereTheyReachAsFar) {
    const MemberOptions near{.beacon = "239.192.7.7:17670"};
    MemberOptions far = near;
    EXPECT_EQ(beacon_place(near), beacon_place(far));
    far.beacon_hops = 3;
    EXPECT_NE(beacon_place(near), beacon_place(far));
}

TEST(Beacons, TooLongADatagramIsNeitherSentNorHeard) {
    const std::string port = free_udp_port();
    Listener ann({.address = "127.255.255.255:" + port});
    ann.announce(std::string(Beacon::max_datagram + 1, 'x'));
    EXPECT_NE(ann.problem(), "");

    Beacon stranger({.address = "127.255.255.255:" + port});
    const Fd shouting(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    const int one = 1;
    setsockopt(shouting.get(), SOL_SOCKET, SO_BROADCAST, &one, sizeof one);
    const auto to = *numeric_address(*base::parse_host_port("127.255.255.255:" + port));
    const std::string large(5000, 'y');
    ASSERT_GT(sendto(shouting.get(), large.data(), large.size(), 0, to.get(), to.length), 0);

    const std::string sound = frame_of("room.A", "bob");
    stranger.announce(sound);
    ASSERT_TRUE(eventually({&ann.node}, [&] { return !ann.node.heard.empty(); }));
    EXPECT_TRUE(ann.node.heard == std::vector<std::string>{sound});
}

TEST(Beacons, AnUnusableAddressOrInterfaceIsToldAndHindersNothing) {
    for (const BeaconPlace& place : std::vector<BeaconPlace>{
             {.address = "nonsense"},
             {.address = "127.255.255.255:0"},
             {.address = "beacon.example:17670"},
             {.address = "203.0.113.255:17670"},
             {.address = "[::zz]:17670"},
             {.address = "239.192.7.7:17670", .interface = "no-such-if"},
             {.address = "127.255.255.255:17670", .interface = "no-such-if"}}) {
        Listener ann(place);
        EXPECT_NE(ann.problem().find(place.address), std::string::npos) << ann.problem();
        EXPECT_NE(ann.problem().find(place.interface), std::string::npos) << ann.problem();
        ann.announce(frame_of("room.A", "ann"));
        Node bob;
        EXPECT_TRUE(bob.send(ann.node.endpoint(), "still there"));
        EXPECT_TRUE(eventually({&ann.node, &bob}, [&] { return ann.node.frames.size() == 1; }));
    }
}

TEST(Beacons, OffIsNoProblem) {
    Node ann;
    EXPECT_EQ(ann.transport->beacon_problem(), "");
    ann.transport->announce(Payload(std::string("to nobody")));
}

// ---- several groups of one process ----

/// A process with as many groups as it likes, on one beacon.
struct Process {
    explicit Process(const BeaconPlace& place) : station(BeaconStation::open(place)) {}
    Node& join(const std::string& group) {
        nodes.push_back(
            std::make_unique<Node>(TcpOptions{}, BeaconStation::connect(station, group)));
        return *nodes.back();
    }
    std::shared_ptr<BeaconStation> station;
    std::vector<std::unique_ptr<Node>> nodes;
};

TEST(SharedBeacon, GivesEachGroupWhatIsSaidToItAlone) {
    const BeaconPlace place{.address = "127.255.255.255:" + free_udp_port()};
    Process here(place);
    Node& a = here.join("room.A");
    Node& b = here.join("room.B");
    Beacon stranger(place);
    stranger.announce("noise");
    stranger.announce(frame_of("room.C", "cid"));
    stranger.announce(frame_of("room.A", "ann"));
    stranger.announce(frame_of("room.B", "bob"));
    ASSERT_TRUE(eventually({&a, &b}, [&] { return !a.heard.empty() && !b.heard.empty(); }));
    EXPECT_TRUE(a.heard == std::vector<std::string>{frame_of("room.A", "ann")});
    EXPECT_TRUE(b.heard == std::vector<std::string>{frame_of("room.B", "bob")});
}

TEST(SharedBeacon, SaysWhatSeveralGroupsHaveToSayInOneDatagram) {
    const BeaconPlace place{.address = "127.255.255.255:" + free_udp_port()};
    Process here(place);
    Node& a = here.join("room.A");
    Node& b = here.join("room.B");
    Beacon stranger(place);
    Payload datagram;
    const auto last = [&] { return wire::unbundle(datagram.view()); };
    // Each goes with the other's from the second time on; nobody speaks twice as often for it.
    const bool together = eventually({&a, &b}, [&] {
        a.transport->announce(Payload(frame_of("room.A", "ann")));
        b.transport->announce(Payload(frame_of("room.B", "bob")));
        for (const Beacon::Datagram& each : stranger.receive(64)) datagram = each.bytes;
        return last().size() == 2;
    });
    ASSERT_TRUE(together);
    EXPECT_EQ(last()[0], frame_of("room.A", "ann"));
    EXPECT_EQ(last()[1], frame_of("room.B", "bob"));

    Process there(place);
    Node& other = there.join("room.B");
    EXPECT_TRUE(eventually({&a, &b, &other}, [&] {
        a.transport->announce(Payload(frame_of("room.A", "ann")));
        b.transport->announce(Payload(frame_of("room.B", "bob")));
        return other.has_heard(frame_of("room.B", "bob"));
    })) << "and takes one apart";
    EXPECT_EQ(other.heard.front(), frame_of("room.B", "bob"));
}

TEST(SharedBeacon, GoesOnWhenOneOfItsGroupsLeaves) {
    const BeaconPlace place{.address = "127.255.255.255:" + free_udp_port()};
    Process here(place);
    here.join("room.A");
    Node& b = here.join("room.B");
    here.nodes.front()->transport.reset();
    Beacon stranger(place);
    stranger.announce(frame_of("room.A", "ann"));
    stranger.announce(frame_of("room.B", "bob"));
    EXPECT_TRUE(eventually({&b}, [&] { return b.has_heard(frame_of("room.B", "bob")); }));
    EXPECT_EQ(b.transport->beacon_problem(), "");
}

}  // namespace
}  // namespace quorate::net::test
