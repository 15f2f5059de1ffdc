#include "group/messages/mirror_window.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::group {

namespace {
/// The smallest window. With smaller pieces, the headers would take much of the link.
constexpr std::size_t min_mirror_piece = 2048;
/// The first piece of a long block after a pause. It exceeds a shaper's usual burst, but fits into
/// its queue.
constexpr std::size_t trial_piece_bytes = 8 << 10;
/// Up to this round trip, waiting for the trial piece does not noticeably delay a block. An
/// acknowledgement makes a trial unnecessary for as long.
constexpr base::Nanos negligible_round_trip = std::chrono::milliseconds(1);
}  // namespace

std::size_t MirrorWindow::next_piece(base::Nanos now, std::size_t remaining) const {
    std::size_t free = size_ - std::min(size_, in_flight_);
    // No acknowledgement is due that could open the window.
    if (awaited_.empty()) free = std::max(free, min_mirror_piece);
    // The link may have slowed down since the last acknowledgement. A long block would then
    // overflow its queue for long enough that the peer misses the leader's heartbeats.
    const bool needs_trial =
        remaining > 2 * trial_piece_bytes && delivered_at_ + negligible_round_trip < now &&
        (round_trip_ <= negligible_round_trip || delivered_at_ == base::long_ago);
    if (needs_trial) free = in_flight_ > unnumbered_ ? 0 : std::min(free, trial_piece_bytes);
    if (remaining <= free) return remaining;
    if (free < min_mirror_piece) return 0;
    // With two pieces in flight, the link carries one while the other is acknowledged.
    return size_ < 2 * min_mirror_piece ? free : std::min(free, size_ / 2);
}

std::uint16_t MirrorWindow::add(base::Nanos now, std::size_t bytes) {
    if (bytes == 0) ++probes_;
    in_flight_ += bytes;
    unnumbered_ += bytes;
    if (bytes > 0 && bytes < trial_piece_bytes && unnumbered_ < size_ / 4) return 0;
    if (++last_number_ == 0) last_number_ = 1;
    awaited_.push_back({last_number_, std::exchange(unnumbered_, 0), in_flight_, now});
    return last_number_;
}

void MirrorWindow::acknowledge(base::Nanos now, std::uint16_t number, base::Nanos delay) {
    const auto last = std::ranges::find(awaited_, number, &Piece::number);
    if (last == awaited_.end()) return;
    // Measure the oldest piece, so that a loss counts as a delay.
    const Piece oldest = awaited_.front();
    for (auto each = awaited_.begin(); each <= last; ++each) in_flight_ -= each->bytes;
    if (last->in_flight > 0) delivered_at_ = now;
    awaited_.erase(awaited_.begin(), last + 1);

    const base::Nanos took = std::max(now - oldest.sent_at, base::Nanos{1});
    round_trip_ = std::min(round_trip_, took);
    const base::Nanos allowed = round_trip_ + delay;
    // The link has delivered `oldest.in_flight` bytes within `took`. Scale that to the allowed
    // time, but at most double it, because a shaper lets a short burst pass at once.
    const double factor =
        std::min(2.0, static_cast<double>(allowed.count()) / static_cast<double>(took.count()));
    const auto fitting = static_cast<std::size_t>(factor * static_cast<double>(oldest.in_flight));
    if (took <= allowed) {
        size_ = std::max(size_, fitting);
        return;
    }
    size_ = std::clamp(fitting, min_mirror_piece, size_);
    // If even the smallest window is late, the blocks are not the cause: the route may have
    // changed. Any faster piece lowers the round trip again.
    if (oldest.in_flight <= min_mirror_piece) round_trip_ = took;
}

}  // namespace quorate::group
