// One outgoing connection, over a socket of the loopback interface.
#include "net/transport/outgoing_stream.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <map>

#include "io/monotonic_clock.h"
#include "net/security/curve_mechanism.h"
#include "net/security/null_mechanism.h"
#include "tests/integration/net/key_box.h"
#include "tests/integration/net/node.h"
#include "tests/integration/net/plain_tcp.h"

namespace quorate::net::test {
namespace {

class Outgoing : public testing::Test {
protected:
    Outgoing() {
        const Fd listener = plain_listener();
        EXPECT_TRUE(stream_.dial(*local_address(listener.get()),
                                 std::make_unique<NullMechanism>(true), io::read_monotonic()));
        pollfd fd{listener.get(), POLLIN, 0};
        EXPECT_EQ(poll(&fd, 1, 10'000), 1);
        other_ = Fd(accept(listener.get(), nullptr, nullptr));
        zmtp::Handshake opening(std::make_unique<NullMechanism>(false),
                                zmtp::Handshake::Part::listens);
        std::string words = opening.initial_bytes();
        while (!stream_.is_open()) {
            EXPECT_EQ(send(other_.get(), words.data(), words.size(), 0),
                      static_cast<ssize_t>(words.size()));
            words.clear();
            advance();
            char bytes[256];
            const ssize_t got = recv(other_.get(), bytes, sizeof bytes, MSG_DONTWAIT);
            std::string_view heard(bytes, static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
            opening.take(heard, words);
        }
    }
    void advance() {
        pollfd fd{stream_.socket(), stream_.events(), 0};
        EXPECT_EQ(poll(&fd, 1, 10'000), 1);
        stream_.advance(fd.revents, io::read_monotonic());
    }

    OutgoingStream stream_;
    Fd other_;
};

/// The byte budget lets a worker with a long send queue service its timers between writes.
TEST_F(Outgoing, WritesAtMostItsByteBudgetBetweenPolls) {
    constexpr std::size_t frame = 10'000;
    for (int i = 0; i < 10; ++i) stream_.push(Payload(std::string(frame, 'x')));
    for (const std::size_t left : {8, 5, 2, 0}) {  // with their headers, 3 frames exceed the budget
        stream_.write(3 * frame);
        stream_.write(3 * frame);
        EXPECT_EQ(stream_.waiting(), left);
        if (left > 0) advance();
    }
}

/// The receiver is slow, so frames on a new connection could overtake those on the old one.
TEST(Rekeying, AKeyAtItsByteLimitIsReplacedWithoutLosingOrReorderingFrames) {
    constexpr std::uint64_t most_bytes = 100'000;
    constexpr std::size_t frames_a_turn = 7;
    const KeyBox box;
    const KeyPair anns = box.make();
    const KeyPair bobs = box.make();
    box.let_in("ann", anns);
    box.let_in("bob", bobs);
    Node bob(box.options(bobs));
    const auto curve = std::move(*Curve::open(box.options(anns).security));
    const SocketAddress to = *numeric_address(*base::parse_endpoint(bob.endpoint()));

    OutgoingStream stream;
    std::vector<std::string> sent;
    for (int i = 0; i < 1000; ++i) {
        sent.push_back(std::string(1000, 'x') + std::to_string(i));
        stream.push(Payload(sent.back()));
    }
    const base::Nanos end = io::read_monotonic() + std::chrono::seconds(30);
    while (bob.frames.size() < sent.size() && io::read_monotonic() < end) {
        if (stream.is_disconnected()) {
            auto key = std::make_unique<CurveDialler>(*curve, *parse_key(bobs.public_key),
                                                      FrameCipher::names(), most_bytes);
            ASSERT_TRUE(stream.dial(to, std::move(key), io::read_monotonic()));
        }
        stream.write(1 << 20);
        pollfd fd{stream.socket(), stream.events(), 0};
        poll(&fd, 1, 0);
        stream.advance(fd.revents, io::read_monotonic());
        bob.turn(std::chrono::milliseconds(1), frames_a_turn);
    }
    EXPECT_TRUE(texts(bob) == sent) << bob.frames.size();
    std::map<io::ConnectionId, std::uint64_t> bytes;
    for (const io::FrameArrived& frame : bob.frames) bytes[frame.connection] += frame.bytes.size();
    EXPECT_GE(bytes.size(), 5u);
    for (const auto& [connection, sealed] : bytes) EXPECT_LE(sealed, 2 * most_bytes) << connection;
}

}  // namespace
}  // namespace quorate::net::test
