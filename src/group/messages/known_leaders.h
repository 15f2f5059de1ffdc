// Remembers enough of the leaders that a member has heard of to decide whether one was replaced.
//
// All terms belong to one incarnation: frames of other incarnations are never delivered, and a
// member that changes its incarnation starts again with an empty object.
#pragma once

#include <algorithm>

#include "quorate/id.h"
#include "raft/types.h"

namespace quorate::group {

class KnownLeaders {
public:
    void add(MemberId leader, raft::Term term) {
        if (leader != newest_) others_term_ = std::max(others_term_, std::min(term, newest_term_));
        if (term <= newest_term_) return;
        newest_ = leader;
        newest_term_ = term;
    }

    /// Returns whether a member other than `leader` is known to have led a term after `term`.
    bool is_replaced(MemberId leader, raft::Term term) const {
        return term < (leader == newest_ ? others_term_ : newest_term_);
    }

private:
    MemberId newest_;
    raft::Term newest_term_ = 0;
    raft::Term others_term_ = 0;  ///< The highest term of a leader other than `newest_`.
};

}  // namespace quorate::group
