#include "group/membership/older_peers.h"

#include <algorithm>

namespace quorate::group {

namespace {

std::string release_with(std::uint16_t level) {
    return std::string(consensus::oldest_release_with(level));
}

std::string describe_older(const std::string& name, const std::string& endpoint,
                           std::uint16_t level) {
    return name + " at " + endpoint + " runs a release of Quorate before " + release_with(level);
}

}  // namespace

bool OlderPeers::is_older(const wire::Frame& frame) const {
    if (const auto* hello = std::get_if<wire::Hello>(&frame.body))
        return hello->standing.newest_level < required_level();
    if (const auto* reply = std::get_if<wire::HelloReply>(&frame.body))
        return reply->standing.newest_level < required_level();
    const wire::Header& from = frame.header;
    const Peer* peer = peers_.find(from.sender);
    if (peer == nullptr) return false;
    // A peer becomes older without a restart if the group adopts a level that it lacks.
    return peer->older_start == from.start() ||
           (lacks(from.sender, required_level()) && from.start() == peers_.start_of(from.sender));
}

/// Returns whether `id` is known to lack `level`.
bool OlderPeers::lacks(MemberId id, std::uint16_t level) const {
    const std::uint16_t announced = peers_.level_of(id);
    return announced != 0 && announced < level;
}

void OlderPeers::take(const wire::Frame& frame) {
    const wire::Header& from = frame.header;
    ++context_.drops[DropCause::other_version];
    if (const auto* hello = std::get_if<wire::Hello>(&frame.body)) {
        note(from, hello->self, hello->standing);
        // A leaderless process would take a reply for an admission.
        if (hello->spec.kind == Kind::coordinated)
            discovery_.object(from, *hello, wire::Objection::none);
        peers_.add_target(hello->self.endpoint, context_.now());
    } else if (const auto* reply = std::get_if<wire::HelloReply>(&frame.body)) {
        if (discovery_.asked_at(*reply) != base::long_ago) note(from, reply->self, reply->standing);
    } else if (const auto* request = std::get_if<wire::JoinRequest>(&frame.body)) {
        if (!group_.leads()) return;
        wire::JoinReply refusal;
        refusal.answer = wire::JoinReply::Answer::refused;
        refusal.reason = "the group " + context_.options.group +
                         " admits no release of Quorate before " + release_with(required_level()) +
                         ": upgrade this member";
        refusal.nonce = request->nonce;
        sender_.send(from.sender, request->self.endpoint, std::move(refusal));
    }
}

/// Records and reports the sender of a Hello or a HelloReply.
void OlderPeers::note(const wire::Header& from, const wire::Introduction& peer,
                      const wire::Standing& standing) {
    peers_.mark_older(from.sender, from.start(), context_.now());
    founding_.note_data(from, peer, standing);
    const std::string problem = describe_older(peer.name, peer.endpoint, required_level()) +
                                ", which this member refuses. Update it to " +
                                release_with(required_level()) +
                                " first, or stop all members and update them together";
    access_.post_notice(problem);
    // A member that was admitted belongs to an updated group, so the older one is a stray.
    if (group_.machine || context_.life.was_admitted() || !standing.quorum || !standing.leader)
        return;
    founding_.note_older_group("the group is running, but its member " + problem);
    peers_.request_within(peer.endpoint, context_.timing().peer_timeout / 4);
}

/// Returns whether `id` has announced `level` since it started, and queries it if not.
bool OlderPeers::has_announced(MemberId id, std::uint16_t level) {
    if (peers_.level_of(id) >= level) return true;
    verify(id);
    return false;
}

bool OlderPeers::may_hear(MemberId id) {
    const bool is_below_level =
        group_.machine && group_.machine->level() < context_.options.base_level();
    return !is_below_level || context_.life.was_admitted() || has_announced(id, required_level());
}

/// An older process would misapply the entries that follow the rise of the level. Absent
/// voters were not checked when the level rose, so a leader checks each follower. It relies on the
/// roster only in a volatile group, whose absent members cannot restart, and on its own last check.
bool OlderPeers::may_send_to(MemberId id, std::uint16_t log_level) {
    const std::uint16_t level =
        std::max(required_level(), context_.options.required_level(log_level));
    if (peers_.is_older(id)) return false;
    if (lacks(id, level)) {
        // take() reports the member only once the level is committed, which may need that member.
        if (const MemberRecord* member = level > required_level() ? group_.find(id) : nullptr) {
            access_.post_notice(describe_older(member->name, member->endpoint, level) +
                                ", and gets no entries from this leader. The group is adopting "
                                "protocol level " +
                                std::to_string(level) + ", so update that member");
        }
        return false;
    }
    if (!group_.leads()) {
        // A durable candidate queries the voters now, so that its first Appends need not wait.
        if (context_.run > 0 && group_.raft->role() != raft::Role::follower)
            has_announced(id, level);
        return may_hear(id);
    }
    has_led_below_level_ |= group_.machine->level() < level;
    const bool trusts_roster = !context_.options.spec.durable && !has_led_below_level_;
    // A follower that has restarted since that check may have been rolled back by one release.
    const bool trusts_check =
        level <= context_.options.base_level() && group_.raft->match_index(id) > 0;
    return (trusts_roster && group_.has(id)) || trusts_check || has_announced(id, level);
}

}  // namespace quorate::group
