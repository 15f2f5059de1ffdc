#include "group/log/round_trips.h"

#include <algorithm>

#include "base/drift.h"
#include "base/text.h"
#include "raft/quorum.h"

namespace quorate::group {

bool RoundTrips::is_stale(const Link& link) const {
    return link.term != group_.term() ||
           link.sampled_at + context_.timing().peer_timeout < context_.now();
}

void RoundTrips::record(MemberId from, const wire::RaftFrame& frame) {
    const auto* const reply = std::get_if<raft::AppendReply>(&frame.message);
    if (reply == nullptr || !group_.leads() || reply->term != group_.term() ||
        reply->sent <= Nanos{} || reply->sent > context_.time.elapsed ||
        !group_.raft->configuration().is_voter(from)) {
        return;
    }
    const Nanos took = std::max(context_.time.elapsed - reply->sent - frame.held_for, Nanos{});

    if (!links_.contains(from))
        std::erase_if(links_, [this](const auto& each) { return is_stale(each.second); });
    Link& link = links_[from];
    if (is_stale(link)) link = {};
    const Nanos period = std::max<Nanos>(std::chrono::seconds(1), 4 * context_.timing().heartbeat);
    if (link.period_began + period <= context_.now()) {
        link.least = {base::never, link.least[0]};
        link.period_began = context_.now();
    }
    link.least[0] = std::min(link.least[0], took);
    link.has_several_samples = link.sampled_at != base::long_ago;
    link.sampled_at = context_.now();
    link.term = group_.term();
}

/// Returns the shortest round trip to a quorum, or base::never if no quorum has a sample. A single
/// sample may be an outlier, so its link counts as instant unless `counts_single_samples`.
Nanos RoundTrips::to_quorum(bool counts_single_samples) const {
    // quorum_value() finds the greatest value that a quorum reaches, so negate the round trips.
    const auto negated_round_trip = [&](MemberId id) {
        if (id == context_.self) return Nanos{};
        const auto found = links_.find(id);
        if (found == links_.end() || is_stale(found->second)) return -base::never;
        const Link& link = found->second;
        return link.has_several_samples || counts_single_samples ? -std::ranges::min(link.least)
                                                                 : Nanos{};
    };
    return -raft::quorum_value(group_.raft->configuration(), -base::never, negated_round_trip);
}

/// Returns the age at which Raft ignores a vote or an acknowledgement under `timing`.
Nanos RoundTrips::limit_of(const Timing& timing) const {
    return base::shorter_than(timing.election_min, context_.options.member.clock_drift);
}

bool RoundTrips::lacks_samples_for(const Timing& timing) const {
    return timing.election_min < context_.timing().election_min &&
           to_quorum(true) >= limit_of(timing) && !find_refusal_of(timing);
}

std::optional<Error> RoundTrips::find_refusal_of(const Timing& timing) const {
    if (timing.election_min >= context_.timing().election_min) return std::nullopt;
    const Nanos round_trip = to_quorum(false);
    if (round_trip == base::never || round_trip < limit_of(timing)) return std::nullopt;
    return Error{
        ErrorCode::refused,
        "election_min of " + base::in_milliseconds(timing.election_min) +
            " ms is too short, because the leader's round trip to a quorum takes at least " +
            base::in_milliseconds(std::chrono::floor<std::chrono::microseconds>(round_trip)) +
            " ms: choose a longer election_min, or first transfer leadership to a member "
            "with faster links"};
}

}  // namespace quorate::group
