#include "tests/sim/rules/standby_roles.h"

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

void StandbyRoles::requested(RequestId request, bool ready) {
    requests_[request] = ready;
    if (!ready) return;
    last_ready_request_ = request;
    is_unready_ = false;
}

void StandbyRoles::answered(const RequestDone& done) {
    const auto request = requests_.extract(done.request);
    if (!request || (done.error && done.error->code == ErrorCode::left)) return;
    if (done.ok() != may_hold_lease_) {
        broken("only a possible lease holder reports its readiness",
               who_ + ": " + (done.error ? done.error->message : "set_ready() has succeeded"));
    }
    is_unready_ |= done.ok() && !request.mapped() && done.request > last_ready_request_;
}

void StandbyRoles::check_lease() const {
    if (is_tie_breaker_) broken("a tie-breaker never holds the lease", who_ + " does");
    if (is_unready_) broken("a member that is not ready holds no lease", who_ + " does");
}

void StandbyRoles::applies(raft::Index index, std::uint16_t level) {
    if (is_tie_breaker_ && level >= consensus::level_of_pairs && !excluded_from_)
        excluded_from_ = index;
}

void StandbyRoles::check_electorate(const consensus::Poll& poll, MemberId self) const {
    if (!excluded_from_ || poll.opened_at < *excluded_from_ || !poll.electorate.contains(self))
        return;
    broken("a tie-breaker is in no electorate", who_ + " may vote in poll " + brief(poll.id));
}

}  // namespace quorate::sim
