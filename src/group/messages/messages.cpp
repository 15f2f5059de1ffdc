#include "group/messages/messages.h"

#include <algorithm>

#include "group/core/message_age.h"

namespace quorate::group {

namespace {
/// The limit on the frames that wait for their sender to appear in the roster. It covers all
/// senders together, because forged sender ids would evade the per-sender limit below.
constexpr std::size_t max_waiting_frames = 4096;
constexpr std::size_t max_waiting_frames_of_one = 1024;
/// The limit on the bytes in the waiting frames of all senders. The last frame may exceed it.
constexpr std::size_t max_waiting_bytes = 64 << 20;
/// A batch is sent once it reaches this size. A received message references its frame, so a
/// component that keeps one small message keeps the whole frame in memory. Frames must therefore
/// not grow without limit.
constexpr std::size_t batch_bytes = 64 * 1024;

std::size_t bytes_of(const wire::AppMessages& messages) {
    std::size_t bytes = 0;
    for (const wire::AppMessage& message : messages.messages) bytes += message.data.size();
    return bytes;
}

/// Returns whether `message` is delivered even if its sender has been replaced as the leader. An
/// answer was requested by the receiver, and a standby's report on its own end commands nothing.
bool outlasts_leadership(const wire::AppMessage& message) {
    return message.address == wire::AppMessage::Address::answer ||
           (message.address == wire::AppMessage::Address::news &&
            !TopicFilters::is_filterable(message));
}
}  // namespace

std::optional<Error> Messages::check_receiver(MemberId to) const {
    const MemberRecord* member = group_.find(to);
    if (!context_.life.is_joined()) return Error{ErrorCode::unknown_member, not_in_the_group};
    if (member == nullptr) {
        return Error{
            ErrorCode::unknown_member,
            "member " + to.hex() + " is not in the roster: use an id that members() returns"};
    }
    if (member->role == Role::witness) {
        return Error{ErrorCode::unknown_member,
                     "member " + to.hex() + " is a witness and cannot receive messages"};
    }
    return std::nullopt;
}

void Messages::send(MemberId to, wire::AppMessage::Address address, RequestId request, Payload data,
                    raft::Term leader_term) {
    const raft::Term term = former_term(leader_term);
    // A frame has one term, and the flush of all batches keeps the messages in their order.
    if (!batches_.empty() && batches_.front().former_term != term) flush();
    auto batch = std::ranges::find(batches_, to, &Batch::to);
    if (batch == batches_.end()) {
        batch = batches_.emplace(batches_.end());
        batch->to = to;
        batch->former_term = term;
    }
    batch->bytes += data.size();
    context_.copy_budget.charge(data.size());
    if (request != 0) batch->requests.push_back(request);
    batch->messages.push_back(
        {address, context_.message_time(), std::move(data), 0, message_stamp(context_)});
    if (batch->bytes >= batch_bytes) {
        flush(*batch);
        batches_.erase(batch);
    }
}

void Messages::flush() {
    for (Batch& batch : batches_) flush(batch);
    batches_.clear();
}

bool Messages::send_alone(MemberId to, wire::AppMessage message, raft::Term leader_term) {
    const auto before = std::ranges::find(batches_, to, &Batch::to);
    if (before != batches_.end()) {
        flush(*before);
        batches_.erase(before);
    }
    context_.copy_budget.charge(message.data.size());
    wire::AppMessages alone = next_frame(former_term(leader_term));
    alone.messages.push_back(std::move(message));
    peers_.sent_to(to, context_.now());
    if (to != context_.self) return send_to_one(to, std::move(alone));
    deliver(to, alone);
    return true;
}

raft::Term Messages::former_term(raft::Term leader_term) const {
    const bool still_leads = group_.leads() && group_.term() == leader_term;
    return still_leads || leader_term > last_led_.term ? 0 : leader_term;
}

/// A message that was sent under a lease stays the leader's, or no receiver would drop it.
wire::AppMessages Messages::next_frame(raft::Term former_term) {
    wire::AppMessages messages;
    messages.from_leader = former_term != 0 || group_.leads();
    messages.epoch = former_term != 0 ? last_led_.epoch : group_.epoch();
    messages.term = former_term != 0 ? former_term : group_.term();
    return messages;
}

void Messages::flush(Batch& batch) {
    wire::AppMessages messages = next_frame(batch.former_term);
    messages.messages = std::move(batch.messages);
    const bool to_group = !batch.to;
    if (to_group) sent_to_all_at_ = context_.now();
    peers_.sent_to(batch.to, context_.now());
    if (to_group || batch.to == context_.self) deliver(context_.self, messages);
    const bool taken = to_group                    ? send_to_roster(std::move(messages))
                       : batch.to == context_.self ? true
                                                   : send_to_one(batch.to, std::move(messages));
    for (const RequestId request : batch.requests) {
        if (taken) {
            context_.done(request);
        } else {
            context_.failed(
                request, ErrorCode::would_block,
                to_group ? "at least one member missed the message because the send queue to it is "
                           "full: send less, or wait until that member catches up or is evicted"
                         : "cannot send the message: the send queue to its recipient is full; "
                           "retry after a short delay");
        }
    }
}

/// Sends a frame of direct messages, behind any frames that wait for the topic filter of `to`.
bool Messages::send_to_one(MemberId to, wire::AppMessages messages) {
    return filters_.is_holding(to) ? send_filtered(to, messages)
                                   : transmit(to, std::move(messages));
}

/// Sends those of `messages` that `to` may want, or holds them until its filter arrives.
bool Messages::send_filtered(MemberId to, const wire::AppMessages& messages) {
    if (filters_.is_holding(to)) {
        if (filters_.hold(to, messages)) return true;
        send_held(to);
    }
    wire::AppMessages wanted = filters_.select(to, messages);
    return wanted.messages.empty() || transmit(to, std::move(wanted));
}

void Messages::send_held(MemberId to) {
    for (const wire::AppMessages& held : filters_.release(to)) {
        wire::AppMessages wanted = filters_.select(to, held);
        const std::size_t count = wanted.messages.size();
        // The requests have succeeded, so the receiver must report what the link rejects as lost.
        if (count > 0 && !transmit(to, std::move(wanted)))
            sent_.add(sent_.to(to), count, context_.now());
    }
}

void Messages::update_filter(MemberId from, const wire::TopicFilter& filter) {
    if (filters_.update(from, filter)) send_held(from);
    if (filter.step == wire::TopicFilter::Step::revoke)
        sender_.send_to(from, wire::TopicFilter{wire::TopicFilter::Step::confirm, filter.number});
}

void Messages::stop_awaiting_filters(Nanos time) {
    while (const MemberId to = filters_.find_due(time)) send_held(to);
}

/// Sends a frame without messages, which only reports the count of the earlier ones.
bool Messages::send_count(MemberId to, std::uint32_t filter_query) {
    wire::AppMessages none;
    none.sequence = ++sequence_;
    none.before = sent_.peek(to).count;
    none.filter_query = filter_query;
    return sender_.send_to(to, std::move(none));
}

/// Sends one frame to `to`. Returns false if the send queue is full or the endpoint of `to` is
/// unknown. The component is notified of that failure, so the rejected messages are left out of the
/// count by which the receiver detects losses.
bool Messages::transmit(MemberId to, wire::AppMessages messages) {
    SentMessages::Receiver& receiver = sent_.to(to);
    const std::size_t count = messages.messages.size();
    messages.sequence = ++sequence_;
    messages.before = receiver.count;
    const std::size_t bytes = bytes_of(messages);
    if (!sender_.send_to(to, std::move(messages))) return false;
    sender_.note_bulk(to, bytes);
    sent_.add(receiver, count, context_.now());
    return true;
}

bool Messages::send_to_roster(wire::AppMessages messages) {
    const bool is_filterable = std::ranges::any_of(messages.messages, TopicFilters::is_filterable);
    bool all = true;
    base::RecyclingVector<MemberId> unfiltered;
    for (const MemberRecord& member : group_.roster()) {
        if (member.id == context_.self || member.role == Role::witness) continue;
        if ((is_filterable && filters_.prepare(member.id, messages.messages)) ||
            filters_.is_holding(member.id)) {
            all &= send_filtered(member.id, messages);
        } else {
            unfiltered.push_back(member.id);
        }
    }
    if (unfiltered.empty()) return all;
    const std::size_t count = messages.messages.size();
    const std::size_t bytes = bytes_of(messages);
    messages.sequence = ++sequence_;
    wire::FrameEncoder frame(sender_.frame_to({}, std::move(messages)));
    for (const MemberId id : unfiltered) {
        SentMessages::Receiver& receiver = sent_.to(id);
        const bool taken = sender_.send_bytes(
            sender_.endpoint_of(id),
            frame.messages_for(id, sender_.addressed_run_of(id), receiver.count));
        all &= taken;
        if (!taken) continue;
        sent_.add(receiver, count, context_.now());
        sender_.note_bulk(id, bytes);
    }
    return all;
}

std::vector<MemberId> Messages::evicted_receivers() const {
    std::vector<MemberId> evicted;
    for (const auto& [id, receiver] : sent_.all()) {
        // Skip receivers that are still in the roster, are dead, or left voluntarily. In a durable
        // group, `left_cleanly` does not rule out an eviction: the peer may have left, returned
        // from a backup with the same id and run, and then been evicted.
        if (group_.has(id) || peers_.is_dead(id) ||
            (peers_.has_left_cleanly(id) && !context_.options.spec.durable))
            continue;
        if (receiver.last + context_.forgets_after() > context_.now()) evicted.push_back(id);
    }
    return evicted;
}

std::vector<consensus::SentCount> Messages::sent_counts() const {
    std::vector<consensus::SentCount> counts;
    const auto add = [&](MemberId id) {
        const std::uint64_t count = sent_.peek(id).count;
        if (count == 0 || counts.size() == consensus::StateMachine::max_roster) return;
        counts.push_back({id, sender_.addressed_run_of(id), count});
    };
    for (const MemberRecord& member : group_.roster()) add(member.id);
    for (const MemberId id : evicted_receivers()) add(id);
    return counts;
}

void Messages::arrived(const wire::Header& from, const wire::AppMessages& messages) {
    if (from.receiver_run != context_.run) {
        // The messages were addressed to this member before its restart.
        context_.drops[DropCause::stale] += messages.messages.size();
        return;
    }
    const MessageOrder::Place place = order_.place(from, messages, now());
    if (place == MessageOrder::Place::late)
        context_.drops[DropCause::stale] += messages.messages.size();
    if (place != MessageOrder::Place::next) return;
    take_in_order(from, messages);
    take_held(from.sender);
}

void Messages::take_held(MemberId sender) {
    while (const auto held = order_.next_held(sender)) {
        take_in_order(held->header, held->messages);
    }
}

void Messages::take_in_order(const wire::Header& from, const wire::AppMessages& messages) {
    const std::uint64_t lost = order_.take_lost(from.sender);
    if (messages.messages.empty() && lost == 0) return;
    const bool acquainted = context_.life.is_joined() && group_.has(from.sender);
    const auto of_sender = static_cast<std::size_t>(std::ranges::count_if(
        waiting_, [&](const auto& waiting) { return waiting.header.sender == from.sender; }));
    if (acquainted && of_sender == 0) {
        deliver(from.sender, messages, lost);
        return;
    }
    if (!acquainted && context_.life.is_joined() && order_.has_departed(from.sender)) {
        // The sender has already left, so drop these messages and report them as lost.
        // on_member_left() has not reported them yet: it reports losses only up to the message
        // count in the sender's Leave entry, and these messages lie beyond that count.
        context_.drops[DropCause::unknown_sender] += messages.messages.size();
        deliver(from.sender, {}, lost + messages.messages.size());
        return;
    }
    // The sender may have applied its own or this member's Join entry before this member has. Queue
    // the frame until both are in the local roster, so that no message between roster members is
    // lost. If the queue is full, drop the frame and count its messages as lost.
    const auto frames =
        static_cast<std::size_t>(std::ranges::count(waiting_, false, &Waiting::is_marker));
    if (of_sender >= max_waiting_frames_of_one || frames >= max_waiting_frames ||
        waiting_bytes_ >= max_waiting_bytes) {
        context_.drops[DropCause::overflow] += messages.messages.size();
        return add_loss_behind_waiting(from, lost + messages.messages.size());
    }
    // Make frames expire in order of arrival, even if peer_timeout was just shortened. Otherwise
    // the loss of a later frame could be reported before an earlier frame is delivered.
    Nanos until = context_.now() + context_.timing().peer_timeout;
    if (!waiting_.empty()) until = std::max(until, waiting_.back().until);
    waiting_.push_back({from, messages, lost, until});
    waiting_bytes_ += bytes_of(messages);
    if (acquainted) admit_waiting();
}

/// Records that `lost` messages from `from.sender` were lost. The loss must be reported after the
/// sender's earlier frames. So if `waiting_` holds frames of this sender, a placeholder for the
/// loss (`is_marker`) is queued behind those frames.
void Messages::add_loss_behind_waiting(const wire::Header& from, std::uint64_t lost) {
    const auto last = std::find_if(waiting_.rbegin(), waiting_.rend(), [&](const Waiting& each) {
        return each.header.sender == from.sender;
    });
    if (last == waiting_.rend()) {
        order_.add_lost(from.sender, lost);
    } else if (last->is_marker) {
        last->lost += lost;
    } else {
        waiting_.push_back({from, {}, lost, waiting_.back().until, true});
    }
}

void Messages::admit_waiting() {
    if (waiting_.empty()) return;
    std::deque<Waiting> waiting;
    waiting.swap(waiting_);
    waiting_bytes_ = 0;
    for (auto next = waiting.begin(); next != waiting.end();) {
        Waiting& each = *next++;
        const bool ours = group_.incarnation() == each.header.incarnation;
        if (ours && context_.life.is_joined() && group_.has(each.header.sender)) {
            const std::uint64_t dropped = order_.take_lost(each.header.sender);
            deliver(each.header.sender, each.messages, dropped + each.lost);
        } else if (context_.now() < each.until) {
            waiting_bytes_ += bytes_of(each.messages);
            waiting_.push_back(std::move(each));
        } else {
            context_.drops[DropCause::unknown_sender] += each.messages.messages.size();
            const std::uint64_t lost = each.lost + each.messages.messages.size();
            // Report the loss before the sender's next frame, which may also be in the queue.
            const auto behind = std::find_if(next, waiting.end(), [&](const auto& later) {
                return later.header.sender == each.header.sender;
            });
            const Peer* peer = peers_.find(each.header.sender);
            if (behind != waiting.end()) {
                behind->lost += lost;
            } else if (ours && context_.life.is_joined() && peer != nullptr &&
                       peer->sent_farewell) {
                // The sender has left and will send no more frames, so report the loss now.
                deliver(each.header.sender, {}, lost);
            } else {
                order_.add_lost(each.header.sender, lost);
            }
        }
    }
}

void Messages::on_farewell(const wire::Header& from, const wire::Farewell& farewell) {
    if (from.incarnation != group_.incarnation()) return;
    while (order_.skip_gap(from.sender)) take_held(from.sender);
    if (from.receiver_run == context_.run) order_.skip_to(from.sender, farewell.messages);
    take_in_order(from, {});
}

void Messages::on_member_left(const consensus::RosterLeft& left) {
    const MemberId id = left.member.id;
    // The rest of this function reports the missing messages of the departed member `id` as lost.
    // Skip that in two cases:
    // - The member was evicted rather than leaving by itself. It may return, and its messages may
    //   still arrive.
    // - The member has restarted since this Leave entry. Its new process numbers messages from 0,
    //   so the entry's message counts do not apply.
    const bool restarted = std::max(left.run, left.member.run) < sender_.addressed_run_of(id);
    const bool is_own_entry = left.reason == Departure::left || !left.sent.empty();
    if (!is_own_entry || restarted) return;
    // If this member has not joined, report losses only if the entry lists this process as a
    // receiver, as it can after an eviction. Otherwise this member may be a newcomer that is
    // replaying an old Leave entry and has missed no messages.
    const auto is_for_self = [this](const consensus::SentCount& sent) {
        return sent.receiver == context_.self && sent.receiver_run == context_.run;
    };
    const auto sent = std::ranges::find_if(left.sent, is_for_self);
    if (!context_.life.is_joined() && sent == left.sent.end()) return;
    // Deliver the sender's buffered out-of-order frames, skipping the gaps between them. Do not use
    // take_held(): it would move them to `waiting_`, because the sender is no longer in the roster.
    while (order_.skip_gap(id)) {
        while (const auto held = order_.next_held(id)) {
            if (context_.life.is_joined()) {
                deliver(id, held->messages, order_.take_lost(id));
            } else {
                order_.add_lost(id, held->messages.messages.size());
            }
        }
    }
    if (sent != left.sent.end()) order_.skip_to(id, sent->messages);
    // Report the losses. Any frames of this sender that are still queued in `waiting_` are lost
    // too, because a queued frame is delivered only if its sender is in the roster.
    deliver(id, {}, order_.take_lost(id) + drop_waiting(id));
    order_.set_departed(id, true);
}

void Messages::starts_again(MemberId id) {
    sent_.forget(id);
    filters_.forget(id);
    order_.forget(id);
    drop_waiting(id);
}

std::uint64_t Messages::drop_waiting(MemberId sender) {
    std::uint64_t lost = 0;
    std::erase_if(waiting_, [&](const Waiting& each) {
        if (each.header.sender != sender) return false;
        waiting_bytes_ -= bytes_of(each.messages);
        lost += each.lost + each.messages.messages.size();
        return true;
    });
    return lost;
}

void Messages::reset() {
    sent_.clear();
    filters_.clear();
    order_.clear();
    waiting_.clear();
    waiting_bytes_ = 0;
    leaders_ = {};
    last_led_ = {};
}

/// Expires the queued frames that have waited too long, and stops waiting for missing frames that
/// are overdue. Also sends the count-only frames that are due, by which receivers detect the loss
/// of trailing messages.
void Messages::on_heartbeat() {
    admit_waiting();
    while (const MemberId sender = order_.give_up_waiting(context_.now())) take_held(sender);
    sent_.send_due_counts(context_.now(), [this](MemberId to, std::uint64_t) {
        if (group_.has(to)) send_count(to);
    });
    stop_awaiting_filters(context_.now());
    filters_.forget_departed();
}

void Messages::deliver(MemberId from, const wire::AppMessages& messages, std::uint64_t lost) {
    if (context_.options.member.role == Role::witness) return;
    const bool stale = context_.options.member.drop_stale_leader_messages &&
                       is_from_replaced_leader(from, messages);
    const auto dropped = static_cast<std::uint64_t>(
        stale ? std::ranges::count_if(messages.messages, std::not_fn(outlasts_leadership)) : 0);
    context_.drops[DropCause::stale_leader] += dropped;
    if (lost + dropped > 0) context_.outbox.post(MessagesLost{from, lost + dropped});
    for (const wire::AppMessage& message : messages.messages) {
        if (!stale || outlasts_leadership(message)) deliver(from, messages, message);
    }
}

void Messages::note_leader() {
    if (const MemberId leader = group_.leader()) leaders_.add(leader, group_.term());
    if (group_.leads()) last_led_ = {group_.epoch(), group_.term()};
}

/// Also records the sender as a leader, because its messages may overtake its Raft frames. Events
/// are dispatched in the order of delivery, so no message follows one of its sender's successor.
bool Messages::is_from_replaced_leader(MemberId from, const wire::AppMessages& messages) {
    if (!messages.from_leader) return false;
    leaders_.add(from, messages.term);
    return leaders_.is_replaced(from, messages.term);
}

void Messages::deliver(MemberId from, const wire::AppMessages& sent,
                       const wire::AppMessage& message) {
    const std::int64_t received = context_.message_time();
    const Duration age = age_to_post(context_, message.sent_ns, message.stamp);
    const std::uint64_t epoch = sent.from_leader ? sent.epoch : 0;
    const raft::Term term = sent.from_leader ? sent.term : 0;
    switch (message.address) {
        case wire::AppMessage::Address::group:
            context_.outbox.post(Message{from, message.data, false, 0, message.sent_ns, received,
                                         sent.from_leader, epoch, term, age});
            break;
        case wire::AppMessage::Address::leader:
            // Drop a message for the leader if this member no longer leads.
            if (!group_.leads()) {
                ++context_.drops[DropCause::stale];
                break;
            }
            context_.outbox.post(
                MessageToLeader{from, message.data, message.sent_ns, received, age});
            break;
        case wire::AppMessage::Address::member:
            context_.outbox.post(MessageToMember{from, sent.from_leader, epoch, term, message.data,
                                                 message.sent_ns, received, age});
            break;
        case wire::AppMessage::Address::question:
        case wire::AppMessage::Address::answer:
        case wire::AppMessage::Address::news:
            take_other_(from, message);
            break;
    }
}

}  // namespace quorate::group
