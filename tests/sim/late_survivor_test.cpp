// Tests, under all checkers, how restarted members of a volatile group meet the last copy of its
// state, and how they use their stored epochs.
#include <gtest/gtest.h>

#include "group/core/group_state.h"
#include "tests/sim/rules/state_accounted.h"
#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"
#include "wire/codec.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

struct EpochFileInMemory final : support::AsyncFile {
    const std::string& path() const override { return name; }
    const std::optional<std::string>& initial_content() const override { return content; }
    const std::vector<std::string>& former_contents() const override { return former; }
    void write(std::string bytes) override {
        if (result == 0) content = std::move(bytes);
    }
    std::optional<int> outcome() override { return result; }

    std::string name = "epoch";
    std::optional<std::string> content;
    std::vector<std::string> former;
    std::optional<int> result = 0;
};

/// Nodes 0 to 2 are the members, and node 3 is an observer if there is one.
struct RebootedTrio : SmallWorld {
    RebootedTrio(bool has_observer, std::uint64_t seed) : RebootedTrio(trio(has_observer), seed) {}
    RebootedTrio(const Profile& profile, std::uint64_t seed) : SmallWorld(profile, seed) {
        world_.configure = [this](Node node, group::LoopOptions& options) {
            options.member.keeps_lease = node == 1;
            options.epoch_file =
                files.try_emplace(node, std::make_shared<EpochFileInMemory>()).first->second;
        };
        world_.on_event = [this](Process& process, const Event& event) {
            const auto* done = std::get_if<RequestDone>(&event);
            if (done != nullptr && done->ok() && process.node == 1) ++acknowledged;
        };
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(2s);
        create(0, "/old");
        run_for(1s);
    }
    static Profile trio(bool has_observer) {
        Profile profile = group_of(3);
        profile.observers = has_observer ? 1 : 0;
        profile.machines += profile.observers;
        return profile;
    }
    World& world() { return world_; }
    void create(Node node, const std::string& path, std::size_t bytes = 0) {
        io::SendTransaction change;
        change.parts.emplace_back(
            registry::Create{.path = path, .data = Payload(std::string(bytes, 'x'))});
        world_.submit(*world_.process(node), std::move(change));
    }
    /// Cuts the power of all nodes but `survivor`, and restarts them out of its reach.
    void reboot_all_but(Node survivor) {
        for (Node node = 0; node < world_.machines(); ++node) {
            if (node == survivor) continue;
            world_.power_off(node);
            world_.network().cut(node, survivor);
            world_.network().cut(survivor, node);
        }
        run_for(2s);
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
    }
    std::size_t holders_of(const std::string& path) {
        return static_cast<std::size_t>(
            std::ranges::count_if(world_.processes(), [&](const Process* process) {
                return process->mailbox.registry().find(path) != nullptr;
            }));
    }

    std::map<Node, std::shared_ptr<EpochFileInMemory>> files;
    int acknowledged = 0;  ///< the successful requests of node 1
};

TEST(LateSurvivor, IsAdoptedWheneverItReturnsAroundTheFounding) {
    for (const bool is_observer : {false, true}) {
        for (std::uint64_t seed = 0; seed < 16; ++seed) {
            RebootedTrio trio(is_observer, seed);
            trio.reboot_all_but(is_observer ? 3 : 0);
            trio.world().run_for(seed * 60ms);
            trio.world().network().mend_all();
            trio.world().run_for(5s);
            EXPECT_EQ(trio.holders_of("/old"), trio.world().machines()) << is_observer << seed;
        }
    }
}

TEST(LateSurvivor, NeverCostsAWriteThatRacesWithItsReturn) {
    std::set<int> outcomes;
    for (std::uint64_t seed = 0; seed < 30; ++seed) {
        const bool is_observer = seed % 2 == 0;
        RebootedTrio trio(is_observer, seed);
        World& world = trio.world();
        trio.reboot_all_but(is_observer ? 3 : 0);
        world.run_for(2s);
        const IncarnationId empty = world.process(1)->incarnation();
        // Write at one of the first frames after the return, or at the reset itself.
        std::uint64_t frames_left = 2 * seed;
        bool has_written = false;
        world.on_turned = [&](Process&) {
            if (has_written || (frames_left > 0 && world.process(2)->incarnation() == empty))
                return;
            has_written = true;
            trio.create(1, "/new");
        };
        world.on_frame = [&](Process&, const wire::Header& header) {
            if (header.incarnation != empty && frames_left > 0) --frames_left;
        };
        world.network().mend_all();
        world.run_for(5s);
        outcomes.insert(trio.acknowledged);
        EXPECT_EQ(trio.holders_of(trio.acknowledged > 0 ? "/new" : "/old"), world.machines())
            << seed;
    }
    EXPECT_EQ(outcomes, (std::set{0, 1}));
}

