// The subscriber's side of topic filtering (docs/internals/members.md, Topic filters). Grants this
// member's filter to publishers, and revokes the grants when its subscriptions change.
//
// Invariant: a request completes only after each filter that was granted before it has expired, or
// its holder has confirmed the revocation or is dead.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "base/recycling.h"
#include "group/core/services.h"

namespace quorate::group {

class FilterGrants : Services {
public:
    explicit FilterGrants(const Services& services) : Services(services) {}

    /// Responds to a publisher's query with the present subscriptions.
    void grant(MemberId to, std::uint32_t query);
    /// Revokes all grants. Call it after each change of the subscriptions.
    void revoke();
    /// Completes `request` once no publisher uses a filter that has been revoked so far.
    void complete_when_confirmed(RequestId request);
    void confirmed(MemberId from, std::uint64_t number);
    /// Repeats the unconfirmed revocations, and drops those whose grant has expired.
    void on_heartbeat();
    /// Completes all waiting requests. Call it when the member stops: the subscriptions are
    /// retained, and no filter of this process applies to the one that joins again.
    void stop();

private:
    struct Revocation {
        MemberId holder;
        std::uint64_t number = 0;
        Nanos expires_at{};  ///< when the revoked grant would have ended
        Nanos sent_at{};
    };
    struct Waiting {
        RequestId request = 0;
        std::uint64_t number = 0;  ///< It waits for the revocations up to this number.
    };

    void send(Revocation& revocation);
    void complete_requests();

    /// When each publisher's grant of the present subscriptions expires.
    base::RecyclingMap<MemberId, Nanos> grants_;
    std::vector<Revocation> revocations_;  ///< unconfirmed, in the order of their numbers
    std::deque<Waiting> waiting_;
    std::uint64_t changes_ = 0;
};

}  // namespace quorate::group
