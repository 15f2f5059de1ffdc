#include "raft/former_leases.h"

#include <algorithm>

namespace quorate::raft {

namespace {
/// The maximum number of leaders whose leases are tracked individually. To make space for another
/// leader, the lease that expires first is merged into heard_until_, which has no leader id.
constexpr std::size_t most_by_name = 8;
}  // namespace

void FormerLeases::back(MemberId leader, Term term, Nanos until) {
    const auto known = std::ranges::find(backed_, leader, &Backed::leader);
    if (known != backed_.end()) {
        *known = {leader, term, until};
        return;
    }
    if (backed_.size() == most_by_name) {
        const auto oldest = std::ranges::min_element(backed_, {}, &Backed::until);
        hear(oldest->until);
        backed_.erase(oldest);
    }
    backed_.push_back({leader, term, until});
}

void FormerLeases::handed_on(Term term) {
    std::erase_if(backed_, [&](const Backed& each) { return each.term == term; });
}

void FormerLeases::on_farewell(MemberId leader) {
    std::erase_if(backed_, [&](const Backed& each) { return each.leader == leader; });
}

Nanos FormerLeases::until(MemberId candidate) const {
    Nanos latest = heard_until_;
    for (const Backed& each : backed_) {
        if (each.leader != candidate) latest = std::max(latest, each.until);
    }
    return latest;
}

}  // namespace quorate::raft
