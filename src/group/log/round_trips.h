// Measures the leader's network round trips to the voters, so that it can refuse a timing under
// which it could neither commit nor be elected again (docs/internals/leases.md, Retiming).
#pragma once

#include <array>
#include <optional>

#include "base/recycling.h"
#include "group/core/services.h"

namespace quorate::group {

class RoundTrips : Services {
public:
    explicit RoundTrips(const Services& services) : Services(services) {}

    /// Takes a sample if this member leads, and `frame` is a voter's AppendReply.
    void record(MemberId from, const wire::RaftFrame& frame);
    /// Returns an error if `timing` shortens election_min so far that no recent round trip to a
    /// quorum would have counted. Returns nullopt otherwise, or if there are too few samples.
    std::optional<Error> find_refusal_of(const Timing& timing) const;
    /// Returns whether `timing` shortens election_min, and the samples neither show that it fits
    /// nor justify a refusal. That lasts for one or two round trips after an election, or up to
    /// peer_timeout if a voter fails after its first reply.
    bool lacks_samples_for(const Timing& timing) const;

private:
    /// The minimum round trip to one voter, in the current and in the previous period. A minimum
    /// ignores queues and outliers, and the periods let it follow a link that has become slower.
    struct Link {
        std::array<Nanos, 2> least{base::never, base::never};
        Nanos period_began = base::long_ago;
        Nanos sampled_at = base::long_ago;
        raft::Term term = 0;  ///< The term of the samples.
        bool has_several_samples = false;
    };

    bool is_stale(const Link& link) const;
    Nanos to_quorum(bool counts_single_samples) const;
    Nanos limit_of(const Timing& timing) const;

    base::RecyclingMap<MemberId, Link> links_;
};

}  // namespace quorate::group
