#include "tests/sim/rules/group_time_held.h"

#include <algorithm>

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

void GroupTimeHeld::knows(Life life, const base::GroupTime& known, bool leads, SimClock& clock) {
    if (!known.has_begun()) return;
    if (leads && !timelines_.contains(name_of(known))) begins(life, known, clock);
    known_before_[life] = known;
    const base::Moment now = clock.now();
    const std::optional<Nanos> error = known.error_at(now);
    Nanos& passed = passed_[life];
    if (known.read(now.raw) < passed - base::GroupTime::longest_standstill) {
        broken("the group clock never jumps back at a running member",
               "process " + std::to_string(life) + " reads " + seconds(known.read(now.raw)) +
                   " s after " + seconds(passed) + " s");
    }
    if (error) passed = known.read(now.raw) - *error;
    const std::optional<Nanos> true_time = truth(known);
    if (!error || !true_time) return;
    const Nanos off = known.read(now.raw) - *true_time;
    if (std::chrono::abs(off) > *error) {
        broken("group time lies within the interval that a member holds",
               "process " + std::to_string(life) + " is off by " + std::to_string(off.count()) +
                   " ns, and says " + std::to_string(error->count()));
    }
}

void GroupTimeHeld::begins(Life life, const base::GroupTime& known, SimClock& clock) {
    const base::Moment now = clock.now();
    const Nanos reading = known.read(now.raw);
    timelines_[name_of(known)] = {&clock, reading - now.elapsed};
    const auto before = known_before_.find(life);
    if (before == known_before_.end() || before->second.incarnation != known.incarnation) return;
    const std::optional<Nanos> former = truth(before->second);
    const Nanos told = known.error_accumulated_since(before->second.strayed);
    if (former && std::chrono::abs(reading - *former) > told) {
        broken("a new leader tells how far from the former time it goes on",
               "process " + std::to_string(life) + " is off by " +
                   std::to_string((reading - *former).count()) + " ns, and tells " +
                   std::to_string(told.count()));
    }
}

std::optional<Nanos> GroupTimeHeld::truth(const base::GroupTime& known) const {
    const auto found = timelines_.find(name_of(known));
    if (found == timelines_.end()) return std::nullopt;
    return found->second.now();
}

Nanos GroupTimeHeld::latest(IncarnationId incarnation) const {
    Nanos latest{0};
    for (auto each = timelines_.lower_bound({incarnation, 0, Nanos{0}});
         each != timelines_.end() && each->first.incarnation == incarnation; ++each) {
        latest = std::max(latest, each->second.now());
    }
    return latest;
}

}  // namespace quorate::sim
