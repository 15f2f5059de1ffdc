#include "group/membership/leaderless_group.h"

#include <algorithm>
#include <vector>

namespace quorate::group {

namespace {
constexpr std::size_t max_members_met = 1000;
/// How long Hellos are still sent to the endpoint of a member that timed out.
constexpr Nanos out_of_touch_bound = std::chrono::hours(1);
constexpr std::size_t max_out_of_touch = 1000;
}  // namespace

void LeaderlessGroup::open() {
    const LoopOptions& options = context_.options;
    group_.members_met = {
        {context_.self, options.name, sender_.own_endpoint(), options.member.role}};
    context_.status_changed();
}

void LeaderlessGroup::on_heartbeat() {
    if (!group_.members_met.empty()) group_.members_met.front().endpoint = sender_.own_endpoint();
    std::vector<MemberId> silent;
    for (const MemberRecord& member : group_.members_met) {
        if (member.id != context_.self && failure_detector_.is_silent(member.id)) {
            silent.push_back(member.id);
        }
    }
    for (const MemberId& id : silent) remove_member(id, Departure::lost);
    std::erase_if(out_of_touch_, [&](const auto& entry) {
        return entry.second.since + out_of_touch_bound < context_.now();
    });
    for (const auto& [endpoint, missed] : out_of_touch_)
        peers_.add_target(endpoint, context_.now());
}

bool LeaderlessGroup::met(const wire::Header& from, const Peer& peer) {
    if (context_.life.is_leaving() || peer.is_dead() || !peer.same_spec) return false;
    out_of_touch_.erase(peer.address.endpoint);
    std::vector<MemberRecord>& members = group_.members_met;
    const auto known = std::ranges::find(members, from.sender, &MemberRecord::id);
    if (known != members.end()) {
        known->endpoint = peer.address.endpoint;
        return false;
    }
    if (members.size() >= max_members_met) {
        ++context_.drops[DropCause::overflow];
        return false;
    }
    // The member may have returned at another endpoint, so stop contacting its old endpoint.
    std::erase_if(out_of_touch_, [&](const auto& entry) {
        if (entry.second.id != from.sender) return false;
        peers_.vacate(entry.first, from.sender);
        return true;
    });
    // Keep the new member in the peer table even when the table is full.
    peers_.keep(from.sender, true);
    members.push_back({from.sender, peer.intro.name, peer.address.endpoint, peer.intro.role});
    context_.status_changed();
    context_.log_info("member " + peer.intro.name + " joined");
    context_.audit.record_join(sender_.origin_of(from.sender), peer.intro.name);
    context_.outbox.post(MemberJoined{from.sender, peer.intro.name, peer.intro.role});
    show(members.back(), peer.properties);
    return true;
}

void LeaderlessGroup::remove_member(MemberId id, Departure reason) {
    const bool dead = peers_.is_dead(id) || reason == Departure::left;
    if (dead) out_of_touch_.erase(sender_.endpoint_of(id));
    std::vector<MemberRecord>& members = group_.members_met;
    const auto found = std::ranges::find(members, id, &MemberRecord::id);
    if (id == context_.self || found == members.end()) return;
    const MemberRecord member = *found;
    members.erase(found);
    peers_.keep(id, false);
    peers_.shows(id, {});  // The member resends its properties when it rejoins.
    context_.status_changed();
    context_.log_info("member " + member.name +
                      (reason == Departure::left ? " left" : " was lost"));
    if (!dead && out_of_touch_.size() < max_out_of_touch) {
        out_of_touch_[member.endpoint] = {id, context_.now()};
    }
    context_.outbox.post(MemberLeft{id, member.name, reason});
    if (dead) sender_.close_unless_reused(member.endpoint);
}

void LeaderlessGroup::shows(MemberId id, const std::vector<Property>& properties) {
    peers_.shows(id, properties);
    const auto member = std::ranges::find(group_.members_met, id, &MemberRecord::id);
    if (member != group_.members_met.end()) show(*member, properties);
}

void LeaderlessGroup::show(MemberRecord& member, const std::vector<Property>& properties) {
    if (member.properties == properties) return;
    member.properties = properties;
    context_.status_changed();
    context_.outbox.post(MemberChanged{member.id, member.name, properties});
}

void LeaderlessGroup::send_farewell(const std::function<wire::Farewell(MemberId)>& farewell_to) {
    for (const MemberRecord& member : group_.members_met) {
        if (member.id != context_.self)
            sender_.send(member.id, member.endpoint, farewell_to(member.id));
    }
}

}  // namespace quorate::group
