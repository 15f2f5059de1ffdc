// Invariants for tie-breakers and for components that report their readiness:
// - A tie-breaker never holds the lease, and from protocol level 7 on is in no electorate.
// - A member holds no lease from the completion of set_ready(false) until it calls set_ready(true).
// - set_ready() fails exactly on the members that can never hold the lease.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "consensus/state_machine.h"
#include "quorate/events.h"
#include "raft/types.h"
#include "testing/sim/names.h"

namespace quorate::sim {

/// The rules for one process.
class StandbyRoles {
public:
    StandbyRoles() = default;
    StandbyRoles(std::string who, bool is_tie_breaker, bool may_hold_lease)
        : who_(std::move(who)), is_tie_breaker_(is_tie_breaker), may_hold_lease_(may_hold_lease) {}

    void requested(RequestId request, bool ready);
    void answered(const RequestDone& done);
    /// Call it after each loop iteration in which the process holds the lease.
    void check_lease() const;

    /// Records that the process is about to apply the entry at `index`, with its own Join applied,
    /// in a group of protocol level `level`.
    void applies(raft::Index index, std::uint16_t level);
    void leaves_incarnation() { excluded_from_.reset(); }
    void check_electorate(const consensus::Poll& poll, MemberId self) const;

private:
    std::string who_;
    bool is_tie_breaker_ = false;
    bool may_hold_lease_ = true;
    std::map<RequestId, bool> requests_;  ///< the pending calls of set_ready()
    RequestId last_ready_request_ = 0;
    bool is_unready_ = false;
    /// The first index at which a poll must exclude this tie-breaker.
    std::optional<raft::Index> excluded_from_;
};

}  // namespace quorate::sim
