// Invariants of the group clock: the true offset between group time and a member's raw clock lies
// within the member's estimated interval. A new leader deviates from the previous timeline by no
// more than the error that it reports. A running member's clock never jumps back behind a time that
// the member knew to have passed, even in another incarnation.
//
// The leader's clock defines the true group time. It stays defined after the leader has died,
// because the clocks of the leader's machine keep running.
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
    /// Checks `known`, the group time estimate of process `life`, after a loop iteration. `clock`
    /// is the clock of the process's machine.
    void knows(Life life, const base::GroupTime& known, bool leads, SimClock& clock);
    /// Returns the true group time, read from the leader's clock that `known` estimates. Returns
    /// nullopt if that leader has not been observed.
    std::optional<Nanos> truth(const base::GroupTime& known) const;
    /// Returns the highest current group time among the clocks of all past and present leaders of
    /// `incarnation`.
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
        Nanos offset;  ///< group time minus Moment::elapsed
        Nanos now() const { return clock->now().elapsed + offset; }
    };
    static Name name_of(const base::GroupTime& time) {
        return {time.incarnation, time.term, time.strayed};
    }
    void begins(Life life, const base::GroupTime& known, SimClock& clock);

    std::map<Name, Timeline> timelines_;
    std::map<Life, base::GroupTime> known_before_;
    std::map<Life, Nanos> passed_;  ///< each process's most recent lower bound on group time
};

}  // namespace quorate::sim
