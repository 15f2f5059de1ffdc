#include "group/messages/mirrors.h"

#include <algorithm>
#include <span>
#include <utility>

namespace quorate::group {

namespace {

/// The maximum number of voters that a follower in a large group subscribes to when it has no
/// recent block. Normally such a follower subscribes only to the leader (relies_on_leader()).
constexpr std::size_t backup_senders = 3;

/// Returns whether this member should subscribe only to the leader's blocks, rather than to those
/// of all voters. Followers in a large group do so, because the number of subscriptions would
/// otherwise grow quadratically.
bool relies_on_leader(const Context& context, const GroupState& group) {
    return !group.leads() && group.roster().size() > context.options.crowd / 2;
}

/// Returns whether this member is a follower in a group so large that it should avoid querying the
/// voters. The queries of all followers would open a connection between each pair of members.
bool avoids_queries(const Context& context, const GroupState& group) {
    return group.roster().size() > context.options.crowd && relies_on_leader(context, group);
}

/// Returns how long a mirror waits before it asks the voters whether they have a newer block. Only
/// followers in a large group wait. Meanwhile the leader usually makes their queries unnecessary,
/// by publishing a block or by confirming which block is the newest.
Nanos query_delay(const Context& context, const GroupState& group, bool was_complete) {
    if (!avoids_queries(context, group)) return {};
    // A mirror that has never been up to date waits less, so that it is soon ready for a failover.
    return was_complete ? 2 * context.timing().election_max : context.timing().election_min;
}

}  // namespace

void Mirrors::follow_component() {
    const auto channels = mailbox_.mirrors();
    const auto id_of = [](const auto& channel) { return channel->id; };
    if (std::ranges::equal(channels, mirrors_, {}, id_of, &OpenMirror::id)) return;
    std::vector<OpenMirror> open;
    for (const auto& channel : channels) {
        const auto known = std::ranges::find(mirrors_, channel->id, &OpenMirror::id);
        open.push_back(known != mirrors_.end() ? std::move(*known)
                                               : OpenMirror{channel.get(), channel->id});
    }
    mirrors_ = std::move(open);
}

Mirrors::OpenMirror* Mirrors::find(std::string_view name) {
    const auto found = std::ranges::find_if(
        mirrors_, [name](const OpenMirror& mirror) { return mirror.channel->name == name; });
    return found == mirrors_.end() ? nullptr : &*found;
}

/// Records that `id` no longer leads, and forgets each earlier leader unless it was replaced
/// recently and has been silent since. Such a leader is kept because the winner of the election may
/// hand over at once to a member of higher priority. Later, silence shows no failure: followers
/// rarely talk.
void Mirrors::note_former_leader(MemberId id) {
    std::erase_if(former_leaders_, [this](const auto& former) {
        const Peer* const peer = peers_.find(former.first);
        return peer == nullptr || peer->heard_at > former.second ||
               former.second + 4 * context_.timing().election_max < context_.now();
    });
    former_leaders_[id] = context_.now();
}

void Mirrors::on_turn() {
    follow_component();
    if (mirrors_.empty()) return;
    const bool takes_part =
        group_.raft && context_.life.is_joined() && context_.options.member.role != Role::witness;
    const FencingToken token =
        takes_part ? FencingToken{group_.epoch(), group_.term()} : FencingToken{};
    const bool leader_changed = token != token_ || group_.leader() != leader_;
    token_ = token;
    if (leader_ && leader_changed) note_former_leader(leader_);
    leader_ = group_.leader();
    if (!takes_part) return stop();
    for (OpenMirror& mirror : mirrors_) {
        const std::uint64_t founded = group_.machine->founding().epoch;
        if (const std::uint64_t before = std::exchange(mirror.epoch, founded); before != founded) {
            // After a split, the mirror may hold a rival's block whose epoch would outrank this
            // incarnation's blocks. So discard blocks above this incarnation's first epoch, or
            // above its current epoch if the mirror was just opened (`before` is 0).
            mirror.channel->discard_above(before == 0 ? token.epoch : founded,
                                          context_.time.elapsed);
            mirror.rejected = {};
            mirror.subscribers.clear();
            mirror.incoming = {};
        }
        if (is_too_small(mirror) && context_.now() >= mirror.ask_voters_at) {
            // Check periodically whether the oversized block (`mirror.rejected`) still exists. This
            // mirror cannot become current while that block is the newest. But the block disappears
            // if every member that had it restarts with a smaller mirror. So forget the block, and
            // query the members again.
            mirror.rejected = {};
            mirror.was_complete = false;
            mirror.checking_since = base::never;
        }
        if (leader_changed || mirror.checking_since == base::never) {
            mirror.checking_since = mirror.query_at =
                context_.now() + query_delay(context_, group_, mirror.was_complete);
            mirror.ask_voters_at = base::long_ago;
            mirror.checked.clear();
            mirror.is_complete = mirror.is_confirmed_by_leader = false;
        }
        update_current(mirror);
        subscribe(mirror);
        const base::BlockVersion own = mirror.channel->own.load().version;
        const bool is_new = std::exchange(mirror.published, own) != own;
        if (!is_new && !context_.life.is_leaving()) continue;
        std::optional<Block> copy;
        for (auto& [id, subscriber] : mirror.subscribers) {
            if (is_new || subscriber.awaits_window) offer(mirror, id, subscriber, copy);
        }
    }
    std::atomic<std::uint64_t>& confirmed = mailbox_.lease_signals().mirrors_confirmed;
    if (confirmed < mirrors_.back().id && required_state().awaited == nullptr)
        confirmed = mirrors_.back().id;
}

io::MirrorsState Mirrors::required_state() const {
    const bool is_same_term =
        token_ == FencingToken{group_.epoch(), group_.term()} && leader_ == group_.leader();
    io::MirrorsState state;
    for (const OpenMirror& mirror : mirrors_) {
        if (!mirror.channel->required_for_lease || (is_same_term && mirror.channel->current))
            continue;
        const bool has_rejected = mirror.rejected_size != 0;
        state.are_ready &= mirror.was_complete && !has_rejected;
        if (state.is_too_small) continue;
        state.awaited = mirror.channel;
        state.is_too_small = has_rejected;
    }
    return state;
}

void Mirrors::stop() {
    follow_component();
    for (OpenMirror& mirror : mirrors_) {
        mirror.is_complete = mirror.was_complete = false;
        mirror.channel->current = false;
    }
}

void Mirrors::update_current(OpenMirror& mirror) {
    if (!mirror.is_complete && leader_) {
        const auto is_open = [&](const MemberRecord& member) { return must_check(mirror, member); };
        // A block of the current term is newer than all blocks of earlier terms. A mirror that has
        // such a block need not query the other members.
        const bool has_newest =
            newest_seen(mirror).token == token_ && mirror.channel->rejected_bytes.load() == 0;
        mirror.is_complete = has_newest || mirror.is_confirmed_by_leader ||
                             std::ranges::none_of(group_.roster(), is_open);
        if (mirror.is_complete && !is_too_small(mirror)) {
            // The newest block fits, so clear the Mirror::problem() that a peer's oversized block
            // caused. An oversized local publish() also sets `rejected_bytes`. The compare-and-swap
            // preserves that error.
            std::size_t received = std::exchange(mirror.rejected_size, 0);
            mirror.channel->rejected_bytes.compare_exchange_strong(received, 0);
        }
        mirror.was_complete |= mirror.is_complete;
        if (!mirror.is_complete &&
            context_.may_repeat(mirror.query_at, context_.timing().heartbeat)) {
            for (const MemberRecord& member : group_.roster()) {
                if (is_open(member)) request(mirror, member.id);
            }
        }
    }
    mirror.channel->current.store(mirror.is_complete && !is_too_small(mirror),
                                  std::memory_order_release);
}

bool Mirrors::is_too_small(const OpenMirror& mirror) const {
    return mirror.rejected.sequence != 0 && mirror.rejected == newest_seen(mirror);
}

/// Returns whether the leader may assure its followers that `mirror` has the newest block
/// (MirrorBlock::is_newest). That requires either a block of the current term, or a response from
/// every voter that could have a newer block, except the former leaders.
///
/// `is_complete` alone is not enough, because a timeout also sets it. A voter that did not respond
/// to the leader in time may have a newer block, which the followers could still fetch.
bool Mirrors::knows_newest(const OpenMirror& mirror) const {
    if (!mirror.is_complete || is_too_small(mirror)) return false;
    return newest_seen(mirror).token == token_ ||
           std::ranges::all_of(group_.roster(), [&](const MemberRecord& member) {
               return !may_have_newer_block(mirror, member) ||
                      former_leaders_.contains(member.id) ||
                      !group_.raft->configuration().is_voter(member.id);
           });
}

bool Mirrors::may_have_newer_block(const OpenMirror& mirror, const MemberRecord& member) const {
    return member.id != context_.self && member.role != Role::witness &&
           !peers_.is_dead(member.id) && std::ranges::count(mirror.checked, member.id) == 0;
}

bool Mirrors::must_check(const OpenMirror& mirror, const MemberRecord& member) const {
    if (!may_have_newer_block(mirror, member)) return false;
    const bool is_voter = group_.raft->configuration().is_voter(member.id);
    if (!mirror.was_complete) return is_voter || group_.leads();
    const Timing& timing = context_.timing();
    const Nanos waited = context_.now() - mirror.checking_since;
    // Do not wait for a response from a former leader that has gone silent. It has probably failed,
    // and the application may need this mirror to be current in order to take over. This shortcut
    // applies only to a mirror that has been up to date before.
    const Peer* const peer = peers_.find(member.id);
    const bool has_failed = former_leaders_.contains(member.id) && peer != nullptr &&
                            peer->heard_at + timing.election_min / 2 < context_.now();
    return is_voter && !has_failed && waited < timing.election_min;
}

/// Subscribes to the blocks of the leader and of the other voters. The voters are included because
/// one of them may have a newer block than a newly elected leader, or may become the next leader.
/// Followers in a large group subscribe to fewer members (see relies_on_leader()).
void Mirrors::subscribe(OpenMirror& mirror) {
    const Nanos now = context_.now();
    const Timing& timing = context_.timing();
    if (context_.may_repeat(mirror.ask_voters_at, timing.peer_timeout / 2)) {
        mirror.ask_leader_at = now;
        const auto& voters = group_.raft->configuration().voters;
        std::size_t count = voters.size();
        if (relies_on_leader(context_, group_))
            count = has_fresh_block(mirror) ? 0 : std::min(count, backup_senders);
        for (const MemberId id : std::span(voters).first(count)) {
            if (id != leader_) request(mirror, id);
        }
        std::erase_if(mirror.subscribers, [&](const auto& entry) {
            return !group_.has(entry.first) ||
                   entry.second.requested_at + 2 * timing.peer_timeout < now;
        });
        std::erase_if(windows_, [&](const auto& entry) { return !group_.has(entry.first); });
        mirror.incoming.discard_up_to(newest_seen(mirror));
    }
    if (context_.may_repeat(mirror.ask_leader_at, timing.heartbeat)) request(mirror, leader_);
}

base::BlockVersion Mirrors::newest_seen(const OpenMirror& mirror) const {
    io::BlockHeader newest = mirror.channel->newest_or_tombstone();
    // Allow a block that was too large to be fetched again. Only its header (a tombstone) is
    // stored, and peers send only blocks newer than the returned version. So treat a tombstone for
    // block 7 as version 6. `mirror.rejected` keeps the result at 7 until on_turn() clears that
    // field to retry.
    if (newest.is_tombstone) --newest.version.sequence;
    return std::max(newest.version, mirror.rejected);
}

void Mirrors::request(const OpenMirror& mirror, MemberId to, std::uint16_t piece) {
    const MemberRecord* const member = group_.find(to);
    if (member == nullptr || to == context_.self || member->role == Role::witness ||
        peers_.is_dead(to)) {
        return;
    }
    const io::MirrorChannel& channel = *mirror.channel;
    sender_.send_to(
        to, wire::MirrorRequest{base::RecyclingString(channel.name), newest_seen(mirror),
                                static_cast<std::uint32_t>(channel.capacity), context_.time.elapsed,
                                mirror.is_complete ? 0 : token_.term, true, piece});
}

void Mirrors::handle(MemberId from, const wire::MirrorRequest& request) {
    OpenMirror* const mirror = find(request.name);
    if (!group_.has(from)) return;
    if (mirror != nullptr) serve(*mirror, from, request);
    // Respond only once this member's term has reached `query_term`. Until then, this member may
    // still publish or receive blocks of an earlier term, which the response would omit.
    if (request.query_term == 0 || request.query_term > group_.term()) return;
    wire::MirrorBlock response;
    response.name = request.name;
    response.query_term = request.query_term;
    if (mirror != nullptr) {
        response.version = mirror->channel->newest().value_or(io::BlockHeader{}).version;
        response.is_newest =
            group_.leads() && token_.term == request.query_term && knows_newest(*mirror);
    }
    sender_.send_to(from, std::move(response));
}

void Mirrors::handle(MemberId from, const wire::MirrorBlock& block) {
    OpenMirror* const mirror = find(block.name);
    if (!group_.has(from)) return;
    if (mirror == nullptr) {
        // The pieces of a closed mirror would fill the window that the open ones share with it. So
        // acknowledge them, with a capacity of 0, which stops the sender from sending more data.
        if (block.piece == 0) return;
        sender_.send_to(from, wire::MirrorRequest{
                                  block.name, {}, 0, context_.time.elapsed, 0, true, block.piece});
        return;
    }
    if (block.query_term != 0) {
        if (block.query_term != token_.term) return;
        if (block.version > newest_seen(*mirror)) return;
        if (std::ranges::count(mirror->checked, from) == 0) mirror->checked.push_back(from);
        if (block.is_newest && from == leader_ && avoids_queries(context_, group_))
            mirror->is_confirmed_by_leader = true;
        return;
    }
    const bool is_due =
        receive(*mirror, from, block) && ++mirror->unacknowledged >= block_window(block.size) / 4;
    if (!is_due && block.piece == 0) return;
    mirror->unacknowledged = 0;
    request(*mirror, from, block.piece);
}

bool Mirrors::receive(OpenMirror& mirror, MemberId from, const wire::MirrorBlock& block) {
    // A block with a token from the future would outrank all others. If the token is genuine, the
    // block is requested again when this member learns of the term.
    if (block.version.token > FencingToken{group_.epoch(), group_.term()}) {
        ++context_.drops[DropCause::stale];
        return false;
    }
    io::MirrorChannel& channel = *mirror.channel;
    if (block.version <= newest_seen(mirror)) return false;
    if (block.size > channel.capacity) {
        mirror.rejected = block.version;
        mirror.rejected_size = block.size;
        channel.received.store({block.version, context_.time.elapsed, 0, true}, "");
        channel.rejected_bytes.store(block.size);
        return true;
    }
    const std::optional<Payload> data = mirror.incoming.add(from, block);
    if (!data) return false;
    channel.received.store(
        {block.version, std::min(block.published, context_.time.elapsed), block.size},
        data->view().data());
    channel.rejected_bytes.store(0);
    return true;
}

}  // namespace quorate::group
