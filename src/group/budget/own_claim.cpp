#include "group/budget/own_claim.h"

#include <algorithm>

namespace quorate::group::budget {

void OwnClaim::follow(const Holder& own, Amount fair, Amount room) {
    const Amount most = std::min(fair, sure_claim(own));
    lower_to(most);
    share_ = std::max(share_, std::min(most, room));
}

void OwnClaim::lower_to(Amount share) {
    if (share < share_) releases_.push_back({std::exchange(share_, share)});
}

void OwnClaim::release_at(base::Nanos time) {
    for (Release& release : releases_) {
        if (release.ends_at == base::never) release.ends_at = time;
    }
}

void OwnClaim::expire(base::Nanos now) {
    std::erase_if(releases_, [now](const Release& release) { return release.ends_at <= now; });
}

Amount OwnClaim::due_claim(const Holder& own, Amount fair, Amount next) const {
    // A holder that is too slow to follow each step would otherwise be marked as hung again.
    if (fair >= own.claim) return own.is_hung ? fair : next;
    Amount used = fair;
    for (const Release& release : releases_) used = std::max(used, release.share);
    return std::min(used, own.claim);
}

void OwnClaim::note_write(const Holder& own, Amount claim) {
    least_written_ =
        written_ == std::pair(own.token, own.version) ? std::min(least_written_, claim) : claim;
    written_ = {own.token, own.version};
}

Amount OwnClaim::sure_claim(const Holder& own) const {
    return written_ == std::pair(own.token, own.version) ? std::min(own.claim, least_written_)
                                                         : own.claim;
}

}  // namespace quorate::group::budget