TEST(LateSurvivor, IsAwaitedWhileOneFounderFetchesItsStateOverASlowLink) {
    for (Node near = 0; near < 3; ++near) {
        RebootedTrio trio(true, near);
        World& world = trio.world();
        trio.create(0, "/map", 900'000);
        world.run_for(1s);
        trio.reboot_all_but(3);
        world.network().weather.per_byte = 3us;
        world.network().mend(near, 3);
        world.network().mend(3, near);
        world.run_for(20s);
        EXPECT_EQ(trio.holders_of("/map"), 4U) << near;
    }
}

TEST(LateSurvivor, IsNotAdoptedIfMembersWithoutSeatsCouldFoundBesideTheVoters) {
    Profile profile = RebootedTrio::trio(false);
    profile.spec.size = profile.machines = 7;
    profile.spec.max_voters = 3;
    RebootedTrio group(profile, 1);
    group.reboot_all_but(0);
    group.world().run_for(3s);
    const IncarnationId working = group.world().process(1)->incarnation();
    group.world().network().mend_all();
    group.world().run_for(5s);
    EXPECT_EQ(group.world().process(0)->incarnation(), working);
}

/// Node 0 carries "/old" into a new incarnation, and appends "/new" there before the first commit.
/// The others acknowledge that, and restart. The test runs the loop of node 0 step by step, so that
/// one iteration gets both these acknowledgements and the HelloReplies of the new processes.
struct HeirBeforeFirstCommit : RebootedTrio {
    explicit HeirBeforeFirstCommit(std::uint64_t seed) : RebootedTrio(false, seed) {
        world_.dismiss_referee();
        found_again();
        world_.on_event = [this](Process& process, const Event& event) {
            if (process.node != 0) return;
            const auto* done = std::get_if<RequestDone>(&event);
            if (done != nullptr && done->ok()) ++acknowledged;
            if (const auto* found = std::get_if<GroupReset>(&event)) reset = *found;
        };
        create(0, "/new");
        step_while_holding(false);
        for (const Node node : {1U, 2U}) {
            world_.kill(node);
            world_.start(node);
        }
        step_while_holding(true);
    }
    Process& heir() { return *world_.process(0); }
    std::optional<wire::Frame> frame_in(const io::TransportEvent& event) const {
        const auto* arrived = std::get_if<io::FrameArrived>(&event);
        if (arrived == nullptr) return std::nullopt;
        return std::get<wire::Frame>(wire::decode(arrived->bytes, world_.group()));
    }
    /// Runs one iteration with all held frames, and then lets the world run freely again.
    void release() {
        ASSERT_NE(heir().loop->raft(), nullptr);
        ASSERT_EQ(heir().loop->raft()->commit_index(), group::CarriedState::index);
        heir().inputs.arrived.insert(heir().inputs.arrived.begin(), held.begin(), held.end());
        world_.resume(0);
        run_for(0s);
        world_.network().mend_all();
    }

    std::vector<io::TransportEvent> held;
    std::optional<GroupReset> reset;

private:
    /// Ends with node 0 paused, directly after it has founded the incarnation.
    void found_again() {
        const IncarnationId former = heir().incarnation();
        world_.kill(1);
        world_.kill(2);
        run_for(500ms);
        // In isolation, the new processes pass their startup wait, and cannot found on their own.
        for (const Node node : {1U, 2U}) {
            for (const Node other : {0U, 3 - node}) world_.network().cut(node, other);
            world_.start(node);
        }
        run_for(1s);
        world_.on_turned = [&](Process& process) {
            if (process.node == 0 && process.leads() && process.incarnation() != former)
                world_.pause(0);
        };
        for (const Node node : {1U, 2U}) world_.network().mend(node, 0);
        for (int ms = 0; ms < 5000 && !world_.stopped(0); ++ms) run_for(1ms);
        world_.on_turned = {};
    }
    void step_while_holding(bool holds_hello_replies) {
        const auto is_held = [&](const io::TransportEvent& event) {
            const auto frame = frame_in(event);
            if (!frame) return false;
            if (std::holds_alternative<wire::HelloReply>(frame->body)) return holds_hello_replies;
            const auto* body = std::get_if<wire::RaftFrame>(&frame->body);
            const auto* reply = body ? std::get_if<raft::AppendReply>(&body->message) : nullptr;
            return reply != nullptr && reply->match > group::CarriedState::index;
        };
        for (int ms = 0; ms < 15; ++ms) {
            world_.resume(0);
            run_for(0s);
            world_.pause(0);
            run_for(1ms);
            for (io::TransportEvent& event : std::exchange(heir().inputs.arrived, {}))
                (is_held(event) ? held : heir().inputs.arrived).push_back(std::move(event));
        }
    }
};

TEST(FirstCommit, IsCarriedOverIfTheSameIterationLosesTheQuorum) {
    int resets = 0;
    for (std::uint64_t seed = 0; seed < 4; ++seed) {
        HeirBeforeFirstCommit trio(seed);
        trio.world().run_for(Timing().heartbeat + 5ms);  // The heartbeat checks the quorum.
        ASSERT_NO_FATAL_FAILURE(trio.release()) << seed;
        if (!trio.reset) continue;
        ++resets;
        EXPECT_EQ(trio.acknowledged, 1) << seed;
        trio.world().run_for(5s);
        EXPECT_EQ(trio.holders_of("/new"), 3U) << seed;
    }
    EXPECT_GT(resets, 0);
}

TEST(FirstCommit, DropsTheFormerStateIfARivalPrevailsInTheSameIteration) {
    int resets = 0;
    for (std::uint64_t seed = 0; seed < 4; ++seed) {
        HeirBeforeFirstCommit trio(seed);
        // Turn the new processes into the lease holders of a rival that has won the split.
        for (io::TransportEvent& event : trio.held) {
            wire::Frame frame = *trio.frame_in(event);
            auto* reply = std::get_if<wire::HelloReply>(&frame.body);
            if (reply == nullptr || reply->standing.incarnation) continue;
            wire::Standing& rival = reply->standing;
            rival.incarnation = frame.header.incarnation = IncarnationId{7, 7};
            rival.epoch = trio.heir().mailbox.status().epoch;
            rival.quorum = rival.lease = true;
            rival.leader = frame.header.sender;
            rival.leader_endpoint = reply->self.endpoint;
            rival.seniority = wire::Seniority{.size = 3, .verdict = wire::Verdict::stays};
            std::get<io::FrameArrived>(event).bytes = wire::encode(frame);
        }
        ASSERT_NO_FATAL_FAILURE(trio.release()) << seed;
        if (!trio.reset) continue;
        ++resets;
        EXPECT_FALSE(trio.reset->carries_state) << seed;
    }
    EXPECT_GT(resets, 0);
}

TEST(StateAccounted, DetectsARegistryThatVanishesWithoutALogLine) {
    RebootedTrio trio(false, 1);
    const Process& process = *trio.world().process(0);
    StateAccounted rule;
    rule.abandons_registry(process.life);
    EXPECT_EQ(violated_rule([&] { StateAccounted(rule).joined(process, false); }),
              "no state is discarded in silence");
    rule.logged(process.life, "discarding this member's state");
    EXPECT_EQ(violated_rule([&] { rule.joined(process, false); }), "none");
}

TEST(StoredEpoch, OneIntactFileRaisesTheTokensAfterAPowerCutWithWrongClocks) {
    RebootedTrio trio(false, 1);
    World& world = trio.world();
    trio.files.at(1)->result = ENOSPC;
    trio.files.at(2)->result = std::nullopt;  // a disk that hangs
    for (int cuts = 0; cuts < 3; ++cuts) {
        const std::uint64_t before = world.process(0)->mailbox.status().epoch;
        trio.files.at(1)->content = "99999999999999999999\n";
        trio.files.at(2)->content = "1";
        EpochFileInMemory& intact = *trio.files.at(0);
        if (cuts == 1) intact.former = {*std::exchange(intact.content, std::nullopt)};
        for (Node node = 0; node < 3; ++node) {
            world.power_off(node);
            world.clock(node).step_realtime(-1h);
        }
        world.run_for(1s);
        for (Node node = 0; node < 3; ++node) world.start(node);
        world.run_for(2s);
        EXPECT_EQ(world.process(0)->mailbox.status().epoch, before + 1);
        EXPECT_TRUE(std::ranges::any_of(world.processes(), &Process::holds_lease));
    }
}

}  // namespace
}  // namespace quorate::sim
