#include "tests/sim/world/bursts.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace quorate::sim {

using namespace std::chrono_literals;

void Bursts::begin() {
    const Profile& profile = world_.profile();
    if (!profile.dimensions.runs || profile.chaos <= 1ms) return;
    // The referee checks each entry on each machine.
    constexpr std::size_t checks_per_seed = 4000;
    for (std::size_t requests = 0; requests * profile.machines < checks_per_seed;) {
        std::vector<std::size_t> drawn = draw_sizes();
        requests += drawn.size();
        const Nanos time = random_.between(0ms, profile.chaos - 1ms);
        world_.scheduler().at(time, [this, sizes = std::move(drawn)] { submit(sizes); });
    }
}

/// Returns the data size of each request of a burst. Each power of two is about equally likely as
/// its length.
std::vector<std::size_t> Bursts::draw_sizes() {
    constexpr std::array<std::size_t, 4> size_limits = {16, 16, 200, 2000};
    const std::size_t limit = size_limits.at(random_.below(size_limits.size()));
    const std::uint64_t length_limit = std::uint64_t{2} << random_.below(9);
    const std::uint64_t length = 1 + random_.below(length_limit);
    std::vector<std::size_t> sizes;
    for (std::size_t bytes = 0; sizes.size() < length && bytes < 3 * io::max_run_bytes;) {
        sizes.push_back(1 + random_.below(limit));
        bytes += consensus::ordered_size(sizes.back());
    }
    return sizes;
}

void Bursts::submit(const std::vector<std::size_t>& sizes) {
    const auto any = static_cast<Node>(random_.below(world_.machines()));
    const Node node = random_.one_in(3) ? world_.leader().value_or(any) : any;
    if (!world_.runs(node) || world_.process(node)->leaving) return;
    Process& process = *world_.process(node);
    std::string requests = "registry writes";
    if (world_.profile().has_write_bursts && random_.one_in(2)) {
        for (const std::size_t bytes : sizes) world_.submit(process, draw_write(bytes));
    } else {
        requests = submit_messages(process, sizes);
    }
    ++world_.counters().bursts;
    world_.trace(process.label() + " submits up to " + std::to_string(sizes.size()) + " " +
                 requests);

    // Other faults rarely strike within the round trip in which a run is partly replicated.
    if (!random_.one_in(6)) return;
    const Nanos delay = random_.between(0us, 100us + 2 * world_.profile().weather.delay_max);
    world_.scheduler().after(delay, [this] { faults_.isolate_now(); });
}

std::string Bursts::submit_messages(Process& process, const std::vector<std::size_t>& sizes) {
    const bool as_leader = random_.one_in(process.leads() ? 3 : 16);
    const bool has_commands =
        random_.one_in(2) && replication_.submit_burst(process, sizes, as_leader);
    if (!has_commands) {
        for (const std::size_t bytes : sizes)
            world_.submit(process, workload_.ordered_message(process, bytes, as_leader));
    }
    return std::string(has_commands ? "commands" : "messages") +
           (as_leader ? " as the leader" : "");
}

/// The writes compete for a few nodes, so each outcome depends on the order within the run.
io::SendTransaction Bursts::draw_write(std::size_t bytes) {
    io::SendTransaction write;
    // A change of the identities ends a run.
    if (random_.one_in(200)) write.identities = {"sim:burst"};
    for (std::size_t parts = random_.one_in(8) ? 2 : 1; parts > 0; --parts) {
        const std::string path = "/burst" + std::to_string(random_.below(4));
        const Payload data(std::string(bytes, static_cast<char>('a' + random_.below(26))));
        const std::int64_t version = random_.one_in(4) ? 0 : registry::any_version;
        const std::uint64_t kind = random_.below(8);
        if (kind == 0) {
            write.parts.emplace_back(registry::Remove{path, version});
        } else if (kind < 3) {
            write.parts.emplace_back(registry::Create{.path = path, .data = data});
        } else {
            write.parts.emplace_back(registry::Set{path, data, version});
        }
    }
    return write;
}

}  // namespace quorate::sim
