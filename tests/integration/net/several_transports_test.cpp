// Several transports in one process, as in a component that joins several groups.
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"

namespace quorate::net::test {
namespace {

TEST(SeveralTransports, ClosingOneFlushesItsFramesAndLeavesTheOthersRunning) {
    constexpr std::size_t last_words = 1000;
    Node stays;
    Node hears;
    {
        Node leaves;
        ASSERT_TRUE(leaves.send(hears.endpoint(), "hello"));
        ASSERT_TRUE(eventually({&leaves, &hears}, [&] { return hears.frames.size() == 1; }));
        for (std::size_t i = 0; i < last_words; ++i) {
            ASSERT_TRUE(leaves.send(hears.endpoint(), std::string(1000, 'x')));
        }
        leaves.transport->close_all(std::chrono::seconds(10));
    }
    EXPECT_TRUE(eventually({&hears}, [&] { return hears.frames.size() == 1 + last_words; }));
    ASSERT_TRUE(stays.send(hears.endpoint(), "still here"));
    EXPECT_TRUE(
        eventually({&stays, &hears}, [&] { return hears.frames.size() == 2 + last_words; }));
}

TEST(SeveralTransports, APortIsReusableRightAfterItsTransportIsDestroyed) {
    const Node stays;
    TcpOptions options;
    for (int life = 0; life < 20; ++life) {
        const auto opened = TcpTransport::open(options);
        ASSERT_TRUE(opened) << opened.error().message;
        options.listen = (*opened)->endpoint();
    }
}

TEST(SeveralTransports, EachTransportUsesItsOwnAuthorizedKeys) {
    KeyBox home;
    KeyBox abroad;
    Refresher shared(Refresher::Subject::keys);
    const KeyPair keys_of_ann = home.make();
    const KeyPair keys_of_eve = abroad.make();
    const KeyPair keys_of_bob = home.make();
    home.let_in("bob", keys_of_bob);
    home.let_in("ann", keys_of_ann);
    home.let_in("eve", keys_of_eve);  // bob trusts eve, but eve does not trust bob
    Node ann;
    Node eve;
    for (auto [node, options] : {std::pair(&ann, home.options(keys_of_ann)),
                                 std::pair(&eve, abroad.options(keys_of_eve))}) {
        options.keys = &shared;
        auto opened = TcpTransport::open(options);
        ASSERT_TRUE(opened);
        node->transport = std::move(*opened);
    }
    Node bob(home.options(keys_of_bob));
    ASSERT_TRUE(bob.send(ann.endpoint(), "to ann"));
    ASSERT_TRUE(bob.send(eve.endpoint(), "to eve"));
    EXPECT_TRUE(eventually({&ann, &eve, &bob},
                           [&] { return ann.frames.size() == 1 && !bob.refused_by.empty(); }));
    EXPECT_EQ(bob.refused_by.front(), eve.endpoint());
    EXPECT_TRUE(eve.frames.empty());
    EXPECT_TRUE(eventually({&eve}, [&] { return !eve.notices.empty(); }));
    EXPECT_NE(eve.notices.front().find(keys_of_bob.public_key), std::string::npos);
}

}  // namespace
}  // namespace quorate::net::test
