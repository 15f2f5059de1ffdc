// action-spread: measures the time between the first and the last of 5 members that perform the
// same timed action, over 1,000 actions. The members use the group clock, and their machine clocks
// are hours apart. The baseline runs in alternation: 5 other members that share one
// CLOCK_MONOTONIC.
#include <algorithm>

#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/samples.h"

namespace quorate::bench {

namespace {

constexpr std::size_t members = 5;
constexpr int turns = 10;
constexpr int actions_a_turn = 100;
constexpr std::int64_t between_ns = 10'000'000;
/// How long before the first action's scheduled time the actions are requested.
constexpr std::int64_t lead_ns = 2'500'000'000;

/// Returns, for each action, the time between the earliest and the latest member.
Samples spread_of(const std::vector<Samples>& each) {
    Samples spreads;
    for (std::size_t action = 0; action < actions_a_turn; ++action) {
        const auto earlier = [&](const Samples& a, const Samples& b) {
            return a.at(action) < b.at(action);
        };
        const auto [first, last] = std::minmax_element(each.begin(), each.end(), earlier);
        spreads.add(last->at(action) - first->at(action));
    }
    return spreads;
}

struct Spreads {
    Samples acts;    ///< spread of the times at which the members' threads woke up
    Samples clocks;  ///< spread of the times at which their clocks reached the scheduled time
};

void meet(Ensemble& group, Spreads& into) {
    group.following().say("meet " + std::to_string(actions_a_turn) + ' ' + std::to_string(lead_ns) +
                          ' ' + std::to_string(between_ns));
    std::vector<Samples> acted;
    std::vector<Samples> shown;
    for (std::size_t i = 0; i < group.size(); ++i) {
        Process& member = group.member(i);
        member.say("met " + std::to_string(actions_a_turn));
        acted.push_back(Samples::parse(member.expect("met", burst_bound)));
        shown.push_back(Samples::parse(member.expect("shown", burst_bound)));
        if (acted.back().size() != actions_a_turn) {
            throw Failed("a member performed " + std::to_string(acted.back().size()) + " of " +
                         std::to_string(actions_a_turn) + " timed actions");
        }
    }
    into.acts.add(spread_of(acted));
    into.clocks.add(spread_of(shown));
}

void tell(const Report& report, const char* name, const Samples& ours, const Samples& baseline) {
    Figure figure{.name = name, .baseline = "5 members that share one CLOCK_MONOTONIC"};
    ours.describe(figure);
    figure.baseline_p50_us = baseline.median_us();
    report(figure);
}

}  // namespace

void measure_action_spread(const Profile& profile, const Report& report) {
    Ensemble apart(members, profile.timing, MemberMode::clocks_apart);
    Ensemble together(members, profile.timing, MemberMode::usual);
    apart.await_settled();
    together.await_settled();
    Spreads by_group;
    Spreads by_one_clock;
    for (int turn = 0; turn < turns; ++turn) {
        meet(apart, by_group);
        meet(together, by_one_clock);
    }
    tell(report, "action-spread", by_group.acts, by_one_clock.acts);
    tell(report, "action-spread/clocks", by_group.clocks, by_one_clock.clocks);
    Figure baseline{.name = "action-spread/monotonic",
                    .baseline = "none: this is the baseline of the first row"};
    by_one_clock.acts.describe(baseline);
    report(baseline);
}

}  // namespace quorate::bench
