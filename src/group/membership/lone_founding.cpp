#include "group/membership/lone_founding.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

void LoneFounding::continue_alone(Pair::Completion done) {
    const LoopOptions& options = context_.options;
    if (group_.raft || !options.spec.pair || options.spec.durable ||
        options.member.role != Role::member)
        return pair_.continue_alone(std::move(done));
    if (context_.life.only_joins()) {
        return done(Error{ErrorCode::refused,
                          "this member cannot found the pair alone, because it has join_only: "
                          "restart it without that option"});
    }
    if (pending_.empty()) since_ = context_.now();
    pending_.push_back(std::move(done));
    context_.timers.arm(Timer::membership_watch, now());
}

bool LoneFounding::hears_other_member() const {
    // An idle peer is heard only when it replies to a Hello, so an earlier frame counts too.
    const Nanos since = context_.now() - context_.timing().peer_timeout;
    return std::ranges::any_of(peers_.all(), [&](const auto& each) {
        const Peer& peer = each.second;
        return peer.intro.role == Role::member && !peer.is_dead() && peer.heard_at > since;
    });
}

void LoneFounding::on_turn() {
    if (pending_.empty()) return;
    if (context_.life.is_leaving())
        return fail({ErrorCode::left, "this member is leaving the group"});
    if (group_.raft || hears_other_member()) {
        return fail({ErrorCode::refused,
                     "this member cannot found the pair alone, because it has just heard the "
                     "other member: switch that machine off, and try again"});
    }
    // The other member's lease may outlast its machine by this long.
    if (context_.now() < since_ + context_.longest_lease() || !founding_.found_alone()) return;
    context_.log_warning("founded the pair alone, because the other machine is stated to be off");
    for (Pair::Completion& done : std::exchange(pending_, {}))
        pair_.continue_alone(std::move(done));
}

void LoneFounding::fail(const Error& error) {
    for (const Pair::Completion& done : std::exchange(pending_, {})) done(error);
}

}  // namespace quorate::group
