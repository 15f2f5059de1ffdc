// What this member has promised that outlives an incarnation, or was promised outside of any (rule
// 5). Times are of Moment::raw, which no time daemon slews.
//
//   promises.accept(founding, end);   // outside: backs that founding, and nobody else until then
//   promises.back(incarnation, end);  // on leaving one: what its replica had promised
//   promises.withheld_in(incarnation, own);
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "quorate/id.h"

namespace quorate::group {

class Promises {
public:
    // ---- the last backing that was promised ----
    void back(IncarnationId incarnation, base::Nanos end) {
        to_ = incarnation;
        until_ = end;
    }
    base::Nanos until() const { return until_; }
    /// Somebody else was promised it, for longer than now.
    bool keeps_from(IncarnationId founding, const base::Moment& now) const {
        return until_ > now.raw && to_ != founding;
    }

    // ---- the wait after a start ----
    /// A former life of this process may have promised its backing up to `end`, or up to
    /// a later one that was told before.
    void withhold(base::Nanos end) {
        if (!founded_by_all_) withhold_until_ = std::max(withhold_until_, end);
    }
    /// All have accepted a founding: whatever was promised before, nobody leads by it.
    void stop_withholding(const base::Moment& now) {
        withhold_until_ = std::min(withhold_until_, now.raw);
        founded_by_all_ = true;
    }
    bool withholds(const base::Moment& now) const { return now.raw < withhold_until_; }
    base::Nanos withhold_until() const { return withhold_until_; }
    /// Until when a replica of `incarnation` backs nobody, if `own` is all that its life asks for.
    base::Nanos withheld_in(IncarnationId incarnation, base::Nanos own) const {
        return to_ == incarnation ? own : std::max(own, until_);
    }

    // ---- the founding that this very life has accepted, while it is outside ----
    void accept(IncarnationId founding, base::Nanos end) {
        back(founding, end);
        accepted_ = founding;
    }
    bool has_accepted(IncarnationId founding) const { return accepted_ == founding; }
    void forget_founding() { accepted_ = {}; }

    // ---- epochs only grow ----
    void heard_of(std::uint64_t epoch) { highest_epoch_ = std::max(highest_epoch_, epoch); }
    std::uint64_t highest_epoch() const { return highest_epoch_; }

private:
    IncarnationId to_;
    base::Nanos until_ = base::long_ago;
    base::Nanos withhold_until_ = base::long_ago;
    bool founded_by_all_ = false;
    IncarnationId accepted_;
    std::uint64_t highest_epoch_ = 0;
};

}  // namespace quorate::group
