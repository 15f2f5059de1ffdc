// Rules of the group's own clock: the true difference between group time and a member's raw clock
// lies within the interval that the member holds; and a new leader goes on no further from the
// former time than it tells. A running member's clock never jumps back behind a time that the
// member knew to have passed, even in another incarnation.
//
// Group time is what the leader's clock makes of it. Its machine's clocks go on when the leader is
// gone, and so the truth does.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <string>

#include "base/group_time.h"
#include "testing/sim/names.h"
#include "testing/sim/sim_clock.h"

namespace quorate::sim {

class GroupTimeHeld {
public:
    /// What `life` knows after a turn, by its machine's clock.
    void knows(Life life, const base::GroupTime& known, bool leads, SimClock& clock);
    /// True time on the timeline that it follows; nothing where no leader was seen to begin it.
    std::optional<Nanos> truth(const base::GroupTime& known) const;
    /// The latest on any timeline of that incarnation.
    Nanos latest(IncarnationId incarnation) const;

private:
    struct Name {
        IncarnationId incarnation;
        std::uint64_t term;
        Nanos strayed;
        auto operator<=>(const Name&) const = default;
    };
    struct Timeline {
        SimClock* clock;
        Nanos offset;  ///< group time less Moment::elapsed
        Nanos now() const { return clock->now().elapsed + offset; }
    };
    static Name name_of(const base::GroupTime& time) {
        return {time.incarnation, time.term, time.strayed};
    }
    void begins(Life life, const base::GroupTime& known, SimClock& clock);

    std::map<Name, Timeline> timelines_;
    std::map<Life, base::GroupTime> known_before_;
    std::map<Life, Nanos> passed_;  ///< the latest lower bound of each member's interval
};

}  // namespace quorate::sim
