// Tests the links between two processes on a network that is simulated at packet level.
#include <gtest/gtest.h>

#include "testing/sim/packet_transport.h"
#include "tests/runs.h"
#include "tests/sim/rules/link_order.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// Two processes that send each other numbered frames.
struct LinkedPair {
    explicit LinkedPair(std::uint64_t seed, std::size_t lans = 1)
        : network(scheduler, seed, 2, [this](Life to, const io::TransportEvent& event) {
              const auto* frame = std::get_if<io::FrameArrived>(&event);
              if (frame == nullptr) return;
              is_in_order &= std::stoi(frame->bytes.str()) == received[to - 1]++;
          }) {
        network.use_packets(lans);
        network.transmitted = &channel::Channel::check_invariants;
        for (const Node node : {0U, 1U}) {
            const std::string endpoint = "tcp://10.0.0." + std::to_string(node + 1) + ":5000";
            ends[node] = make_transport(network, node + 1, endpoint, [] { return false; });
            network.listen(node + 1, node, endpoint, 100'000, 0);
        }
        monitor();
        run_for(1s);
    }
    void monitor() {
        if (!monitors) return;
        for (const Node node : {0U, 1U}) ends[node]->monitor(ends[1 - node]->endpoint());
        scheduler.after(200ms, [this] { monitor(); });
    }
    void send(Node from, std::uint64_t padding = 0) {
        std::string frame = std::to_string(sent[from]++);
        frame.append(static_cast<std::size_t>(padding), ' ');
        ends[from]->send(ends[1 - from]->endpoint(), Payload(std::move(frame)));
    }
    void run_for(Nanos time) { scheduler.run_until(scheduler.now() + time); }

    Scheduler scheduler;
    Network network;
    std::array<std::unique_ptr<SimTransport>, 2> ends;
    std::array<int, 2> sent = {};
    std::array<int, 2> received = {};
    bool is_in_order = true;
    bool monitors = true;
};

TEST(PacketLinks, DeliverEveryFrameInOrderDespiteLossResetsAndShortOutages) {
    for (std::uint64_t seed = 1; seed <= tests::runs(200); ++seed) {
        base::Random random(seed);
        LinkedPair pair(seed, seed % 2 == 0 ? 1 : 2);
        pair.network.weather = {.spike_one_in = 20,
                                .spike_max = 20ms,
                                .loss_one_in = 5 + seed % 50,
                                .duplicate_one_in = 20};
        for (int step = 0; step < 300; ++step) {
            const std::uint64_t size = random.below(random.one_in(20) ? 20'000 : 500);
            pair.send(random.one_in(2) ? 0 : 1, size);
            if (random.one_in(50)) pair.network.break_a_connection();
            if (random.one_in(50)) pair.network.cut_lan(0);
            if (random.one_in(20)) pair.network.mend_all();
            if (random.one_in(2)) pair.run_for(random.between(0ms, 10ms));
        }
        pair.network.mend_all();
        pair.network.weather = {};
        pair.run_for(5s);
        ASSERT_TRUE(pair.is_in_order) << "seed " << seed;
        ASSERT_EQ(pair.received, (std::array{pair.sent[1], pair.sent[0]})) << "seed " << seed;
    }
}

TEST(PacketLinks, CompleteARoundTripSoonAfterTheNetworkOfASlowLinksConnectionFails) {
    LinkedPair pair(1, 2);
    pair.network.weather = {.delay_min = 3ms, .delay_max = 3ms};
    for (const auto& end : pair.ends) end->begin_turn(Timing::wan());
    for (int round = 0; round < 30; ++round) {
        if (round == 20) pair.network.cut_lan(0);
        const Nanos deadline = pair.scheduler.now() + Timing::wan().heartbeat;
        for (const Node from : {0U, 1U}) {
            pair.send(from);
            while (pair.received[1 - from] < pair.sent[from]) {
                pair.run_for(1ms);
                ASSERT_LT(pair.scheduler.now(), deadline) << "round " << round;
            }
        }
        pair.scheduler.run_until(deadline);
    }
}

/// Saturates a link whose first LAN is narrow, and returns how long a long frame then takes.
Nanos delay_after_saturation(Nanos delay, Nanos time_per_byte, std::uint64_t frame_bytes) {
    LinkedPair pair(1, 2);
    std::array<Nanos, 2> busy_until = {};
    pair.network.route = [&](const Packet& packet) -> Nanos {
        if (packet.lan == 1) return delay;
        Nanos& busy = busy_until[packet.from];
        busy = std::max(busy, pair.scheduler.now()) +
               static_cast<Nanos::rep>(packet.bytes) * time_per_byte;
        return busy - pair.scheduler.now() + delay;
    };
    const auto time_to_deliver = [&](std::uint64_t bytes) {
        const Nanos start = pair.scheduler.now();
        pair.send(0, bytes);
        while (pair.received[1] < pair.sent[0] && pair.scheduler.now() < start + 60s)
            pair.run_for(1ms);
        return pair.scheduler.now() - start;
    };
    while (pair.scheduler.now() < 20s) time_to_deliver(frame_bytes);
    return time_to_deliver(20'000);  // too long for datagrams
}

TEST(PacketLinks, SpareCopiesDoNotBuildABacklogOnANarrowerTcpPath) {
    for (const Nanos delay : {2ms, 3ms, 5ms, 20ms}) {
        for (const Nanos time_per_byte : {10us, 20us}) {  // 800 and 400 kbit/s
            for (const std::uint64_t bytes : {300U, 800U}) {
                EXPECT_LT(delay_after_saturation(delay, time_per_byte, bytes) / 1ms, 3000)
                    << delay / 1ms << " ms, " << time_per_byte / 1us << " us, " << bytes
                    << " bytes";
            }
        }
    }
}

TEST(PacketLinks, DoNotMistakeBlackoutsAndRandomLossForCongestionCollapse) {
    for (std::uint64_t seed = 1; seed <= 40; ++seed) {
        LinkedPair pair(seed);
        base::Random random(seed);
        const bool is_idle = seed % 2 == 0;
        const bool is_lossy = seed % 4 < 2;
        bool is_dark = false;
        pair.network.route = [&](const Packet&) -> std::optional<Nanos> {
            if (is_dark || (is_lossy && random.one_in(5))) return std::nullopt;
            return 100us;
        };
        for (Nanos time{}; time < 20s; time += 10ms) {
            is_dark = time % 5s < 300ms || time % 1s < 70ms;
            if (!is_idle && time % 50ms == 0ms) pair.send(0);
            pair.run_for(10ms);
            if (time % 1s != 900ms) continue;
            ASSERT_EQ(pair.ends[0]->paths(pair.ends[1]->endpoint())[0].state, PathState::up)
                << "seed " << seed << ", after " << time / 1ms << " ms";
        }
    }
}

TEST(PacketLinks, FallBackToTcpOnlyIfTheGroupIsStuckForLongWhileTheyLosePackets) {
    const auto uses_datagrams_after = [](Nanos stuck_for, std::uint64_t loss_one_in) {
        LinkedPair pair(1);
        pair.network.weather.loss_one_in = loss_one_in;
        for (Nanos time{}; time < 5s + stuck_for; time += 10ms) {
            pair.send(0);
            if (time >= 5s) pair.ends[0]->report_no_progress();
            pair.run_for(10ms);
        }
        return pair.ends[0]->paths(pair.ends[1]->endpoint())[0].round_trip > 0ns;
    };
    EXPECT_FALSE(uses_datagrams_after(2s, 5));
    EXPECT_TRUE(uses_datagrams_after(800ms, 5));
    EXPECT_TRUE(uses_datagrams_after(2s, 50));
}

TEST(PacketLinks, CompleteAResponseThatExceedsTheWindowAfterHeavyLoss) {
    LinkedPair pair(1);
    pair.monitors = false;
    // A policer passes only short packets for a while, and TCP then waits for its timeout.
    const Nanos policed_until = pair.scheduler.now() + 100ms;
    pair.network.route = [&](const Packet& packet) -> std::optional<Nanos> {
        const bool is_policed = packet.bytes > 200 && pair.scheduler.now() < policed_until;
        if (!packet.is_datagram || is_policed) return std::nullopt;
        return 100us;
    };
    pair.send(1, 1000);
    pair.run_for(200ms);
    pair.send(0);
    pair.run_for(100us);
    ASSERT_EQ(pair.received, (std::array{1, 1}));
    pair.send(1, 1500);
    pair.run_for(50ms);
    EXPECT_EQ(pair.received[0], 2);
}

TEST(PacketLinks, DoNotMistakeABlackoutForAnMtuHole) {
    LinkedPair pair(1);
    pair.network.cut_lan(0);
    for (int step = 0; step < 8; ++step) {
        pair.send(0, 1000);
        pair.run_for(10ms);
    }
    pair.network.mend_all();
    pair.run_for(1s);
    std::uint64_t longest = 0;
    pair.network.route = [&](const Packet& packet) -> Nanos {
        if (packet.is_datagram) longest = std::max(longest, packet.bytes);
        return 100us;
    };
    pair.send(0, 1000);
    pair.run_for(10ms);
    EXPECT_GT(longest, 1000U);
}

TEST(PacketLinks, ReturnToDatagramsAfterAnOutageOfUdpEvenIfUnmonitored) {
    LinkedPair pair(1);
    pair.monitors = false;
    for (const bool passes_datagrams : {false, true}) {
        pair.network.weather.passes_datagrams = passes_datagrams;
        for (int step = 0; step < 100; ++step) {
            pair.send(0);
            pair.run_for(100ms);
        }
        EXPECT_EQ(pair.ends[0]->paths(pair.ends[1]->endpoint())[0].state,
                  passes_datagrams ? PathState::up : PathState::tcp_only);
    }
}

TEST(PacketLinks, SpareCopiesDoNotFillTheQueueOfANarrowerSparePath) {
    LinkedPair pair(1, 2);
    Nanos busy_until{};
    pair.network.route = [&](const Packet& packet) -> Nanos {
        if (packet.lan == 0 || packet.from == 1) return 5ms;
        busy_until = std::max(busy_until, pair.scheduler.now()) +
                     static_cast<Nanos::rep>(packet.bytes) * 32us;  // 250 kbit/s
        return busy_until - pair.scheduler.now() + 5ms;
    };
    for (int step = 0; step < 2000; ++step) {
        pair.send(0, 1000);
        pair.run_for(10ms);
    }
    EXPECT_LT((busy_until - pair.scheduler.now()) / 1ms, 5000);
}

TEST(PacketLinks, SendFewPacketsWhenIdleAfterABurstOnAHighLatencyLink) {
    LinkedPair pair(1);
    pair.network.weather = {.delay_min = 40ms, .delay_max = 40ms};
    for (int step = 0; step < 1000; ++step) {
        pair.send(0);
        pair.run_for(1ms);
    }
    pair.run_for(10s);
    const std::uint64_t before = pair.network.frames();
    pair.run_for(10s);
    EXPECT_LT(pair.network.frames() - before, 100U);
}

/// Cuts the network for 500 ms, after a frame from process 0. Calls `midway` 100 ms before the end.
/// Returns the number of packets sent during the outage, and the time from its end to the delivery.
std::pair<std::uint64_t, Nanos> recover_from_outage(
    LinkedPair& pair, const std::function<void()>& midway = [] {}) {
    const std::uint64_t before = pair.network.frames();
    pair.network.cut_lan(0);
    pair.send(0);
    pair.run_for(400ms);
    midway();
    pair.run_for(100ms);
    const std::uint64_t packets = pair.network.frames() - before;
    pair.network.mend_all();
    const int received = pair.received[1];
    Nanos delay{};
    for (; pair.received[1] == received && delay < 1s; delay += 1ms) pair.run_for(1ms);
    return {packets, delay};
}

TEST(PacketLinks, ProbeRapidlyInAnOutageOnlyIfALeaseOrAnElectionDependsOnThem) {
    const auto send_vote = [](LinkedPair& pair) {
        pair.ends[0]->send_ahead(pair.ends[1]->endpoint(), Payload(std::string("0")));
    };
    LinkedPair idle(1);
    const auto [idle_packets, idle_delay] = recover_from_outage(idle);
    EXPECT_LT(idle_delay / 1ms, 150);

    LinkedPair busy(1);
    send_vote(busy);
    for (int entry = 0; entry < 100; ++entry) {
        busy.send(0);
        busy.run_for(20ms);
    }
    const auto [busy_packets, busy_delay] = recover_from_outage(busy);
    EXPECT_LT(busy_delay / 1ms, 15);
    EXPECT_LT(2 * idle_packets, busy_packets);

    LinkedPair electing(1);
    EXPECT_LT(recover_from_outage(electing, [&] { send_vote(electing); }).second / 1ms, 15);
}

TEST(PacketLinks, RequestFewAcknowledgementsForSpareCopies) {
    LinkedPair pair(1, 2);
    pair.network.weather = {.delay_min = 110ms, .delay_max = 110ms};
    for (const auto& end : pair.ends) end->begin_turn(Timing::riaps());
    int empty_datagrams = 0;
    const auto exchange_frames = [&](int count) {
        for (int step = 0; step < count; ++step) {
            for (const Node from : {0U, 1U}) pair.send(from, 200);
            pair.run_for(50ms);
        }
    };
    exchange_frames(400);
    pair.network.route = [&](const Packet& packet) -> Nanos {
        if (packet.is_datagram && packet.lan == 0 && packet.from == 0) ++empty_datagrams;
        return 110ms;
    };
    exchange_frames(200);
    EXPECT_LT(empty_datagrams, 80);
}

TEST(PacketLinks, ReportPossibleCongestionUntilALargeFrameIsAcknowledged) {
    LinkedPair pair(1);
    const std::string& peer = pair.ends[1]->endpoint();
    pair.send(0, 20'000);
    pair.ends[0]->flush();
    EXPECT_FALSE(pair.ends[0]->is_held_up(peer));
    EXPECT_TRUE(pair.ends[0]->may_be_held_up(peer));
    pair.run_for(100ms);
    EXPECT_FALSE(pair.ends[0]->may_be_held_up(peer));
}

TEST(PacketLinks, DeliverAfterAnOutageOnlyWhenTcpRetransmitsIfUdpIsBlocked) {
    for (const auto& [outage, arrival] :
         {std::pair{10ms, 200ms}, {500ms, 820ms}, {1000ms, 1650ms}}) {
        LinkedPair pair(1);
        pair.network.weather.passes_datagrams = false;
        pair.run_for(5s);
        pair.network.cut_lan(0);
        pair.scheduler.after(outage, [&] { pair.network.mend_all(); });
        pair.send(0);
        pair.run_for(arrival);
        EXPECT_EQ(pair.received[1], 0);
        pair.run_for(50ms);
        EXPECT_EQ(pair.received[1], 1);
    }
}

TEST(LinkOrderChecker, AcceptsAnOutOfOrderFrameOnlyFromAReplacedConnectionAndOnlyOnce) {
    const auto deliver = [](std::initializer_list<std::pair<const char*, unsigned>> frames) {
        LinkedPair pair(1);
        LinkOrder order(pair.network);
        pair.send(0);
        pair.send(0);
        for (const auto& [text, connection] : frames)
            pair.network.delivered(1, 2, {Payload(std::string(text)), connection});
    };
    EXPECT_NO_THROW(deliver({{"1", 2}, {"0", 1}}));
    EXPECT_THROW(deliver({{"1", 2}, {"0", 2}}), RuleBroken);
    EXPECT_THROW(deliver({{"0", 2}, {"0", 1}}), RuleBroken);
    EXPECT_THROW(deliver({{"7", 2}}), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim
