// Runs three members on simulated packet networks, and records what their components observe.
#pragma once

#include <algorithm>
#include <array>

#include "quorate/testing.h"

namespace quorate::testing {

using namespace std::chrono_literals;

struct PlantOptions {
    Timing timing = Timing::lan();
    /// If true, the leader publishes to a Mirror at 1 kHz, and each member sends 20 ordered
    /// messages and requests 4 votes a second.
    bool busy = true;
    bool one_down = false;
    bool datagrams = true;
    std::size_t networks = 1;
    std::uint64_t seed = 1;
};

class Plant {
public:
    struct Observed {
        int cycles = 0;
        int cycles_with_lease = 0;
        int evictions = 0;
        int failures = 0;  ///< failed requests and lost messages
        std::vector<Duration> commit_times;
        std::vector<Duration> mirror_ages;

        double lease_percent() const { return 100.0 * cycles_with_lease / cycles; }
    };

    explicit Plant(const PlantOptions& options)
        : cluster({.seed = options.seed, .networks = options.networks}), options_(options) {
        lose_one_in(0);
        for (const char* name : {"a", "b", "c"}) {
            add_member(cluster.add({.component = name}));
            cluster.run_for(3300us);  // so that the members' loops are out of phase
        }
        cluster.elect(cluster.hosts().front());
        cluster.run_for(100ms);
        if (options.one_down) cluster.crash(cluster.hosts().back());
        cluster.every(1ms, [this] {
            ++seen.cycles;
            seen.cycles_with_lease += cluster.leader() != nullptr ? 1 : 0;
        });
        cluster.run_for(1s);
        seen = {};
    }
    /// The delay is that of a bridge between network namespaces.
    void lose_one_in(std::uint32_t packets) {
        cluster.set_network({10us, 50us, packets, options_.datagrams});
    }
    void black_out(Duration time) {
        cluster.cut_network(0);
        cluster.run_for(time);
        cluster.heal();
    }
    Group& member(std::size_t index) const {
        return *cluster.hosts()[index].get().get_group("plant", "A");
    }

    Observed seen;
    Cluster cluster;

private:
    void add_member(Coordinator& host) {
        Group& group = host.join_group("plant", "A", {.timing = options_.timing});
        group.on_member_left([this](const MemberLeft&) { ++seen.evictions; });
        group.on_messages_lost([this](const MessagesLost&) { ++seen.failures; });
        group.on_vote_request([&](const VoteRequest& vote) { group.send_vote(vote.poll, true); });
        if (!options_.busy) return;
        using Block = std::array<Duration, 32>;
        const auto mirror = std::make_shared<Mirror>(group, "block", sizeof(Block));
        cluster.every(host, 1ms, [this, mirror] {
            Block block = {cluster.now()};
            const auto bytes = std::as_writable_bytes(std::span(block));
            if (!mirror->publish(bytes) && mirror->read(bytes))
                seen.mirror_ages.push_back(cluster.now() - block[0]);
        });
        cluster.every(host, 50ms, [this, &group] {
            group.send_ordered("set point", [this, start = cluster.now()](const RequestDone& done) {
                if (done.ok()) return seen.commit_times.push_back(cluster.now() - start);
                ++seen.failures;
            });
        });
        cluster.every(host, 250ms, [this, &group] {
            group.request_vote("open", {}, {}, [this](const VoteResult& result) {
                seen.failures += result.yes() ? 0 : 1;
            });
        });
    }

    const PlantOptions options_;
};

inline double percentile_ms(std::vector<Duration> times, std::size_t percent) {
    std::ranges::sort(times);
    return times.at((times.size() - 1) * percent / 100) / 1.0ms;
}

}  // namespace quorate::testing
