// Tests channels, which send short frames over UDP, between real transports on the loopback.
#include <filesystem>

#include "key_box.h"
#include "net/transport/shared_port.h"
#include "node.h"
#include "plain_tcp.h"

namespace quorate::net::test {
namespace {

TcpOptions with_channels(TcpOptions options = {}) {
    options.channels = true;
    return options;
}

/// A UDP socket. If a member lists it in also_advertise, it receives copies of the datagrams that
/// are sent to that member.
struct DatagramTap {
    explicit DatagramTap(std::uint16_t port = 0) {
        const SocketAddress own = *numeric_address({"127.0.0.1", port});
        EXPECT_EQ(bind(socket.get(), own.get(), own.length), 0);
    }
    std::string endpoint() const {
        return HostPort{"127.0.0.1", local_address(socket.get())->port()}.endpoint();
    }
    /// Returns the next datagram, or an empty string.
    std::string read() const {
        std::string bytes(2000, '\0');
        const ssize_t size = recv(socket.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
        return bytes.substr(0, size < 0 ? 0 : static_cast<std::size_t>(size));
    }
    void send(const Node& to, const std::string& bytes) const {
        const SocketAddress address = *numeric_address(*base::parse_endpoint(to.endpoint()));
        sendto(socket.get(), bytes.data(), bytes.size(), 0, address.get(), address.length);
    }

    Fd socket{[] { return ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0); }};
};

bool first_path_is(PathState state, Node& from, const Node& to) {
    from.transport->monitor(to.endpoint());
    return from.transport->paths(to.endpoint()).front().state == state;
}

bool both_paths_are(PathState state, Node& one, Node& other) {
    const bool forward = first_path_is(state, one, other);
    return first_path_is(state, other, one) && forward;
}

bool await_paths(PathState state, Node& one, Node& other) {
    return eventually({&one, &other}, [&] { return both_paths_are(state, one, other); });
}

/// Sends `text` repeatedly until `tap` captures a datagram that carries it. Waits until `to` has
/// received all frames, and returns that datagram.
std::string capture(const std::string& text, Node& from, Node& to, const DatagramTap& tap) {
    std::string datagram;
    EXPECT_TRUE(eventually({&from, &to}, [&] {
        from.send(to.endpoint(), text);
        return (datagram = tap.read()).size() > text.size();
    }));
    from.send(to.endpoint(), "last");
    EXPECT_TRUE(eventually({&from, &to}, [&] {
        return !to.frames.empty() && to.frames.back().bytes.view() == "last";
    }));
    to.frames.clear();
    return datagram;
}

TEST(Channels, DeliverShortAndLongFramesOnceAndInOrder) {
    Node anna(with_channels()), bert(with_channels());
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    std::vector<std::string> sent;
    for (std::size_t i = 0; i < 300; ++i) {
        sent.push_back(std::to_string(i) + std::string(i % 40 == 7 ? 100'000 : i * 37 % 2000, 'x'));
        ASSERT_TRUE(anna.send(bert.endpoint(), sent.back()));
        anna.turn(std::chrono::microseconds(300));
        if (i % 3 == 0) bert.turn({});
    }
    anna.transport->close(bert.endpoint());
    ASSERT_TRUE(eventually({&anna, &bert}, [&] { return !bert.closed.empty(); }));
    EXPECT_TRUE(texts(bert) == sent);
}

TEST(Channels, SendShortFramesAsDatagramsToEveryEndpoint) {
    const DatagramTap tap;
    Node anna(with_channels()), bert(with_channels({.also_advertise = {tap.endpoint()}}));
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    const std::string text(300, 'p');
    EXPECT_NE(capture(text, anna, bert, tap).find(text), std::string::npos);
    EXPECT_TRUE(eventually({&anna, &bert}, [&] {
        return first_path_is(PathState::up, anna, bert) &&
               anna.transport->paths(bert.endpoint()).back().state == PathState::down;
    }));
}

TEST(Channels, CountSentAndQueuedFramesTowardsOneLimit) {
    constexpr std::size_t limit = 512 << 10;
    constexpr std::size_t frame_bytes = 32 << 10;
    Node anna(with_channels({.link_bytes = limit})), bert(with_channels());
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    // Each frame holds one reference to `bytes`, so the use count shows how many are in memory.
    const auto bytes = std::make_shared<const std::string>(frame_bytes, 'x');
    const auto frame = [&] { return Payload(*bytes, std::make_shared<decltype(bytes)>(bytes)); };
    std::size_t sent = 0;
    for (int burst = 0; burst < 3; ++burst) {
        // The first burst stays below the limit, and the others fill the queue.
        while ((burst > 0 || sent < 12) && anna.transport->send(bert.endpoint(), frame())) ++sent;
        EXPECT_LE(static_cast<std::size_t>(bytes.use_count() - 1) * frame_bytes,
                  limit + (128 << 10));
        anna.turn({});  // The kernel accepts frames, but bert acknowledges none.
    }
    EXPECT_GE(sent * frame_bytes, limit);
    EXPECT_TRUE(eventually({&anna, &bert}, [&] { return bert.frames.size() == sent; }));
}

/// Shuts down the connections that this process has dialled to `node`.
void break_connections_to(const Node& node) {
    const auto address = numeric_address(*base::parse_endpoint(node.endpoint()));
    for (int fd = 0; fd < 1024; ++fd) {
        if (remote_address(fd) == address) shutdown(fd, SHUT_RDWR);
    }
}

void expect_backpressure_to_keep_frames(bool breaks_connection) {
    Node anna(with_channels({.link_bytes = 32 << 20})), bert(with_channels());
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    const auto bytes = std::make_shared<const std::string>(32 << 10, 'x');
    const auto frame = [&] { return Payload(*bytes, std::make_shared<decltype(bytes)>(bytes)); };
    std::size_t sent = 0;
    const auto freed = [&] { return sent + 1 - static_cast<std::size_t>(bytes.use_count()); };
    for (int burst = 0; burst < 5; ++burst) {
        if (breaks_connection && burst == 2) break_connections_to(bert);
        const std::size_t freed_before = freed();
        while (anna.transport->send(bert.endpoint(), frame())) ++sent;
        EXPECT_EQ(freed(), freed_before) << "burst " << burst;
        anna.turn({});  // The kernel accepts frames, but bert acknowledges none.
    }
    // The backpressure ends once bert reads.
    ASSERT_TRUE(eventually({&anna, &bert}, [&] { return anna.send(bert.endpoint(), "last"); }));
    EXPECT_TRUE(eventually({&anna, &bert}, [&] {
        if (!breaks_connection) return bert.frames.size() == sent + 1;
        // A stall of this process looks like an outage, in which a broken link may lose frames.
        return !bert.closed.empty() && std::ranges::any_of(bert.frames, [](const auto& each) {
            return each.bytes.view() == "last";
        });
    }));
}

TEST(Channels, KeepSentFramesUnderBackpressure) {
    expect_backpressure_to_keep_frames(false);
}

TEST(Channels, KeepSentFramesWhileAFullLinkReconnects) {
    expect_backpressure_to_keep_frames(true);
}

TEST(Channels, LetAFrameOvertakeBeforeTheSecondConnectionIsOpen) {
    Node anna(with_channels()), bert(with_channels());
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    const std::string bulk(1 << 20, 'x');
    for (int i = 0; i < 16; ++i) ASSERT_TRUE(anna.send(bert.endpoint(), bulk));
    ASSERT_TRUE(anna.transport->stream_ahead(bert.endpoint(), Payload(std::string("urgent"))));
    anna.turn({});
    // No handshake can complete while only bert runs.
    EXPECT_TRUE(eventually({&bert}, [&] { return std::ranges::count(texts(bert), "urgent") > 0; }));
}

std::ptrdiff_t open_descriptors() {
    return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/fd"));
}

/// Expects that a backlog waits for a second connection, which closes if no heartbeat needs it.
void expect_backlog_to_await_second_connection(Node& from, Node& to) {
    ASSERT_TRUE(
        eventually({&from, &to}, [&] { return first_path_is(PathState::tcp_only, from, to); }));
    ASSERT_TRUE(from.transport->send_ahead(to.endpoint(), Payload("alive")));
    ASSERT_TRUE(eventually({&from, &to}, [&] { return to.frames.size() == 1; }));
    const auto before = open_descriptors();
    ASSERT_TRUE(from.send(to.endpoint(), std::string(132'000, 'x')));
    from.turn({});
    EXPECT_GT(open_descriptors(), before);
    // One write would have passed the whole frame to the kernel.
    for (int turn = 0; turn < 20; ++turn) to.turn(std::chrono::milliseconds(1));
    EXPECT_EQ(to.frames.size(), 1U);
    // The wait has expired, although the handshake needs further round trips.
    from.turn({});
    EXPECT_TRUE(eventually({&to}, [&] { return to.frames.size() == 2; }));
    EXPECT_TRUE(eventually({&from, &to}, [&] { return open_descriptors() <= before; }));
}

TEST(Channels, HoldABacklogForTheSecondConnectionToAPeerWithoutChannels) {
    Node anna(with_channels()), older;
    expect_backlog_to_await_second_connection(anna, older);
}

TEST(Channels, DialNoSecondConnectionForTheBacklogOfAClosingLink) {
    Node anna(with_channels()), older;
    ASSERT_TRUE(anna.transport->send_ahead(older.endpoint(), Payload("alive")));
    ASSERT_TRUE(eventually({&anna, &older}, [&] { return older.frames.size() == 1; }));
    const auto before = open_descriptors();
    ASSERT_TRUE(anna.send(older.endpoint(), std::string(8 << 20, 'x')));
    anna.transport->close(older.endpoint());
    anna.turn({});
    EXPECT_LE(open_descriptors(), before);
}

TEST(Channels, SendNoControlFramesToAPeerWithoutChannels) {
    Node anna(with_channels()), older;
    ASSERT_TRUE(eventually({&anna, &older},
                           [&] { return first_path_is(PathState::tcp_only, anna, older); }));
    anna.send(older.endpoint(), "hello");
    ASSERT_TRUE(eventually({&anna, &older}, [&] { return !older.frames.empty(); }));
    EXPECT_EQ(texts(older), std::vector<std::string>{"hello"});
}

TEST(Channels, UseTcpIfTheUdpPortIsTaken) {
    const std::string endpoint = Node().endpoint();
    const DatagramTap occupant(base::parse_endpoint(endpoint)->port);
    Node anna(with_channels()), bert(with_channels({.listen = endpoint}));
    EXPECT_TRUE(bert.transport->datagram_problem().starts_with("cannot use UDP port"));
    ASSERT_TRUE(await_paths(PathState::tcp_only, anna, bert));
    anna.send(endpoint, "hello");
    EXPECT_TRUE(eventually({&anna, &bert}, [&] { return bert.frames.size() == 1; }));
    EXPECT_EQ(occupant.read(), "");
}

TEST(Channels, ReportAStalledPeerAsDownInsteadOfBlamingUdp) {
    Node anna(with_channels()), bert(with_channels());
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    // Only anna runs from here on.
    bool blames_udp = false;
    EXPECT_TRUE(eventually({&anna}, [&] {
        blames_udp |= first_path_is(PathState::tcp_only, anna, bert);
        return first_path_is(PathState::down, anna, bert);
    }));
    EXPECT_FALSE(blames_udp);
}

TEST(Channels, DoNotBlameUdpIfAPeerStallsRightAfterATcpFrame) {
    Node anna(with_channels()), bert(with_channels());
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    ASSERT_TRUE(bert.send(anna.endpoint(), std::string(100'000, 'x')));
    ASSERT_TRUE(eventually({&anna, &bert}, [&] { return !anna.frames.empty(); }));
    // The path goes down between two calls of monitor().
    const auto state = [&] { return anna.transport->paths(bert.endpoint()).front().state; };
    ASSERT_TRUE(eventually({&anna}, [&] {
        anna.send(bert.endpoint(), "are you there");
        return state() != PathState::up;
    }));
    EXPECT_NE(state(), PathState::tcp_only);
}

TEST(Channels, ResumeWithANewProcessAtTheSameEndpoint) {
    Node anna(with_channels());
    std::string endpoint = "tcp://127.0.0.1:0";
    for (const std::string text : {"first", "second", "third"}) {
        Node bert(with_channels({.listen = endpoint}));
        endpoint = bert.endpoint();
        ASSERT_TRUE(await_paths(PathState::up, anna, bert));
        anna.send(endpoint, text);
        bert.send(anna.endpoint(), text);
        ASSERT_TRUE(eventually({&anna, &bert}, [&] {
            return std::ranges::count(texts(anna), text) == 1 &&
                   std::ranges::count(texts(bert), text) == 1;
        }));
    }
}

TEST(Channels, RedialAtOnceIfThePeerConnectsAfterALostSyn) {
    Node anna(with_channels());
    const std::string endpoint = endpoint_at(free_port());
    {
        // A listener with a full accept queue drops SYNs, as a host does while it boots.
        const Fd listener = plain_listener(base::parse_endpoint(endpoint)->port);
        const Fd occupant = plain_client(endpoint);
        ASSERT_TRUE(occupant);
        ASSERT_EQ(listen(listener.get(), 0), 0);
        anna.send(endpoint, "early");
        anna.turn({});
    }
    Node bert(with_channels({.listen = endpoint}));
    bert.send(anna.endpoint(), "hello");
    ASSERT_TRUE(eventually({&anna, &bert}, [&] { return !anna.frames.empty(); }));
    // TCP would resend the SYN after 1 s. Count iterations, so that a slow machine cannot fail.
    int iterations = 0;
    eventually({&anna, &bert}, [&] { return !bert.frames.empty() || ++iterations > 150; });
    EXPECT_EQ(texts(bert), std::vector<std::string>{"early"});
}

TEST(Channels, ReachEachGroupOnASharedPortWhileOthersLeaveAndJoin) {
    SharedPorts ports;
    const std::string endpoint = Node(with_channels()).endpoint();
    const auto on_port = [&](const std::string& group) {
        return with_channels({.listen = endpoint, .ports = &ports, .group = group});
    };
    std::optional<Node> first(on_port("g.first"));
    Node second(on_port("g.second"));
    first.reset();
    Node third(on_port("g.third"));
    Node of_second(with_channels({.group = "g.second"}));
    Node of_third(with_channels({.group = "g.third"}));
    EXPECT_TRUE(eventually({&second, &third, &of_second, &of_third}, [&] {
        return both_paths_are(PathState::up, second, of_second) &&
               both_paths_are(PathState::up, third, of_third);
    }));
}

class ChannelsWithKeys : public testing::Test {
protected:
    TcpOptions options_for(const std::string& name, const std::string& token = "") {
        const KeyPair keys = box.make();
        box.let_in(name, keys);
        TcpOptions options = with_channels(box.options(keys, token));
        if (name == "bert") options.also_advertise = {tap.endpoint()};
        return options;
    }
    KeyBox box;
    DatagramTap tap;
};

TEST_F(ChannelsWithKeys, HoldABacklogForTheSecondConnectionIfTheUdpPortIsTaken) {
    const TcpOptions of_anna = options_for("anna");
    TcpOptions of_carl = options_for("carl");
    of_carl.listen = Node().endpoint();
    const DatagramTap occupant(base::parse_endpoint(of_carl.listen)->port);
    Node carl(of_carl), anna(of_anna);
    ASSERT_TRUE(await_paths(PathState::tcp_only, anna, carl));
    expect_backlog_to_await_second_connection(anna, carl);
}

TEST_F(ChannelsWithKeys, EncryptDatagramsAndIgnoreReplaysAndForgeries) {
    const TcpOptions of_anna = options_for("anna");
    Node bert(options_for("bert")), anna(of_anna);
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    std::string datagram = capture(std::string(300, 's'), anna, bert, tap);
    EXPECT_EQ(datagram.find("ssssssss"), std::string::npos);
    const DatagramTap stranger;
    stranger.send(bert, datagram);
    stranger.send(bert, std::string(100, 'g'));
    datagram[10] ^= 1;  // a packet number that the replay window would accept
    stranger.send(bert, datagram);
    ASSERT_TRUE(eventually({&bert}, [&] { return bert.transport->dropped().garbage == 1; }));
    bert.turn({});
    EXPECT_TRUE(bert.frames.empty());
    EXPECT_EQ(stranger.read(), "");
}

TEST_F(ChannelsWithKeys, SaltTheNoncesOfDatagrams) {
    const TcpOptions of_anna = options_for("anna");
    Node bert(options_for("bert")), anna(of_anna);
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    const std::string first = capture(std::string(300, 's'), anna, bert, tap);
    const std::string second = capture(std::string(400, 's'), anna, bert, tap);
    EXPECT_EQ(first.substr(2, 2), second.substr(2, 2));
    EXPECT_NE(first.substr(4, 4), second.substr(4, 4));
}

TEST_F(ChannelsWithKeys, DropTheDatagramsOfARevokedKey) {
    // Only bert sees the revocation, so anna keeps sending.
    const KeyBox of_anna;
    const KeyPair anna_keys = box.make(), bert_keys = box.make();
    of_anna.let_in("bert", bert_keys);
    box.let_in("bert", bert_keys);
    box.let_in("anna", anna_keys);
    Node anna(with_channels(of_anna.options(anna_keys)));
    Node bert(with_channels(box.options(bert_keys)));
    ASSERT_TRUE(await_paths(PathState::up, anna, bert));
    box.remove("anna");
    ASSERT_TRUE(eventually({&bert}, [&] { return !bert.closed.empty(); }));
    anna.send(bert.endpoint(), "after the revocation");
    ASSERT_TRUE(eventually({&anna, &bert}, [&] { return !anna.refused_by.empty(); }));
    EXPECT_TRUE(bert.frames.empty());
}

TEST_F(ChannelsWithKeys, StayDownBetweenPeersWithDifferentDeploymentTokens) {
    const TcpOptions of_anna = options_for("anna", "one token");
    Node bert(options_for("bert", "another token")), anna(of_anna);
    ASSERT_TRUE(await_paths(PathState::down, anna, bert));
    anna.send(bert.endpoint(), "hello");
    ASSERT_TRUE(eventually({&anna, &bert}, [&] { return !bert.frames.empty(); }));
    EXPECT_FALSE(bert.frames.front().same_deployment);
    EXPECT_EQ(tap.read(), "");
}

TEST(UnreachablePeer, LaterReceivesOrderedFramesAndOnlyRecentHeartbeats) {
    Node anna(with_channels({.link_messages = 20}));
    const std::string endpoint = HostPort{"127.0.0.1", free_port()}.endpoint();
    ASSERT_TRUE(anna.send(endpoint, "ordered"));
    ASSERT_TRUE(eventually(
        {&anna}, [&] { return anna.transport->paths(endpoint).front().state == PathState::down; }));
    for (int i = 1; i <= 50; ++i) {
        const Payload heartbeat(std::to_string(i));
        ASSERT_TRUE(
            eventually({&anna}, [&] { return anna.transport->send_ahead(endpoint, heartbeat); }));
    }
    Node bert(with_channels({.listen = endpoint}));
    ASSERT_TRUE(eventually({&anna, &bert},
                           [&] { return !bert.frames.empty() && texts(bert).back() == "50"; }));
    EXPECT_EQ(texts(bert).front(), "ordered");
    EXPECT_LE(bert.frames.size(), 20U);
}

TEST(NetworkOptions, RejectInvalidAlsoAdvertiseEndpointsAndDscpValues) {
    const auto is_valid = [](const std::string& listen, const std::vector<std::string>& further) {
        return !find_problem(MemberOptions{
            .listen = listen, .advertise = "tcp://a:5600", .also_advertise = further});
    };
    const std::string any = "tcp://0.0.0.0:5600";
    EXPECT_TRUE(is_valid(any, {"tcp://b:5600", "tcp://c:5600", "tcp://d:5600"}));
    EXPECT_FALSE(is_valid(any, {"tcp://b:1", "tcp://c:1", "tcp://d:1", "tcp://e:1"}));
    for (const char* invalid : {"b:5600", "tcp://b:0", "tcp://*:5600", "tcp://a:5600"})
        EXPECT_FALSE(is_valid(any, {invalid})) << invalid;
    EXPECT_FALSE(is_valid("tcp://10.0.0.1:5600", {"tcp://b:5600"}));
    EXPECT_FALSE(find_problem(MemberOptions{.dscp = 63}));
    EXPECT_TRUE(find_problem(MemberOptions{.dscp = 64}));
}

}  // namespace
}  // namespace quorate::net::test
