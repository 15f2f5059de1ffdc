// The order of what members send each other beside the log, and what of it was lost on the way:
// each frame tells how many messages its sender had for the receiver before it.
//
// One loop owns both sides; no allocation for frames in order, but for a new receiver.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "base/time.h"
#include "quorate/id.h"
#include "wire/frame.h"

namespace quorate::group {

using base::Nanos;

/// At the receiver. A frame that comes too early is held while those before it may still be on an
/// older connection, and what never comes is counted.
///
///   if (order.place(header, messages, now) == MessageOrder::Place::next) …   // take it
///   while (auto ready = order.next_held(header.sender)) …       // and what waited for it
///   while (const MemberId sender = order.give_up_waiting(now)) …  // now and then
///
/// Anybody may forge frames: what is held is bounded, and a number that is far ahead leaves its
/// victim unheard for a few seconds at most.
class MessageOrder {
public:
    enum class Place : std::uint8_t {
        next,   ///< it is its turn
        early,  ///< held, or dropped where too much is held: then it counts as lost
        late,   ///< it came before, or is counted as lost already
    };
    struct Held {
        wire::Header header;
        wire::AppMessages messages;
        Nanos since{};
    };

    /// Remembers at most `most` senders; waits for `patience` for what is missing.
    MessageOrder(std::size_t most, Nanos patience) : most_(most), patience_(patience) {}
    void set_patience(Nanos patience) { patience_ = patience; }

    Place place(const wire::Header& from, const wire::AppMessages& messages, Nanos now);
    /// The next of what is held of that sender, if it is its turn.
    std::optional<Held> next_held(MemberId sender);
    /// A sender whose missing messages won't come any more; what is held behind them is next. None:
    /// nobody's time is over.
    MemberId give_up_waiting(Nanos now);
    /// This member was stopped itself: what is missing may wait to be read.
    void on_local_stall(Nanos now);

    /// Taken, and dropped later all the same.
    void add_lost(MemberId sender, std::uint64_t count) { add_lost(sender_of(sender), count); }
    /// Messages that were lost before the one whose turn it is, and that nobody was told of.
    std::uint64_t take_lost(MemberId sender);

    /// Another process goes by that id, and counts from 1 again.
    void forget(MemberId sender);
    /// This member has another id now, for which everybody counts anew.
    void clear();
    std::size_t held_frames() const { return held_frames_; }

private:
    struct Sender {
        std::uint64_t next = 0;      ///< messages up to here have come, or count as lost
        std::uint64_t sequence = 0;  ///< of the last frame taken
        std::uint64_t lost = 0;      ///< and not told
        Nanos heard_at = base::long_ago;
        Nanos give_up_at = base::never;  ///< unless more of what is missing comes
        std::map<std::uint64_t, Held> held;
        // Frames behind `next` that follow each other, since nothing else came.
        std::uint64_t behind_from = 0;
        std::uint64_t behind_next = 0;
        Nanos behind_since = base::never;
    };

    Sender& sender_of(MemberId id);
    void add_lost(Sender& sender, std::uint64_t count);
    void forget_one();
    void take(Sender& sender, const wire::AppMessages& messages, Nanos now);
    Place hold(Sender& sender, const wire::Header& from, const wire::AppMessages& messages,
               Nanos now);
    static bool speaks_on_behind(Sender& sender, const wire::AppMessages& messages, Nanos now);
    void drop(Sender& sender, std::map<std::uint64_t, Held>::iterator held);
    void drop_all(Sender& sender);

    std::size_t most_;
    Nanos patience_;
    std::map<MemberId, Sender> senders_;
    bool forgot_ = false;     ///< a sender that is not known may have been
    bool some_lost_ = false;  ///< and not told
    std::size_t held_frames_ = 0;
    std::size_t held_bytes_ = 0;
};

/// At the sender. After the last message its number is told alone, so that a loss at the end is
/// found too: soon, and once more when a broken connection has been made anew. A member that sends
/// nothing tells nothing.
class SentMessages {
public:
    struct Receiver {
        std::uint64_t count = 0;
        Nanos last = base::long_ago;  ///< when it had the last one
        Nanos tell_at = base::never;
        bool tell_again = false;
    };

    /// `soon`: at most a heartbeat. Counts for at most `most` receivers; for who was forgotten it
    /// begins anew, which the receiver notices.
    SentMessages(std::size_t most, Nanos soon) : most_(most), soon_(soon) {}
    void set_soon(Nanos soon) { soon_ = soon; }

    Receiver& to(MemberId id);
    /// A link took so many more.
    void add(Receiver& receiver, std::size_t messages, Nanos now);
    /// That member was silent since `since`: what it was told last may have been lost with a
    /// connection.
    void heard_again(MemberId id, Nanos since, Nanos now);
    /// Calls tell(id, count) for each number that is to be told now.
    template <class Tell>
    void tell_due(Nanos now, Tell&& tell) {
        if (now < next_) return;
        next_ = base::never;
        for (auto& [id, receiver] : receivers_) {
            if (receiver.tell_at <= now) {
                tell(id, receiver.count);
                told(receiver, now);
            }
            next_ = std::min(next_, receiver.tell_at);
        }
    }
    /// Another process goes by that id.
    void forget(MemberId id) { receivers_.erase(id); }
    /// This member has another id now.
    void clear() { receivers_.clear(); }

private:
    static void told(Receiver& receiver, Nanos now);
    void tell_soon(Receiver& receiver, Nanos now);

    std::size_t most_;
    Nanos soon_;
    Nanos next_ = base::never;  ///< no number is to be told before
    std::map<MemberId, Receiver> receivers_;
};

}  // namespace quorate::group
