// Keeps a holder's share within its claim, and decides what the holder claims next.
//
// Invariant: the claim in the registry covers every share that the holder has had within
// release_time. A share rises only to what fits beside all other claims, in a tree that already
// contains the holder's own. So of several holders, the one that rose last has seen all the others,
// and the shares never exceed the pool. Times are Moment::elapsed. Performs no I/O.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "group/budget/layout.h"

namespace quorate::group::budget {

class OwnClaim {
public:
    /// Returns the amount above the floor that the holder may use.
    Amount share() const { return share_; }
    /// Moves the share towards `fair`. `room` is the pool without the other holders' claims.
    void follow(const Holder& own, Amount fair, Amount room);
    void drop() { lower_to(0); }
    /// Starts the release of every amount that was lost since the last call. Call it once the
    /// component has seen the share.
    void release_at(base::Nanos time);
    /// Returns when the next release ends, or `never`.
    base::Nanos next_release() const {
        return releases_.empty() ? base::never : releases_.front().ends_at;
    }
    /// Forgets the releases that have ended by `now`.
    void expire(base::Nanos now);
    /// Returns the claim that the record should state. `fair` and `next` are as in Shares.
    Amount due_claim(const Holder& own, Amount fair, Amount next) const;
    /// Records an attempt to replace `own` by a record with `claim`.
    void note_write(const Holder& own, Amount claim);
    /// Returns the claim of `own`, or a lower one that a write may still store in its place.
    Amount sure_claim(const Holder& own) const;

private:
    struct Release {
        Amount share = 0;
        base::Nanos ends_at = base::never;
    };

    void lower_to(Amount share);

    Amount share_ = 0;
    std::vector<Release> releases_;  ///< oldest first
    /// The token and version of the record that the last write was to replace.
    std::pair<std::uint64_t, std::optional<std::uint32_t>> written_;
    Amount least_written_ = 0;
};

}  // namespace quorate::group::budget
