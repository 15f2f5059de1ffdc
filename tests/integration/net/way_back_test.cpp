// Who can't be dialled is answered over a connection that it offers.
#include "net/transport/shared_port.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"
#include "tests/unused_port.h"

namespace quorate::net::test {
namespace {

class WalledIn : public testing::TestWithParam<bool> {
protected:
    TcpOptions options_of(const std::string& name) {
        if (!GetParam()) return {};
        const KeyPair keys = box_.make();
        box_.let_in(name, keys);
        return box_.options(keys, "token");
    }
    /// Tells of a port at that host where nobody listens.
    TcpOptions walled_in(const std::string& host) {
        TcpOptions options = asker_;
        options.advertise = "tcp://" + host + ":" + std::to_string(unused_port(SOCK_STREAM));
        return options;
    }
    /// The member has the question, and its answer waits.
    static void ask(Node& asker, Node& member, Node& acceptor) {
        ASSERT_TRUE(asker.send(member.endpoint(), "question"));
        ASSERT_TRUE(eventually({&asker, &acceptor}, [&] { return !acceptor.frames.empty(); }));
        ASSERT_TRUE(member.send(asker.endpoint(), "answer"));
    }
    /// An offer that comes while the member happens to dial is passed over, and made again.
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

INSTANTIATE_TEST_SUITE_P(, WalledIn, testing::Bool(),
                         [](const auto& keys) { return keys.param ? "with_keys" : "in_clear"; });

TEST_P(WalledIn, gets_the_answer_that_waits_and_those_after_it) {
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

TEST_P(WalledIn, reaches_its_group_at_a_shared_port) {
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

TEST_P(WalledIn, gets_nothing_that_is_for_another_host) {
    Node asker(walled_in("127.0.0.2"));  // and dials from 127.0.0.1
    Node member(member_);
    ask(asker, member, member);
    asker.transport->offer_way_back(member.endpoint(), "");
    ASSERT_TRUE(eventually({&asker, &member},
                           [&] { return !asker.closed.empty() || !asker.frames.empty(); }));
    EXPECT_TRUE(asker.frames.empty());
}

}  // namespace
}  // namespace quorate::net::test
