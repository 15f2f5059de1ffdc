#include "group/membership/links.h"

#include <algorithm>

namespace quorate::group {

namespace {
constexpr Nanos path_check_interval = std::chrono::milliseconds(200);
}  // namespace

bool Links::in_a_crowd() const {
    return group_.raft && group_.roster().size() > context_.options.crowd;
}

/// Returns whether the link to `id` should stay open. Normally every link does. The exception is a
/// follower in a large group that has a leader and a quorum. Among the roster members, such a
/// follower keeps links only to the leader, to the voters that it needs for the next election, and
/// to recent receivers of its component's messages.
bool Links::talks_to(MemberId id) const {
    if (!in_a_crowd() || !hellos_.is_settled() || group_.leads()) return true;
    // A peer that left before this member joined is never declared dead here. If another member now
    // listens at its endpoint, the link would stay open for forgets_after().
    if (!group_.has(id)) return !id || !is_silent(id);
    const Peer* peer = peers_.find(id);
    const Nanos lately = context_.forgets_after();
    return monitors(id) || messages_.sent_to_all_at() + lately > context_.now() ||
           (peer != nullptr && peer->sent_at + lately > context_.now());
}

bool Links::is_silent(MemberId id) const {
    const Peer* peer = peers_.find(id);
    return !peer || peer->heard_at + context_.timing().peer_timeout <= context_.now();
}

bool Links::monitors(MemberId id) const {
    if (!in_a_crowd() || group_.leads() || id == group_.leader()) return true;
    if (group_.raft->configuration().is_large() &&
        (group_.leader() || hellos_.is_between_leaders() || uses_hubs(context_, peers_))) {
        return base::is_among(id, hubs_) || base::is_among(context_.self, hubs_);
    }
    // Without a leader every member monitors the voters, to detect when the group must be
    // refounded.
    const bool matters = group_.raft->is_voter() || !group_.leader();
    return matters && group_.raft->configuration().is_voter(id);
}

bool Links::reaches(MemberId id) {
    if (peers_.is_dead(id)) return false;
    if (group_.has(id) || !is_silent(id)) return true;
    if (!context_.may_repeat(retry_at_[id], context_.timing().peer_timeout / 2)) return false;
    sender_.close_unless_reused(sender_.endpoint_of(id));
    return true;
}

bool Links::measures(MemberId id) const {
    return id != context_.self && monitors(id) && !peers_.is_dead(id);
}

void Links::on_heartbeat(const std::map<std::string, Nanos>& clients) {
    if (context_.may_repeat(measure_at_, path_check_interval)) {
        hubs_ = hubs_of(group_.roster());
        for (const MemberRecord& member : group_.roster()) {
            if (measures(member.id)) transport_.monitor(sender_.endpoint_of(member.id));
        }
    }
    if (tidied_at_ + context_.timing().peer_timeout > context_.now()) return;
    tidied_at_ = context_.now();
    std::erase_if(retry_at_, [&](const auto& entry) { return !group_.counts(entry.first); });
    for (const MemberRecord& member : group_.roster()) {
        if (talks_to(member.id)) in_use_.push_back(sender_.endpoint_of(member.id));
    }
    for (const auto& [id, peer] : peers_.all()) {
        if ((!peer.is_dead() || group_.counts(id)) && talks_to(id))
            in_use_.push_back(peer.address.endpoint);
    }
    for (const auto& [endpoint, target] : peers_.targets()) {
        if (talks_to(target.owner)) in_use_.push_back(endpoint);
    }
    if (const std::string* asked = joining_.asked_endpoint()) in_use_.push_back(*asked);
    for (const auto& [endpoint, until] : clients) in_use_.push_back(endpoint);
    std::sort(in_use_.begin(), in_use_.end());
    transport_.close_others([this](const std::string& endpoint) {
        return std::binary_search(in_use_.begin(), in_use_.end(), endpoint);
    });
    in_use_.clear();
}

}  // namespace quorate::group
