// Tracks how long this member must refuse to support a new leader or the founding of a new
// incarnation.
//
// A member that accepts a founding, votes for a candidate or renews a leader's lease makes a
// "promise": for election_min, it supports no other founding or leader. Leases are safe only if
// members keep these promises, even after they leave the incarnation. So this class stores the
// promise outside the Raft replica. Times are Moment::raw, which no time daemon slews.
//
//   hold_off.accept(founding, end);          // support only this founding until `end`
//   hold_off.back(incarnation, end);         // leaving an incarnation: keep Raft's promise
//   hold_off.withheld_in(incarnation, own);  // entering one: returns when Raft may first vote
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "consensus/epochs.h"
#include "quorate/id.h"

namespace quorate::group {

class ElectionHoldOff {
public:
    // ---- the most recent promise to support only one incarnation, and the time when it ends ----
    void back(IncarnationId incarnation, base::Nanos end) {
        to_ = incarnation;
        until_ = end;
    }
    base::Nanos until() const { return until_; }
    /// Returns whether this member must reject `founding`, because it has promised to support only
    /// another incarnation and that promise has not expired.
    bool keeps_from(IncarnationId founding, const base::Moment& now) const {
        return until_ > now.raw && to_ != founding;
    }

    // ---- the startup wait ----
    /// Extends the startup wait, during which this member supports no candidate or leader, to
    /// `end`. Before a restart, this member may have granted a leader a lease that lasts until
    /// then. Does nothing after stop_withholding().
    void withhold(base::Nanos end) {
        if (!founded_by_all_) withhold_until_ = std::max(withhold_until_, end);
    }
    /// Ends the startup wait. Call it after a founding that every member of the group accepted:
    /// none of them is still the leader of an earlier incarnation, so no earlier lease is in use.
    void stop_withholding(const base::Moment& now) {
        withhold_until_ = std::min(withhold_until_, now.raw);
        founded_by_all_ = true;
    }
    bool withholds(const base::Moment& now) const { return now.raw < withhold_until_; }
    base::Nanos withhold_until() const { return withhold_until_; }
    /// Returns the time before which a new replica of `incarnation` must grant no vote and no
    /// lease. The result is at least `own`. If this member's last promise was to another
    /// incarnation, the result is also no earlier than the end of that promise.
    base::Nanos withheld_in(IncarnationId incarnation, base::Nanos own) const {
        return to_ == incarnation ? own : std::max(own, until_);
    }

    // ---- the founding that this member accepted under its current id and has not yet entered ----
    void accept(IncarnationId founding, base::Nanos end) {
        back(founding, end);
        accepted_ = founding;
    }
    bool has_accepted(IncarnationId founding) const { return accepted_ == founding; }
    void forget_founding() { accepted_ = {}; }

    // ---- the highest known epoch, which a new incarnation must exceed ----
    void heard_of(std::uint64_t epoch) {
        highest_epoch_ = consensus::covering_epoch(highest_epoch_, epoch);
    }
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
