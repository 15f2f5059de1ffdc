#include "apps/serve/ensemble_timing.h"

#include <algorithm>
#include <chrono>

#include "support/option_table.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

using namespace std::chrono_literals;

/// GroupSpec::refound_after bounds election_max, and must be equal on servers of all releases.
constexpr Duration max_election_timeout = *GroupSpec{}.refound_after;
constexpr Duration max_peer_timeout(support::find_option("peer-timeout-ms")->range.max);

}  // namespace

Timing timing_of_ticks(Duration tick, std::uint32_t sync_limit) {
    Timing timing;
    // A short tick is meant for short sessions. Elections as short would not outlast a disk sync.
    timing.election_max = std::clamp(tick, timing.election_max, max_election_timeout);
    timing.election_min = std::chrono::floor<std::chrono::milliseconds>(timing.election_max / 2);
    const Duration limit =
        sync_limit > max_peer_timeout / tick ? max_peer_timeout : sync_limit * tick;
    timing.peer_timeout = std::max({limit, timing.peer_timeout, 2 * timing.election_max});
    return timing;
}

void add_timing_options(po::options_description& described) {
    const auto text = [] { return po::value<std::string>(); };
    // clang-format off
    described.add_options()
        ("profile", text(), "timing preset in place of tickTime and syncLimit: rt, lan, wan or riaps; the next four options override it")
        ("heartbeat-ms", text(), "interval between the leader's heartbeats, in ms (default: 50)")
        ("election-min-ms", text(), "minimum election timeout, in ms (default: half of tickTime)")
        ("election-max-ms", text(), "maximum election timeout, in ms, up to 10000 (default: tickTime)")
        ("peer-timeout-ms", text(), "evict a server after this many ms without a message from it (default: syncLimit times tickTime)");
    // clang-format on
}

bool check_timing_options(const Values& values, const Timing& timing) {
    bool is_stated = values.has("profile") || values.has("peer-timeout-ms");
    for (const char* option : {"heartbeat-ms", "election-min-ms", "election-max-ms"}) {
        if (values.has(option)) number_in(values, option, 1, max_election_timeout / 1ms);
        is_stated |= values.has(option);
    }
    refuse_problem(find_problem(GroupSpec{.timing = timing}));
    return is_stated;
}

std::string retime_arguments(const Timing& timing) {
    std::string text;
    for (const Duration time :
         {timing.heartbeat, timing.election_min, timing.election_max, timing.peer_timeout})
        text += (text.empty() ? "" : " ") + std::to_string(time / 1ms);
    return text;
}

}  // namespace quorate::apps
