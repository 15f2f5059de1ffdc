// Sends and delivers unreplicated messages. Each receiver gets a sender's messages in order, and
// losses are counted. A frame from a sender that is not in the roster yet is queued for a limited
// time (admit_waiting()). MessageOrder holds frames that arrive out of order. A published message
// that TopicFilters excludes is neither sent to that receiver nor counted, so it is never a loss.
//
//   messages.send(to, address, request, data);   // adds to the current batch
//   messages.flush();
//   messages.arrived(header, frame);
//   messages.on_heartbeat();
//
// The messages of one loop iteration are batched into one frame per receiver, up to a size limit,
// to amortize the cost of a frame.
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "base/recycling.h"
#include "group/core/services.h"
#include "group/messages/known_leaders.h"
#include "group/messages/message_order.h"
#include "group/messages/topic_filters.h"

namespace quorate::group {

class Messages : Services {
public:
    /// Receives the messages that other classes handle: questions and answers (request_response.h),
    /// and published messages (pub_sub.h).
    using TakeOther = std::function<void(MemberId from, const wire::AppMessage&)>;
    Messages(const Services& services, TakeOther take_other)
        : Services(services), take_other_(std::move(take_other)) {}

    // ---- sending ----
    /// Returns an error if `to` cannot receive a direct message, otherwise nullopt.
    std::optional<Error> check_receiver(MemberId to) const;
    /// Adds a message to the batch for `to`, or for the whole group if `to` is empty. `request`
    /// completes when the batch is flushed, and fails if a receiver's send queue is full. It is 0
    /// if no request waits for the message. `leader_term` is that of io::SendToGroup.
    void send(MemberId to, wire::AppMessage::Address address, RequestId request, Payload data,
              raft::Term leader_term = 0);
    void flush();
    /// Sends `message` immediately in its own frame, after flushing the batch for `to`. Returns
    /// false if the send queue to `to` is full or the endpoint of `to` is unknown.
    bool send_alone(MemberId to, wire::AppMessage message, raft::Term leader_term = 0);
    /// Handles the grant or revocation of a peer's topic filter.
    void update_filter(MemberId from, const wire::TopicFilter& filter);
    /// Sends the frames whose wait for their receiver's topic filter ends by `time`.
    void stop_awaiting_filters(Nanos time = base::never);
    /// Returns when this member last sent a message to the whole group, or long_ago if it never
    /// has.
    Nanos sent_to_all_at() const { return sent_to_all_at_; }
    /// Returns the number of messages sent to `id`, and the time of the last.
    SentMessages::Receiver sent_to(MemberId id) const { return sent_.peek(id); }
    /// Returns the members that this member recently sent messages to, and that have since been
    /// evicted for being silent. They may still be running, and may rejoin.
    std::vector<MemberId> evicted_receivers() const;
    /// Returns how many messages this member has sent to each receiver. Its Leave entry carries
    /// these counts, so that the receivers can detect lost messages.
    std::vector<consensus::SentCount> sent_counts() const;

    // ---- receiving ----
    void arrived(const wire::Header& from, const wire::AppMessages& messages);
    /// Delivers the queued frames whose sender is now in the roster, and drops those that have
    /// waited too long. Call when this member or another member has joined.
    void admit_waiting();
    /// Records the leader that Raft knows. Call after each step of Raft.
    void note_leader();

    // ---- timers and state changes ----
    void on_heartbeat();
    /// Call when member `id` is heard again after being silent from time `since`. If the last
    /// messages to `id` may have been lost, schedules a frame with the message count, so that `id`
    /// can detect the loss.
    void heard_again(MemberId id, Nanos since) { sent_.heard_again(id, since, now()); }
    /// on_farewell() and on_member_left() deliver a departing sender's buffered out-of-order
    /// frames, and report its missing messages as lost. Call them before posting MemberLeft.
    void on_farewell(const wire::Header& from, const wire::Farewell& farewell);
    void on_member_left(const consensus::RosterLeft& left);
    void on_member_joined(MemberId id) { order_.set_departed(id, false); }
    /// Call after this process was paused. Restarts the waits for missing frames.
    void on_local_stall() { order_.on_local_stall(context_.now()); }
    /// Call when member `id` has restarted. Resets the message counts in both directions, and drops
    /// the queued frames from `id`.
    void starts_again(MemberId id);
    /// Forgets all message counts and queued frames. Call when this member takes a new id.
    void reset();

private:
    /// The messages that the component has sent to one receiver in this loop iteration.
    struct Batch {
        MemberId to;  ///< The receiver, or an empty id for the whole group.
        std::vector<RequestId, base::RecyclingAllocator<RequestId>> requests;
        wire::AppMessageList messages;
        std::size_t bytes = 0;
        raft::Term former_term = 0;  ///< See former_term().
    };
    struct Waiting {
        wire::Header header;
        wire::AppMessages messages;
        /// The number of the sender's messages that were lost just before this frame.
        std::uint64_t lost = 0;
        Nanos until{};
        /// True if this element carries no messages, and only queues the report of `lost` behind
        /// the sender's earlier frames.
        bool is_marker = false;
    };

    void flush(Batch& batch);
    /// Returns `leader_term` if this member led that term and has stepped down since, otherwise 0.
    raft::Term former_term(raft::Term leader_term) const;
    wire::AppMessages next_frame(raft::Term former_term);
    bool send_to_roster(wire::AppMessages messages);
    bool send_to_one(MemberId to, wire::AppMessages messages);
    bool send_filtered(MemberId to, const wire::AppMessages& messages);
    bool transmit(MemberId to, wire::AppMessages messages);
    void send_held(MemberId to);
    bool send_count(MemberId to, std::uint32_t filter_query = 0);
    void take_in_order(const wire::Header& from, const wire::AppMessages& messages);
    void add_loss_behind_waiting(const wire::Header& from, std::uint64_t lost);
    void take_held(MemberId sender);
    /// Removes the sender's frames from `waiting_`. Returns the number of messages to report as
    /// lost: the messages in those frames, plus the earlier losses stored with them
    /// (Waiting::lost).
    std::uint64_t drop_waiting(MemberId sender);
    bool is_from_replaced_leader(MemberId from, const wire::AppMessages& messages);
    void deliver(MemberId from, const wire::AppMessages& messages, std::uint64_t lost = 0);
    void deliver(MemberId from, const wire::AppMessages& sent, const wire::AppMessage& message);

    TakeOther take_other_;
    std::vector<Batch> batches_;
    std::uint64_t sequence_ = 0;
    SentMessages sent_{context_.options.member.peers, context_.timing()};
    TopicFilters filters_{*this, std::bind_front(&Messages::send_count, this)};
    Nanos sent_to_all_at_ = base::long_ago;
    MessageOrder order_{context_.options.member.peers, context_.timing()};
    std::deque<Waiting> waiting_;
    std::size_t waiting_bytes_ = 0;
    KnownLeaders leaders_;
    FencingToken last_led_{};  ///< The last term that this member led under its current id.
};

}  // namespace quorate::group
