#include "channel/stream_loss.h"

#include <algorithm>
#include <utility>

#include "channel/channel.h"

namespace quorate::channel {

namespace {
/// least_evidence exceeds evidence_per_update, so an estimate needs losses in several updates.
constexpr double evidence_per_update = 2;
constexpr double least_evidence = 3;
constexpr double decay_per_update = 7.0 / 8;
constexpr Nanos estimate_lifetime = std::chrono::minutes(1);
/// More unacknowledged bytes than this indicate a bulk transfer.
constexpr std::uint64_t least_bulk_bytes = 64 << 10;
}  // namespace

void StreamLoss::update(const Channel& channel, std::size_t path, SegmentCounts counts, Nanos now) {
    const SegmentCounts last = std::exchange(last_, counts);
    if (path >= channel.paths().size()) return;
    Sums& sums = sums_[path];
    if (now >= sums.expires_at) sums = {};
    sums.expires_at = now + estimate_lifetime;
    sums.sent = sums.sent * decay_per_update + (counts.sent - last.sent);
    sums.retransmitted *= decay_per_update;
    sums.evidence *= decay_per_update;
    // On a fast link, datagrams measure the loss. A bulk transfer would cause losses on any path.
    const Path& measured = channel.paths()[path];
    if (measured.round_trip <= LinkSpeed::lan_round_trip || LinkSpeed::has_queue(measured) ||
        channel.kept_bytes() > least_bulk_bytes)
        return;
    const double losses = counts.retransmitted - last.retransmitted;
    sums.retransmitted += losses;
    sums.evidence += std::min(losses, evidence_per_update);
}

double StreamLoss::fraction(std::size_t path, Nanos now) const {
    const Sums& sums = sums_[path];
    const bool is_valid = now < sums.expires_at && sums.evidence >= least_evidence && sums.sent > 0;
    return is_valid ? sums.retransmitted / sums.sent : 0;
}

}  // namespace quorate::channel
