// A mirror takes only what the log leaves of a slow link, and is not held back on a good one.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "group/core/context.h"
#include "io/mirror_channel.h"
#include "tests/sim/small_world.h"
#include "wire/codec.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// Three members with a mirror of each given size. The lease holder publishes them at 50 Hz, and
/// one follower commits five times a second.
class MirroredGroup : public StartedWorld {
public:
    struct Outcome {
        std::size_t failed = 0;
        Nanos slowest_commit{};
        Nanos oldest_block{};  ///< at the follower, over all mirrors
    };

    MirroredGroup(const Profile& profile, std::uint64_t seed, std::vector<std::size_t> sizes)
        : StartedWorld(profile, seed, 10 * profile.spec.timing.election_max) {
        for (Process* process : world_.processes()) {
            Channels& open = channels_[process->node];
            for (const std::size_t size : sizes) {
                open.push_back(std::make_shared<io::MirrorChannel>(
                    open.size() + 1, "m" + std::to_string(open.size()), size, false));
            }
            process->mailbox.replication().publish_mirrors(open);
            world_.wake_worker(*process);
        }
        run_for(profile.spec.timing.election_min);
        world_.on_event = [this](Process& process, const Event& event) {
            const auto* done = std::get_if<RequestDone>(&event);
            if (done == nullptr || !done->ok() || process.node != follower_) return;
            outcome_.slowest_commit =
                std::max(outcome_.slowest_commit, now() - open_[done->request]);
            open_.erase(done->request);
        };
    }

    /// Limits the follower's links to 1 Mbit/s, with a short queue.
    void slow_down() {
        Network& network = world_.network();
        links_.emplace(network, LinkConditions{.bits_per_second = 1'000'000, .queue = 50ms}, 1);
        network.route = [this, limited = network.route](const Packet& packet) {
            const bool is_slow = packet.from == follower_ || packet.to == follower_;
            return is_slow ? limited(packet) : std::optional<Nanos>(200us);
        };
    }
    void speed_up() { links_.reset(); }
    void close_followers_first_mirror() {
        Channels& open = channels_[follower_];
        open.erase(open.begin());
        Process& follower = *world_.process(follower_);
        follower.mailbox.replication().publish_mirrors(open);
        world_.wake_worker(follower);
    }

    Outcome run_load(Nanos time) {
        outcome_ = {};
        Process& follower = *world_.process(follower_);
        for (Nanos passed{}; passed < time; passed += 20ms) {
            if (passed % 200ms == 0ms) {
                world_.submit(follower, io::SendOrdered{0, Payload("command")});
                open_[follower.last_request] = now();
            }
            publish();
            run_for(20ms);
            for (const auto& channel : channels_[follower_]) {
                const auto block = channel->newest();
                outcome_.oldest_block = std::max<Nanos>(
                    outcome_.oldest_block,
                    block ? follower.clock.now().elapsed - block->published : passed);
            }
        }
        world_.run_until(group::request_timeout, [this] { return open_.empty(); });
        outcome_.failed = std::exchange(open_, {}).size();
        return outcome_;
    }

    void publish() {
        for (Process* process : world_.processes()) {
            if (!process->holds_lease()) continue;
            const GroupStatus& status = process->mailbox.status();
            for (const auto& channel : channels_[process->node]) {
                published_ = channel->last_sequence() + 1;
                channel->own.store({{{status.epoch, status.term}, published_},
                                    process->clock.now().elapsed,
                                    channel->capacity},
                                   content_of(published_));
            }
            world_.wake_worker(*process);
        }
    }

    /// Returns whether each mirror of the follower holds exactly the last published block.
    bool has_last_blocks() {
        return std::ranges::all_of(channels_[follower_], [this](const auto& channel) {
            std::string block(channel->capacity, '\0');
            channel->newest(std::as_writable_bytes(std::span(block)));
            return block == std::string_view(content_of(published_), block.size());
        });
    }

private:
    using Channels = std::vector<std::shared_ptr<io::MirrorChannel>>;

    /// Returns bytes that differ by block and by offset.
    static const char* content_of(std::uint64_t sequence) {
        static const std::string numbers = [] {
            std::string text;
            for (int i = 0; text.size() < 400'000; ++i) text += std::to_string(i);
            return text;
        }();
        return numbers.data() + sequence;
    }
    Nanos now() { return world_.scheduler().now(); }

    const Node follower_ = (world_.leader().value() + 1) % 3;
    std::map<Node, Channels> channels_;
    std::optional<LinkModel> links_;
    std::map<RequestId, Nanos> open_;  ///< the follower's requests, with their start times
    std::uint64_t published_ = 0;
    Outcome outcome_;
};

Profile mirror_profile(std::size_t lans) {
    Profile profile;
    profile.machines = 3;
    profile.lans = lans;
    return profile;
}

void expect_log_first(const std::vector<std::size_t>& sizes, bool is_fast_at_first,
                      Nanos oldest_block, const Profile& profile = mirror_profile(1)) {
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        MirroredGroup plant(profile, seed, sizes);
        if (is_fast_at_first) plant.run_load(200ms);
        plant.slow_down();
        EXPECT_EQ(plant.run_load(3s).failed, 0U);
        const auto steady = plant.run_load(3s);
        EXPECT_EQ(steady.failed, 0U);
        EXPECT_LT(steady.slowest_commit / 1ms, 150);
        EXPECT_LT(steady.oldest_block / 1ms, oldest_block / 1ms);
        EXPECT_TRUE(plant.world().run_until(oldest_block, [&] { return plant.has_last_blocks(); }));
    }
}

