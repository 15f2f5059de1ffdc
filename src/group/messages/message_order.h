// Ordering and loss detection for unreplicated messages, which members send to each other directly
// instead of through the log. Each frame carries the number of messages that its sender has
// previously sent to that receiver.
//
// Both classes are used only by the loop's thread. In-order frames cause no allocation, except for
// the first frame to or from a member.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/time.h"
#include "quorate/id.h"
#include "quorate/spec.h"
#include "wire/frame.h"

namespace quorate::group {

using base::Nanos;

/// The receiver's side. Holds a frame that arrives early, because the frames before it may still be
/// in transit on an older connection. Messages that never arrive are counted as lost.
///
///   if (order.place(header, messages, now) == MessageOrder::Place::next) …  // deliver it
///   while (auto ready = order.next_held(header.sender)) …         // then its held successors
///   while (const MemberId sender = order.give_up_waiting(now)) …  // periodically
///
/// Frames may be forged, so the amount of held data is bounded. A forged count that is far ahead
/// blocks the real sender's messages for at most a few seconds.
class MessageOrder {
public:
    enum class Place : std::uint8_t {
        next,  ///< The frame is next in order, and the caller must deliver it.
        /// Earlier messages are still missing, so the frame is held. If the buffer is full, the
        /// frame is dropped instead and later counted as lost.
        early,
        late,  ///< The frame is a duplicate, or its messages were already counted as lost.
    };
    struct Held {
        wire::Header header;
        wire::AppMessages messages;
        Nanos since{};
    };

    /// Tracks at most `most` senders. `timing` must outlive this object, and may change.
    MessageOrder(std::size_t most, const Timing& timing) : most_(most), timing_(timing) {}

    Place place(const wire::Header& from, const wire::AppMessages& messages, Nanos now);
    /// Removes and returns the sender's held frame that is now next in order, or nullopt if there
    /// is no such frame.
    std::optional<Held> next_held(MemberId sender);
    /// Finds a sender whose missing messages have timed out, counts them as lost, and returns its
    /// id. The caller then drains next_held(). Returns an empty id if no wait has timed out.
    MemberId give_up_waiting(Nanos now);
    /// Restarts all waits after this process was paused, because the missing frames may have
    /// arrived and not been read yet.
    void on_local_stall(Nanos now);

    /// Adds `count` to the sender's lost messages. Call it after dropping messages that this class
    /// had already accepted as in order.
    void add_lost(MemberId sender, std::uint64_t count) { add_lost(sender_of(sender), count); }
    /// Returns and resets the number of the sender's lost messages that have not been reported yet.
    std::uint64_t take_lost(MemberId sender);

    /// Stops waiting for the messages that are missing before the sender's first held (buffered,
    /// out-of-order) frame, and counts them as lost. The caller then drains next_held(). Returns
    /// false if no frame is held.
    bool skip_gap(MemberId sender);
    /// Counts as lost those of the sender's first `count` messages that have not arrived. The
    /// caller must first drain the sender's buffered frames with skip_gap() and next_held().
    void skip_to(MemberId sender, std::uint64_t count);
    /// Records whether the sender has left the roster voluntarily. If it has, place() treats every
    /// frame below the expected message number as late, and never as a restart of the numbering.
    void set_departed(MemberId sender, bool departed);
    bool has_departed(MemberId sender) const;

    /// Forgets a sender that has restarted, because the new process restarts its message count.
    void forget(MemberId sender);
    /// Forgets all senders. Call when this member takes a new id, because senders count their
    /// messages to the new id from 0.
    void clear();
    std::size_t held_frames() const { return held_frames_; }

private:
    struct Sender {
        std::uint64_t next = 0;      ///< The number of messages received or counted as lost so far.
        std::uint64_t sequence = 0;  ///< The sequence number of the last accepted frame.
        std::uint64_t lost = 0;      ///< The number of lost messages not yet reported.
        Nanos heard_at = base::long_ago;
        bool departed = false;
        /// When to count the missing messages as lost. Postponed whenever a missing frame arrives.
        Nanos give_up_at = base::never;
        std::map<std::uint64_t, Held> held;
        // These fields detect that `next` is too high, for example after a forged frame. They
        // describe the current series of consecutive frames numbered below `next`. The series
        // covers the message numbers [behind_from, behind_next). See is_persistently_behind().
        std::uint64_t behind_from = 0;
        std::uint64_t behind_next = 0;
        std::uint64_t behind_frames = 0;
        Nanos behind_since = base::never;
    };

