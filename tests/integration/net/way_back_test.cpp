// A peer that cannot be dialled receives responses over a reverse connection that it opens.
#include "net/transport/shared_port.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"
#include "tests/unused_port.h"

namespace quorate::net::test {
namespace {

class PeerBehindFirewall : public testing::TestWithParam<bool> {
protected:
    TcpOptions options_of(const std::string& name) {
        if (!GetParam()) return {};
        const KeyPair keys = box_.make();
        box_.let_in(name, keys);
        return box_.options(keys, "token");
    }
    /// Returns options that advertise a closed port on `host`.
    TcpOptions walled_in(const std::string& host) {
        TcpOptions options = asker_;
        options.advertise = "tcp://" + host + ":" + std::to_string(unused_port(SOCK_STREAM));
        return options;
    }
    /// Delivers a request to the member and queues its response.
    static void ask(Node& asker, Node& member, Node& acceptor) {
        ASSERT_TRUE(asker.send(member.endpoint(), "question"));
        ASSERT_TRUE(eventually({&asker, &acceptor}, [&] { return !acceptor.frames.empty(); }));
        ASSERT_TRUE(member.send(asker.endpoint(), "answer"));
    }
    /// Offers reverse connections until a response arrives. The member ignores an offer while it is
    /// dialling. Returns false on timeout.
    static bool offers_until_answered(Node& asker, Node& member, Node& acceptor) {
        std::size_t offers = 0;
        return eventually({&asker, &member, &acceptor}, [&] {
            if (offers == asker.closed.size()) {
                ++offers;
                asker.transport->offer_way_back(member.endpoint(), "plant.A");
            }
            return !asker.frames.empty();
        });
    }

    KeyBox box_;
    const TcpOptions asker_ = options_of("asker");
    const TcpOptions member_ = options_of("member");
};

INSTANTIATE_TEST_SUITE_P(, PeerBehindFirewall, testing::Bool(),
                         [](const auto& keys) { return keys.param ? "with_keys" : "in_clear"; });

TEST_P(PeerBehindFirewall, receives_queued_and_later_frames_over_a_reverse_connection) {
    Node asker(walled_in("127.0.0.1"));
    Node member(member_);
    ask(asker, member, member);
    ASSERT_TRUE(offers_until_answered(asker, member, member));

    const std::string long_one(1'000'000, 'x');
    ASSERT_TRUE(member.send(asker.endpoint(), long_one));
    ASSERT_TRUE(eventually({&asker, &member}, [&] { return asker.frames.size() == 2; }));
    EXPECT_TRUE(texts(asker) == (std::vector<std::string>{"answer", long_one}));
    EXPECT_EQ(asker.frames[0].key, member.transport->key());
    EXPECT_EQ(texts(member), std::vector<std::string>{"question"}) << "an offer is no frame";
}

TEST_P(PeerBehindFirewall, a_reverse_connection_reaches_the_right_group_on_a_shared_port) {
    SharedPorts ports;
    TcpOptions options = member_;
    options.listen = "tcp://127.0.0.1:" + std::to_string(unused_port(SOCK_STREAM));
    options.ports = &ports;
    options.group = "feeder.A";
    Node first(options);
    options.group = "plant.A";
    Node second(options);
    Node asker(walled_in("127.0.0.1"));
    ask(asker, second, first);
    EXPECT_TRUE(offers_until_answered(asker, second, first));
}

TEST_P(PeerBehindFirewall, a_reverse_connection_receives_no_frames_addressed_to_another_host) {
    Node asker(walled_in("127.0.0.2"));  // advertises 127.0.0.2, but dials from 127.0.0.1
    Node member(member_);
    ask(asker, member, member);
    asker.transport->offer_way_back(member.endpoint(), "");
    ASSERT_TRUE(eventually({&asker, &member},
                           [&] { return !asker.closed.empty() || !asker.frames.empty(); }));
    EXPECT_TRUE(asker.frames.empty());
}

}  // namespace
}  // namespace quorate::net::test
