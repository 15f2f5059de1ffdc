#include "channel/paths.h"

#include <gtest/gtest.h>

namespace quorate::channel {
namespace {

using namespace std::chrono_literals;

struct PacketCounter : Carrier {
    void stream(base::OutgoingFrame) override {}
    void stream_marker(Position) override {}
    void send_packet(std::size_t, std::string_view) override { ++packets; }
    void deliver(Payload) override {}
    void restored(Nanos) override {}
    int packets = 0;
};

/// Offers `count` packets with `bytes` of data to `paths`, and returns how many it sends.
int offer(Paths& paths, int count, std::size_t bytes, bool is_ahead = false) {
    const std::string data(bytes, 'x');
    PacketCounter carrier;
    for (int i = 0; i < count; ++i) {
        Packet packet{.number = 1, .is_ahead = is_ahead, .data = data};
        paths.send(packet, carrier, 1s);
        paths.check_invariants();
    }
    return carrier.packets;
}

TEST(Paths, SendInProportionToTheDeliveredBytesAfterABurst) {
    Paths paths(1);
    const int burst = offer(paths, 1000, 1000);
    EXPECT_LT(burst, 48);
    Packet acknowledgement{.number = 1, .report_count = 1};
    acknowledgement.reports[0].sequence = static_cast<std::uint32_t>(burst);
    paths.receive(acknowledgement, 1s);
    EXPECT_EQ(offer(paths, 1000, 1000), 0);
    paths.credit(1000);
    EXPECT_EQ(offer(paths, 1000, 1000), 3);
}

TEST(Paths, KeepASmallReserveForHeartbeats) {
    Paths paths(1);
    offer(paths, 1000, 1000);
    EXPECT_EQ(offer(paths, 10, 200), 0);
    EXPECT_EQ(offer(paths, 10, 200, true), 10);
    EXPECT_LT(offer(paths, 1000, 200, true), 30);
}

TEST(Paths, DoNotReportAReorderedPacketAsLost) {
    Paths paths(1);
    const auto loss_after = [&](std::uint32_t sequence) {
        paths.receive({.number = sequence, .sequence = sequence}, 1s);
        PacketCounter carrier;
        Packet response{.number = 1};
        paths.send(response, carrier, 1s);
        return response.reports[0].loss;
    };
    EXPECT_EQ(loss_after(1), 0);
    EXPECT_EQ(loss_after(3), 65535 / 3);
    EXPECT_EQ(loss_after(2), 0);
}

}  // namespace
}  // namespace quorate::channel
