#include "group/membership/age_tracker.h"

#include <algorithm>

namespace quorate::group {

namespace {

constexpr Nanos shortest_store_interval = std::chrono::seconds(1);
constexpr Nanos longest_store_interval = std::chrono::hours(1);

/// Limits a duration from a peer, a file or a wall clock, so that no calculation overflows.
Nanos plausible(Nanos duration) {
    return std::clamp<Nanos>(duration, {}, std::chrono::years(50));
}

}  // namespace

AgeTracker::AgeTracker(const Services& services)
    : Services(services), store_at_(now() + shortest_store_interval) {
    // A founding carries over the state of its proposer, which is the first in its roster.
    const std::vector<MemberRecord>& founders = group_.machine->founding().roster;
    const MemberId proposer = founders.empty() ? MemberId{} : founders.front().id;
    if (const Peer* peer = peers_.find(proposer); proposer == context_.self) {
        if (group_.inheritance) origin_ = group_.inheritance->as_of;
    } else if (peer != nullptr && !peer->standing.incarnation) {
        origin_ = peer->standing.inheritance;
    }
    for (const auto& [id, peer] : peers_.all()) learn_from(peer);
}

void AgeTracker::recovered(const std::optional<io::Age>& stored) {
    if (stored && stored->incarnation == group_.incarnation()) {
        founded_at_ = std::min(stored->measured_at, context_.now()) - plausible(stored->age);
        // Only the wall clock shows how long the host was off. A recovery relies on it, because an
        // age that is too low would let the returning predecessor prevail.
        if (stored->measured_at == base::never && group_.machine->founding().is_recovery())
            founded_at_ -= plausible(context_.clock.realtime() - stored->wall_time);
        return;
    }
    const MemberRecord* own = group_.find(context_.self);
    // The age of a recovery begins with its first start, even if this process ends at once.
    if (own != nullptr && own->run == 0) return store_age();
    // The directory holds no age. The epoch is normally the founding's date.
    const auto today = std::chrono::duration_cast<std::chrono::seconds>(context_.clock.realtime());
    const std::chrono::seconds founded(static_cast<std::int64_t>(group_.machine->founding().epoch));
    founded_at_ -= plausible(std::max(today, founded) - founded);
}

void AgeTracker::learn_from(const Peer& peer) {
    const auto& theirs = peer.standing.seniority;
    if (!theirs || peer.standing.incarnation != group_.incarnation()) return;
    founded_at_ = std::min(founded_at_, peer.answered_at - plausible(theirs->age));
    if (theirs->origin) origin_ = theirs->origin;
    if (theirs->led_for > Nanos{} && peer.answered_at + longest_failover() >= context_.now())
        led_since_ = std::min(led_since_, peer.answered_at - plausible(theirs->led_for));
}

void AgeTracker::on_heartbeat() {
    if (!group_.raft->hears_leader(context_.time)) return;
    const Nanos now = context_.now();
    if (!is_led()) {
        // The incarnation may have been led while this member was away, which the others know.
        led_since_ = now;
        for (const auto& [id, peer] : peers_.all()) learn_from(peer);
        if (!group_.leads()) peers_.request_reply(sender_.endpoint_of(group_.leader()), now);
    }
    led_at_ = now;
    if (now >= store_at_) store_age();
}

void AgeTracker::store_age() {
    // The intervals grow with the time in this incarnation, which spares the disk. A power cut then
    // loses at most a fifth of that time.
    const Nanos now = context_.now();
    store_at_ =
        now + std::clamp((now - entered_at_) / 4, shortest_store_interval, longest_store_interval);
    if (context_.store != nullptr)
        context_.store->store_age({group_.incarnation(), age(), now, context_.clock.realtime()});
}

Nanos AgeTracker::age() const {
    return plausible(context_.now() - founded_at_);
}

Nanos AgeTracker::led_for() const {
    return is_led() ? plausible(context_.now() - led_since_) : Nanos{};
}

Nanos AgeTracker::longest_failover() const {
    return context_.timing().peer_timeout + 2 * context_.timing().election_max;
}

}  // namespace quorate::group
