// registry-set, -transaction, -get and -watch: registry operations at the leader of a group of 3.
// The baseline for writes is an ordered message in the same group.
#include "bench/measurements.h"
#include "bench/member/ensemble.h"
#include "bench/rated.h"

namespace quorate::bench {

namespace {

constexpr int bursts = 8;
constexpr const char* an_ordered_message = "an ordered message of the same size in the same group";

/// Runs one burst and adds its result to `outcome`. Returns false if the leader lost leadership.
bool run(Ensemble& members, const std::string& command, Rated& outcome) {
    members.await_settled();
    members.leading().say(command);
    const std::string told = members.leading().expect("ordered", burst_bound);
    if (told == "none") return false;
    outcome.take(told);
    return true;
}

void measure(Ensemble& members, const std::string& name, std::uint64_t outstanding,
             std::size_t parts, const Report& report) {
    const std::string loop = std::to_string(outstanding) + " 250 100";
    Rated ours;
    Rated theirs;
    for (int i = 0, tries = 0; i <= bursts; ++i) {
        if (++tries > 5 * bursts) throw Failed("the group keeps losing its leader");
        Rated with;
        Rated without;
        if (!run(members, "set " + loop + ' ' + std::to_string(parts), with) ||
            !run(members, "ordered " + loop, without)) {
            --i;
            continue;
        }
        if (i == 0) continue;  // The first burst is the warm-up.
        ours.add(with);
        theirs.add(without);
    }
    Figure figure{.name = name, .baseline = an_ordered_message};
    ours.samples.describe(figure);
    figure.baseline_p50_us = theirs.samples.median_us();
    if (outstanding > 1) {
        figure.per_second = median(ours.rates);
        figure.baseline_per_second = median(theirs.rates);
    }
    report(figure);
}

/// Writes a node so that there is data to read, runs `command` at the leader, and returns the
/// leader's samples as a Figure.
Figure sample(Ensemble& members, const std::string& name, const std::string& command,
              const char* baseline) {
    Rated warm;
    while (!run(members, "set 1 50 100 1", warm)) continue;
    members.leading().say(command);
    Figure figure{.name = name, .baseline = baseline};
    Samples::parse(members.leading().expect("samples", burst_bound)).describe(figure);
    return figure;
}

}  // namespace

void measure_registry_set(const Profile& profile, const Report& report) {
    Ensemble members(3, profile.timing);
    measure(members, "registry-set", 1, 1, report);
    measure(members, "registry-set/64", 64, 1, report);
}

void measure_registry_transaction(const Profile& profile, const Report& report) {
    Ensemble members(3, profile.timing);
    measure(members, "registry-transaction", 1, 10, report);
}

void measure_registry_get(const Profile& profile, const Report& report) {
    Ensemble members(3, profile.timing);
    report(sample(members, "registry-get", "read 200",
                  "none: a read needs no message or system call"));
}

void measure_registry_watch(const Profile& profile, const Report& report) {
    Ensemble members(3, profile.timing);
    Figure figure = sample(members, "registry-watch", "watch 1000 300", "the same with one view");
    figure.baseline_p50_us = sample(members, "registry-watch", "watch 1 300", "").p50_us;
    report(figure);
}

}  // namespace quorate::bench
