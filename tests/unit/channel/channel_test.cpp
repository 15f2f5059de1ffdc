// Two Channels that exchange datagrams without loss or delay.
#include "channel/channel.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace quorate::channel {
namespace {

struct ChannelEnd final : Carrier {
    explicit ChannelEnd(Nanos now) {
        channel.start(1, now);
        channel.connected({}, now);
        channel.probe(now);
    }
    void stream(base::OutgoingFrame) override {}
    void stream_marker(Position) override {}
    void send_packet(std::size_t, std::string_view packet) override { sent.emplace_back(packet); }
    void deliver(Payload frame) override { delivered += frame.view(); }
    void restored(Nanos) override {}
    void transmit_to(ChannelEnd& peer, Nanos now) {
        channel.transmit(now);
        for (const std::string& packet : std::exchange(sent, {}))
            peer.channel.receive_packet(packet, now);
    }

    Channel channel{*this};
    std::vector<std::string> sent;
    std::string delivered;
};

TEST(Channel, SendsAHeartbeatOnceIfEarlierFramesAreOnlyUnacknowledged) {
    Nanos now = std::chrono::seconds(1);
    ChannelEnd sender(now);
    ChannelEnd receiver(now);
    for (int i = 0; i < 5; ++i, now += std::chrono::microseconds(100)) {
        sender.transmit_to(receiver, now);
        receiver.transmit_to(sender, now);
    }
    ASSERT_TRUE(sender.channel.is_up());
    for (const char* text : {"a", "b", "c"}) {
        const Payload heartbeat{std::string(text)};
        ASSERT_FALSE(sender.channel.send_ahead(heartbeat, now));
        sender.channel.send(heartbeat, now);
        sender.transmit_to(receiver, now);
    }
    EXPECT_EQ(receiver.delivered, "abc");
}

}  // namespace
}  // namespace quorate::channel
