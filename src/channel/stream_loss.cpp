#include "channel/stream_loss.h"

#include <algorithm>
#include <utility>

#include "channel/channel.h"

namespace quorate::channel {

namespace {
/// fraction() returns 0 until it has seen least_evidence recent retransmissions. One update()
/// contributes at most evidence_per_update, so a single burst of loss cannot mark a path as lossy.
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
    // Ignore retransmissions on a fast link, where enough datagrams flow to measure the loss. Also
    // ignore them during a bulk transfer or while the path has a long queue: the load itself then
    // causes losses, and would do so on any other path too.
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
