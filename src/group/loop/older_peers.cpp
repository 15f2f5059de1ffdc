#include "group/loop/older_peers.h"

#include <algorithm>

#include "group/membership/discovery_rules.h"

namespace quorate::group {

namespace {

/// Returns whether the peer is older only because the group has adopted protocol level 8.
bool has_base_level(const wire::Standing& peer) {
    return peer.newest_level >= consensus::base_level;
}

const char* update_advice(const wire::Standing& peer) {
    return has_base_level(peer)
               ? "The group has used propose() or submit_once(), so update that member"
               : "Update to 0.4.0 first, or stop all members and update them together";
}

std::string describe_older(const wire::Introduction& peer, const wire::Standing& standing) {
    return peer.name + " at " + peer.endpoint + " runs a release of Quorate before " +
           (has_base_level(standing) ? "0.5.0" : "0.4.0");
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
    if (level <= consensus::base_level) return false;  // Such a peer's Hellos are never recorded.
    const std::uint16_t announced = peers_.level_of(id);
    return announced != 0 && announced < level;
}

std::optional<std::string> OlderPeers::take(const wire::Frame& frame) {
    const wire::Header& from = frame.header;
    ++context_.drops.other_version;
    const auto note = [&](const auto& body) {
        peers_.mark_older(from.sender, from.start(), context_.now());
        founding_.note_data(from, body.self, body.standing);
        access_.post_notice(describe_older(body.self, body.standing) +
                            ", which this member refuses. " + update_advice(body.standing));
    };
    if (const auto* hello = std::get_if<wire::Hello>(&frame.body)) {
        note(*hello);
        // A leaderless process would take a reply for an admission.
        if (hello->spec.kind == Kind::coordinated)
            discovery_.object(from, *hello, wire::Objection::none);
        peers_.add_target(hello->self.endpoint, context_.now());
    } else if (const auto* reply = std::get_if<wire::HelloReply>(&frame.body)) {
        if (discovery_.asked_at(*reply) == base::long_ago) return std::nullopt;
        note(*reply);
        return take_reply(from, *reply);
    } else if (const auto* request = std::get_if<wire::JoinRequest>(&frame.body)) {
        if (!group_.leads()) return std::nullopt;
        wire::JoinReply refusal;
        refusal.answer = wire::JoinReply::Answer::refused;
        refusal.reason = "the group " + context_.options.group +
                         " admits no release of Quorate before " +
                         (required_level() > consensus::base_level
                              ? "0.5.0, because it has adopted protocol level 8"
                              : "0.4.0") +
                         ": upgrade this member";
        refusal.nonce = request->nonce;
        sender_.send(from.sender, request->self.endpoint, std::move(refusal));
    }
    return std::nullopt;
}

std::optional<std::string> OlderPeers::take_reply(const wire::Header& from,
                                                  const wire::HelloReply& reply) {
    const wire::Standing& theirs = reply.standing;
    const bool works = context_.is_leaderless() ? theirs.company : theirs.quorum && theirs.leader;
    if (!works || has_base_level(theirs) || !is_starting() || context_.life.is_leaving())
        return std::nullopt;
    if (group_.machine) {
        if (from.incarnation != group_.incarnation() || !is_below_level()) return std::nullopt;
    } else {
        // The sender's group may be a stray that has merely replied first.
        const Nanos now = context_.now();
        if (found_.until < now) found_.since = now;
        found_.incarnation = theirs.incarnation;
        found_.until = now + context_.timing().peer_timeout;
        if (knows_other_incarnation() || now < found_.since + context_.timing().election_max)
            return std::nullopt;
    }
    return "the group " + context_.options.group + " is running, and its member " +
           describe_older(reply.self, theirs) + ", which this release cannot work with. " +
           update_advice(theirs) +
           ". This member's data directory, if any, still works with its former release";
}

bool OlderPeers::is_starting() const {
    return context_.is_leaderless() ? discovery_.is_newcomer() : !context_.life.was_admitted();
}

bool OlderPeers::is_below_level() const {
    return group_.machine && group_.machine->level() < context_.options.base_level();
}

/// Returns whether a current peer is in an incarnation that the older member cannot belong to.
bool OlderPeers::knows_other_incarnation() const {
    return std::ranges::any_of(peers_.all(), [this](const auto& each) {
        const wire::Standing& theirs = each.second.standing;
        return answers(context_, peers_, each.second) && theirs.incarnation &&
               (theirs.incarnation != found_.incarnation ||
                theirs.level >= context_.options.base_level());
    });
}

bool OlderPeers::delays_start() const {
    if (!is_starting()) return false;
    const Nanos now = context_.now();
    if (now < found_.until && !knows_other_incarnation()) return true;
    // A leader of 0.4.0 keeps older members below level 7, and only their own replies reveal them.
    const auto is_in_lower_group = [this](const auto& each) {
        const wire::Standing& theirs = each.second.standing;
        return theirs.quorum && theirs.level == 0 && answers(context_, peers_, each.second);
    };
    const auto is_awaited = [&](const auto& each) {
        const auto& [endpoint, target] = each;
        return !target.answered && !target.hinted && endpoint != sender_.own_endpoint() &&
               now < target.added_at + context_.timing().election_min;
    };
    const bool may_have_older =
        group_.machine
            ? is_below_level() && context_.run > 1
            : !joining_.is_under_way() && std::ranges::any_of(peers_.all(), is_in_lower_group);
    return may_have_older && std::ranges::any_of(peers_.targets(), is_awaited);
}

/// Returns whether `id` has announced `level` since it started, and queries it if not.
bool OlderPeers::has_announced(MemberId id, std::uint16_t level) {
    if (peers_.level_of(id) >= level) return true;
    discovery_.verify(sender_.endpoint_of(id));
    return false;
}

bool OlderPeers::may_hear(MemberId id) {
    return !is_below_level() || !is_starting() ||
           (has_announced(id, required_level()) && !delays_start());
}

/// An older process would skip the entry that raises the level, and misapply the later ones. Absent
/// voters were not checked when the level rose, so a leader checks each follower. It relies on the
/// roster only in a volatile group, whose absent members cannot restart, and on its own last check.
bool OlderPeers::may_send_to(MemberId id, std::uint16_t log_level) {
    const std::uint16_t level =
        std::max(required_level(), context_.options.required_level(log_level));
    if (peers_.is_older(id)) return false;
    if (lacks(id, level)) {
        // take() reports the member only once the level is committed, which may need that member.
        if (const MemberRecord* member = level > required_level() ? group_.find(id) : nullptr) {
            access_.post_notice(
                member->name + " at " + member->endpoint +
                " runs a release of Quorate before 0.5.0, and gets no entries from this leader. "
                "The group is adopting protocol level 8 for propose() or submit_once(), so update "
                "that member");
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
    // A follower that has restarted since that check may have been rolled back to release 0.4.0.
    const bool trusts_check = level <= consensus::base_level && group_.raft->match_index(id) > 0;
    return (trusts_roster && group_.has(id)) || trusts_check || has_announced(id, level);
}

}  // namespace quorate::group
