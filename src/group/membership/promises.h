// The lease grants ("promises") that this member made outside an incarnation, or that outlive one.
//
// A member that accepts a founding or supports a leader promises to support no other for
// election_min. Leases rest on these promises, so they bind the member across incarnations. Times
// are Moment::raw, which no time daemon slews.
//
//   promises.accept(founding, end);   // support only this founding until `end`
//   promises.back(incarnation, end);  // on leaving an incarnation: keep its replica's promise
//   promises.withheld_in(incarnation, own);
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"
#include "quorate/id.h"

namespace quorate::group {

class Promises {
public:
    // ---- the most recent promise ----
    void back(IncarnationId incarnation, base::Nanos end) {
        to_ = incarnation;
        until_ = end;
    }
    base::Nanos until() const { return until_; }
    /// Returns whether an unexpired promise to another incarnation forbids accepting `founding`.
    bool keeps_from(IncarnationId founding, const base::Moment& now) const {
        return until_ > now.raw && to_ != founding;
    }

    // ---- the startup wait ----
    /// Extends the startup wait to `end`. This member's previous process may have made promises
    /// that last until then, so this member supports no candidate or leader during the wait.
    void withhold(base::Nanos end) {
        if (!founded_by_all_) withhold_until_ = std::max(withhold_until_, end);
    }
    /// Ends the startup wait after a unanimous founding. Every member has accepted, so no leader
    /// can be relying on an earlier promise.
    void stop_withholding(const base::Moment& now) {
        withhold_until_ = std::min(withhold_until_, now.raw);
        founded_by_all_ = true;
    }
    bool withholds(const base::Moment& now) const { return now.raw < withhold_until_; }
    base::Nanos withhold_until() const { return withhold_until_; }
    /// Returns the time before which a new replica of `incarnation` must grant no vote and no
    /// lease: `own`, or the end of a promise to another incarnation if that is later.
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
