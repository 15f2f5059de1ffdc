// Three members with disks that the test can stall. A stalled disk delays only the acknowledgement
// of unwritten entries.
#include <array>
#include <memory>
#include <utility>

#include "lone_loop.h"

namespace quorate::group {
namespace {

constexpr std::size_t members = 3;

std::string place_at(std::size_t place) {
    return "tcp://10.0.2." + std::to_string(place + 1) + ":5601";
}

/// Completes writes immediately, unless `held` is set.
struct HeldUpDisk final : io::LogStore {
    bool held = false;
    std::uint64_t begun = 0;
    std::uint64_t told = 0;

    void write(std::uint64_t number, Write) override { begun = number; }
    void compact(std::shared_ptr<const raft::Snapshot>) override {}
    void store_age(const io::Age&) override {}
    std::vector<io::Written> take() {
        if (held || begun == told) return {};
        return {{told = begun, {}}};
    }
};

/// A fake transport that collects sent frames, for step() to deliver.
struct Wires final : io::Transport {
    explicit Wires(std::size_t place) : own(place_at(place)) {}
    const std::string own;
    std::vector<std::pair<std::string, Payload>> sent;

    bool send(const std::string& endpoint, io::OutgoingFrame frame) override {
        sent.emplace_back(endpoint, frame.whole());
        return true;
    }
    void close(const std::string&) override {}
    void close_others(const std::function<bool(const std::string&)>&) override {}
    void probe(const std::string&) override {}
    void announce(Payload) override {}
    const std::string& endpoint() const override { return own; }
};

class SlowDisks : public ::testing::Test {
protected:
    struct Place {
        Place(std::size_t number, HandClock& clock) : wire(number) {
            LoopOptions options;
            options.group = group_name;
            options.spec = {.size = members, .durable = true};
            options.name = "relay " + std::to_string(number);
            options.seed = number + 1;
            for (std::size_t i = 0; i < members; ++i) {
                if (i != number) options.member.seeds.push_back(place_at(i));
            }
            loop = std::make_unique<GroupLoop>(options, clock, wire, component, alarm, &disk);
        }
        HeldUpDisk disk;
        Wires wire;
        Component component;
        NoAlarm alarm;
        std::unique_ptr<GroupLoop> loop;
        io::Inputs inputs;
    };
    SlowDisks() {
        for (std::size_t i = 0; i < members; ++i) places[i] = std::make_unique<Place>(i, clock);
    }
    void step() {
        clock.moment.pass(1ms);
        for (auto& place : places) {
            place->inputs.written = place->disk.take();
            place->loop->turn(place->inputs);
            place->inputs.clear();
        }
        for (auto& place : places) {
            for (auto& [endpoint, frame] : std::exchange(place->wire.sent, {})) {
                for (auto& to : places) {
                    if (to->wire.own != endpoint) continue;
                    to->inputs.arrived.emplace_back(io::FrameArrived{std::move(frame), 1, {}});
                    break;
                }
            }
        }
    }
    bool run_until(const std::function<bool()>& condition) {
        for (int i = 0; i < 20'000 && !condition(); ++i) step();
        return condition();
    }
    Place* find_leader() {
        for (auto& place : places) {
            const bool leads = place->loop->raft() && place->loop->raft()->established();
            if (leads && place->loop->raft()->configuration().voters.size() == members) {
                return place.get();
            }
        }
        return nullptr;
    }
    HandClock clock;
    std::array<std::unique_ptr<Place>, members> places;
};

TEST_F(SlowDisks, stalled_disks_on_a_majority_delay_commits_but_cause_no_election) {
    ASSERT_TRUE(run_until([&] { return find_leader() != nullptr; }));
    Place& leader = *find_leader();
    const raft::Term term = leader.loop->raft()->term();
    for (auto& place : places) place->disk.held = place.get() != &leader;
    const raft::Index before = leader.loop->raft()->commit_index();
    for (int i = 0; i < 5'000; ++i) {
        // Keep proposing, so that every Append carries an entry.
        if (i % 20 == 0) leader.inputs.commands = {io::SendOrdered{1u + i / 20u, Payload("more")}};
        step();
        ASSERT_EQ(find_leader(), &leader) << "after " << i << " ms";
        ASSERT_GT(leader.loop->raft()->lease_until(), clock.moment.elapsed) << i << " ms";
    }
    EXPECT_EQ(leader.loop->raft()->commit_index(), before) << "nothing is there yet";
    for (auto& place : places) place->disk.held = false;
    const auto heard = [&] { return leader.component.all<Message>().size() == 250; };
    EXPECT_TRUE(run_until(heard)) << leader.component.all<Message>().size();
    EXPECT_EQ(leader.loop->raft()->term(), term);
}

}  // namespace
}  // namespace quorate::group
