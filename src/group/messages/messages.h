// The room `messages` has what members say to each other beside the log. What they agree on is none
// of it.
//
// In order for each receiver, and what was lost is counted. What comes before its sender is known
// waits for a while (admit_waiting()); what comes before its turn waits in message_order.h.
//
//   messages.send(to, address, request, data);   // leaves with the others of this turn
//   messages.flush();
//   messages.arrived(header, frame);
//   messages.on_heartbeat();
//
// What one turn has for a receiver leaves as one frame, so that a frame's cost is shared by what
// came meanwhile. One loop owns it.
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "base/recycling.h"
#include "group/core/post.h"
#include "group/messages/message_order.h"

namespace quorate::group {

class Messages {
public:
    /// It takes questions and answers (questions.h), and news (news.h).
    using TakeOther = std::function<void(MemberId from, const wire::AppMessage&)>;
    Messages(Context& context, const GroupState& group, Peers& peers, Post& post,
             TakeOther take_other);

    // ---- out ----
    /// Why nothing can be said to `to` alone, if so.
    std::optional<Error> why_not_to(MemberId to) const;
    /// To `to`, or to the whole group if it is none; `request` is answered when it left.
    void send(MemberId to, wire::AppMessage::Address address, RequestId request, Payload data);
    void flush();
    /// Behind what was said to `to` before; false where its link is full.
    bool send_alone(MemberId to, wire::AppMessage message);
    /// The last message to all.
    Nanos sent_to_all_at() const { return sent_to_all_at_; }

    // ---- in ----
    void arrived(const wire::Header& from, const wire::AppMessages& messages);
    /// This member or another has come in: messages may have waited for it.
    void admit_waiting();
    /// The sender of the last message to this member, or to it as the leader; none yet: none.
    MemberId last_direct_from() const { return last_direct_from_; }

    // ---- time ----
    void on_heartbeat();
    /// `id` speaks again, and had been silent since then: what it was sent last may be lost.
    void heard_again(MemberId id, Nanos since);
    /// This member was stopped itself.
    void on_local_stall() { order_.on_local_stall(context_.now()); }
    /// Goes by context.timing() from now on.
    void on_other_timing() {
        const Nanos heartbeat = context_.timing().heartbeat;
        sent_.set_soon(heartbeat / 2);
        order_.set_patience(std::max<Nanos>(2 * heartbeat, std::chrono::milliseconds(100)));
    }
    /// Another process goes by `id` now: messages to it and from it count from 1 again.
    void starts_again(MemberId id);
    /// This member has another id now.
    void begin_anew();

private:
    /// What the component sent in this turn, by receiver.
    struct Batch {
        MemberId to;  ///< none: the whole group
        std::vector<RequestId, base::RecyclingAllocator<RequestId>> requests;
        wire::AppMessageList messages;
        std::size_t bytes = 0;
    };
    struct Waiting {
        wire::Header header;
        wire::AppMessages messages;
        std::uint64_t lost = 0;  ///< before them
        Nanos until{};
    };

    void flush(Batch& batch);
    wire::AppMessages next_frame();
    bool send_to_roster(wire::AppMessages messages);
    bool send_to_one(MemberId to, wire::AppMessages messages);
    void take_in_order(const wire::Header& from, const wire::AppMessages& messages);
    void take_held(MemberId sender);
    void deliver(MemberId from, const wire::AppMessages& messages, std::uint64_t lost = 0);
    void deliver(MemberId from, const wire::AppMessages& sent, const wire::AppMessage& message);

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    Post& post_;
    TakeOther take_other_;
    std::vector<Batch> batches_;
    std::uint64_t sequence_ = 0;
    SentMessages sent_;
    Nanos sent_to_all_at_ = base::long_ago;
    MessageOrder order_;
    std::deque<Waiting> waiting_;
    std::size_t waiting_bytes_ = 0;
    MemberId last_direct_from_;
};

}  // namespace quorate::group