// A block of 64 KiB takes 0.55 s, and is replaced when it is twice as old.
TEST(MirrorOnASlowLink, YieldsToTheLogWhenTheLinkSlowsDown) {
    expect_log_first({64 << 10}, true, 1500ms);
}

TEST(MirrorOnASlowLink, YieldsToTheLogIfTheLinkWasNeverFast) {
    expect_log_first({64 << 10}, false, 1500ms);
}

TEST(MirrorOnASlowLink, YieldsToTheLogWithoutDatagrams) {
    Profile profile = mirror_profile(1);
    profile.weather.passes_datagrams = false;
    expect_log_first({64 << 10}, true, 1500ms, profile);
}

TEST(MirrorOnASlowLink, YieldsToTheLogWithSmallBlocks) {
    expect_log_first({4 << 10}, true, 200ms);
}

TEST(MirrorOnASlowLink, YieldsToTheLogWithBlocksThatTakeSeconds) {
    expect_log_first({256 << 10}, false, 6s);
}

TEST(MirrorOnASlowLink, SharesTheLinkWithOtherMirrors) {
    expect_log_first({16 << 10, 16 << 10, 16 << 10, 16 << 10}, false, 2s);
}

TEST(MirrorOnASlowLink, IsFreshAgainWhenTheLinkRecovers) {
    MirroredGroup plant(mirror_profile(1), 1, {64 << 10});
    plant.slow_down();
    plant.run_load(2s);
    plant.speed_up();
    plant.run_load(200ms);
    EXPECT_LT(plant.run_load(200ms).oldest_block / 1ms, 30);
}

TEST(MirrorInPieces, ArrivesDespiteLostAndDuplicatedFrames) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        MirroredGroup plant(mirror_profile(0), seed, {200 << 10, 10 << 10});
        Weather& weather = plant.world().network().weather;
        weather.per_byte = 1us;
        weather.loss_one_in = weather.duplicate_one_in = 8;
        plant.run_load(1s);
        weather.loss_one_in = 0;
        EXPECT_TRUE(plant.world().run_until(5s, [&] { return plant.has_last_blocks(); })) << seed;
    }
}

/// Returns how many frames carry only a part of a block while `plant` runs its load for `time`.
std::size_t count_block_pieces(MirroredGroup& plant, Nanos time) {
    std::size_t pieces = 0;
    plant.world().network().tap = [&](Life, const std::string&, const Payload& bytes) {
        const auto frame = std::get<wire::Frame>(wire::decode(bytes, ""));
        const auto* block = std::get_if<wire::MirrorBlock>(&frame.body);
        pieces += block != nullptr && block->data.size() < block->size;
    };
    plant.run_load(time);
    plant.world().network().tap = nullptr;
    return pieces;
}

TEST(MirrorOnAGoodLink, NeedsOnlyATrialPieceOnALan) {
    MirroredGroup plant(mirror_profile(0), 1, {64 << 10});
    plant.run_load(100ms);
    // Ten blocks go to two followers, in two pieces each.
    EXPECT_LE(count_block_pieces(plant, 200ms), 10U * 2 * 2);
    EXPECT_LT(plant.run_load(200ms).oldest_block / 1ms, 30);
}

TEST(MirrorOnAGoodLink, StaysFreshWhenTheReceiverClosesAnotherMirror) {
    MirroredGroup plant(mirror_profile(0), 1, {64 << 10, 64 << 10});
    plant.run_load(200ms);
    plant.close_followers_first_mirror();
    EXPECT_LT(plant.run_load(1s).oldest_block / 1ms, 100);
}

TEST(MirrorOnAGoodLink, SendsWholeBlocksAfterAPauseOnALongerPath) {
    Profile profile = mirror_profile(0);
    profile.weather.delay_min = profile.weather.delay_max = 5ms;
    MirroredGroup plant(profile, 1, {64 << 10});
    plant.run_load(100ms);
    plant.world().run_for(3s);
    EXPECT_EQ(count_block_pieces(plant, 200ms), 0U);
}

TEST(MirrorOnAGoodLink, DeliversTheLastBlockOfALeaderThatLeaves) {
    MirroredGroup plant(mirror_profile(0), 1, {300 << 10, 300 << 10, 300 << 10});
    World& world = plant.world();
    plant.publish();
    world.submit(*world.process(world.leader().value()), io::LeaveGroup{});
    world.run_for(2s);
    EXPECT_TRUE(plant.has_last_blocks());
}

TEST(MirrorOnAGoodLink, SendsWholeBlocksDespiteJitter) {
    Profile profile = mirror_profile(0);
    profile.spec.timing = Timing::wan();
    profile.weather.delay_min = 20ms;
    profile.weather.delay_max = 60ms;
    MirroredGroup plant(profile, 1, {64 << 10});
    plant.run_load(1s);
    EXPECT_EQ(count_block_pieces(plant, 3s), 0U);
}

TEST(MirrorOnAGoodLink, SendsWholeBlocksAgainAfterTheRouteHasGrownLonger) {
    MirroredGroup plant(mirror_profile(0), 1, {16 << 10});
    plant.run_load(200ms);
    Weather& weather = plant.world().network().weather;
    weather.delay_min = weather.delay_max = 25ms;
    EXPECT_GT(count_block_pieces(plant, 3s), 0U);
    EXPECT_EQ(count_block_pieces(plant, 1s), 0U);
}

}  // namespace
}  // namespace quorate::sim
