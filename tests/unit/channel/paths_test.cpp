#include "channel/paths.h"

#include <gtest/gtest.h>

namespace quorate::channel {
namespace {

using namespace std::chrono_literals;

struct SilentCarrier : Carrier {
    void stream(base::OutgoingFrame) override {}
    void stream_marker(Position) override {}
    void send_packet(std::size_t, std::string_view) override {}
    void deliver(Payload) override {}
    void restored(Nanos) override {}
};

TEST(Paths, DoNotReportAReorderedPacketAsLost) {
    Paths paths(1);
    const auto loss_after = [&](std::uint32_t sequence) {
        paths.receive({.number = sequence, .sequence = sequence}, 1s);
        SilentCarrier carrier;
        Packet response{.number = 1};
        paths.send(response, carrier, 1s, std::nullopt);
        return response.reports[0].loss;
    };
    EXPECT_EQ(loss_after(1), 0);
    EXPECT_EQ(loss_after(3), 65535 / 3);
    EXPECT_EQ(loss_after(2), 0);
    // The path is now known to reorder, so a gap counts only once further packets have arrived.
    EXPECT_EQ(loss_after(5), 0);
    EXPECT_EQ(loss_after(6), 65535 / 6);
}

}  // namespace
}  // namespace quorate::channel