    /// Returns how long to wait for a missing frame.
    Nanos gap_timeout() const {
        return std::max<Nanos>(2 * timing_.heartbeat, std::chrono::milliseconds(100));
    }
    Sender& sender_of(MemberId id);
    void add_lost(Sender& sender, std::uint64_t count);
    void forget_one();
    void take(Sender& sender, const wire::AppMessages& messages, Nanos now);
    Place hold(Sender& sender, const wire::Header& from, const wire::AppMessages& messages,
               Nanos now);
    static bool is_persistently_behind(Sender& sender, const wire::AppMessages& messages,
                                       Nanos now);
    void drop(Sender& sender, std::map<std::uint64_t, Held>::iterator held);
    void drop_all(Sender& sender);

    std::size_t most_;
    const Timing& timing_;
    std::map<MemberId, Sender> senders_;
    /// True if senders_ has overflowed and dropped a sender since the last clear().
    bool forgot_ = false;
    bool some_lost_ = false;  ///< True if any loss has been counted since the last clear().
    std::size_t held_frames_ = 0;
    std::size_t held_bytes_ = 0;
};

/// The sender's side. Counts the messages sent to each receiver. After the last message it
/// schedules a frame that carries only the count, so that the receiver also detects the loss of
/// trailing messages. That frame is sent twice: after a short delay, and again when a broken
/// connection has had time to be re-established. An idle sender then sends no further counts,
/// unless heard_again() schedules them.
class SentMessages {
public:
    struct Receiver {
        std::uint64_t count = 0;
        Nanos last = base::long_ago;  ///< When the last message was sent to this receiver.
        Nanos send_count_at = base::never;
        bool repeat_count = false;
    };

    /// Tracks at most `most` receivers. The count of a forgotten receiver restarts at 0, which the
    /// receiver detects. `timing` must outlive this object, and may change.
    SentMessages(std::size_t most, const Timing& timing) : most_(most), timing_(timing) {}

    Receiver& to(MemberId id);
    /// Returns a copy of the record for `id`, which is empty if nothing was sent to that member.
    Receiver peek(MemberId id) const;
    const std::map<MemberId, Receiver>& all() const { return receivers_; }
    /// Records that the link to `receiver` accepted `messages` more messages.
    void add(Receiver& receiver, std::size_t messages, Nanos now);
    /// Call when member `id` is heard again after being silent from time `since`. Schedules another
    /// count-only frame if the previous frames may have been lost with a connection.
    void heard_again(MemberId id, Nanos since, Nanos now);
    /// Calls send(id, count) for each receiver whose count-only frame is due.
    template <class Send>
    void send_due_counts(Nanos now, Send&& send) {
        if (now < next_) return;
        next_ = base::never;
        for (auto& [id, receiver] : receivers_) {
            if (receiver.send_count_at <= now) {
                send(id, receiver.count);
                receiver.send_count_at = std::exchange(receiver.repeat_count, false)
                                             ? now + reconnect_time
                                             : base::never;
            }
            next_ = std::min(next_, receiver.send_count_at);
        }
    }
    /// Forgets a receiver that has restarted.
    void forget(MemberId id) { receivers_.erase(id); }
    /// Forgets all receivers. Call when this member takes a new id.
    void clear() { receivers_.clear(); }

private:
    /// The time within which a broken connection is detected and, if possible, re-established.
    static constexpr Nanos reconnect_time = std::chrono::seconds(4);

    void schedule_count(Receiver& receiver, Nanos now);

    std::size_t most_;
    const Timing& timing_;
    Nanos next_ = base::never;  ///< No count-only frame is due before this time.
    std::map<MemberId, Receiver> receivers_;
};

}  // namespace quorate::group
