#include "tests/sim/world/renumbering.h"

#include <algorithm>
#include <numeric>

namespace quorate::sim {

using namespace std::chrono_literals;

void Renumbering::begin() {
    if (!world_.profile().renumbers) return;
    const Nanos pause = random_.between(1ms, random_.one_in(4) ? 300ms : 8000ms);
    if (world_.scheduler().now() + pause >= world_.profile().chaos) return;
    world_.scheduler().after(pause, [this] {
        strike();
        begin();
    });
}

void Renumbering::strike() {
    const Node machines = world_.machines();
    // Without a beacon, the seed members must keep their addresses.
    const Node first = world_.profile().beacon ? 0 : world_.profile().anchors;
    if (first >= machines) return;
    const bool all = random_.one_in(4);
    const Node one = random_.one_in(2) ? world_.leader().value_or(first)
                                       : first + static_cast<Node>(random_.below(machines - first));
    const auto moves = [&](Node node) { return node >= first && (all || node == one); };
    // The address pool is small, so that machines often get each other's former addresses.
    std::vector<std::uint32_t> free(machines + 2);
    std::iota(free.begin(), free.end(), 1);
    for (Node node = 0; node < machines; ++node) {
        if (!moves(node)) std::erase(free, world_.host(node));
    }
    for (Node node = 0; node < machines; ++node) {
        if (!moves(node)) continue;
        const std::uint32_t host = free[random_.below(free.size())];
        std::erase(free, host);
        if (host != world_.host(node)) world_.renumber(node, host, random_.one_in(2));
    }
}

}  // namespace quorate::sim
