// Measures the delivery of log entries, to size the windows of bulk transfers and to report their
// progress (docs/internals/transfers.md).
#include <algorithm>
#include <chrono>

#include "raft/raft.h"
#include "raft/validate.h"

namespace quorate::raft {

/// A follower's slow write delays its replies, and a smaller window would not shorten that delay.
base::SendWindow::Limits Raft::catch_up_limits(const Progress& progress) const {
    return {base::transfer_delay(options_.election_min) +
                std::min(progress.write_time, options_.heartbeat * 3 / 2),
            options_.max_append_bytes, options_.max_in_flight_bytes};
}

Nanos Raft::log_transfer_delay() const {
    const Nanos delay = base::transfer_delay(options_.election_min);
    // Followers acknowledge bulk data on arrival, so the leader measures only the links.
    if (role_ == Role::leader) return delay;
    // An entry may wait for the previous write to end. Use the local write time as an estimate.
    // Allowing for all of it would endanger the lease.
    const Nanos for_disk = std::min(last_write_took_, slow_write()) * 3 / 4;
    return delay + std::max(for_disk, allowance_for(write_time_));
}

Index Raft::delivered_index(Moment now) const {
    // A follower that has failed delays the transfer once, by this time.
    const Nanos timeout = std::max<Nanos>(std::chrono::seconds(1), options_.election_min);
    Index delivered = max_index;
    bool has_receiver = false;
    for (const auto& [id, progress] : leading_.progress) {
        if (configuration().is_witness(id)) continue;
        has_receiver = true;
        if (progress.state != Progress::State::replicate || is_behind(id, progress)) continue;
        const auto oldest = std::ranges::upper_bound(progress.in_flight, progress.delivered, {},
                                                     &Progress::InFlight::last);
        if (oldest == progress.in_flight.end() || now.elapsed < oldest->sent_at + timeout)
            delivered = std::min(delivered, progress.delivered);
    }
    if (delivered != max_index) return delivered;
    return has_receiver ? commit_index_ : log_.last_index();
}

std::optional<TransferProgress> Raft::transfer_to(Moment now, MemberId id) const {
    const auto found = leading_.progress.find(id);
    if (found == leading_.progress.end() || !answers(now, found->second)) return std::nullopt;
    const Progress& progress = found->second;
    const double rate = progress.window.bytes_per_second(now.elapsed);
    if (progress.state == Progress::State::snapshot) {
        return TransferProgress{true, progress.chunks_acknowledged,
                                state_bytes_for(id, *progress.snapshot), rate};
    }
    // A follower of a busy leader often falls behind for a moment, but closes its rounds.
    if (!is_behind(id, progress) || progress.in_flight.empty() || caught_up(now, id))
        return std::nullopt;
    const Index in_flight = progress.in_flight.back().last - progress.in_flight.front().before;
    const std::uint64_t done = progress.window.delivered_bytes();
    const Index missing = log_.last_index() - progress.delivered;
    return TransferProgress{false, done, done + missing * progress.in_flight_bytes / in_flight,
                            rate};
}

}  // namespace quorate::raft
