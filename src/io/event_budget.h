// Limits the queue of events for the application, by count and by bytes. One thread adds events,
// and one removes them.
//
// There are two main classes of events. Messages have stricter limits, so that a flood of them
// cannot crowd out decisions:
// - A *message* delivers data that bypassed the Raft log. It is accepted while the whole queue
//   stays within EventLimits::events and 3/4 of EventLimits::bytes.
// - A *decision* is any other event, such as the delivery of a log entry. It is accepted while the
//   decisions alone stay within EventLimits::events, and the whole queue within EventLimits::bytes.
//
// The byte limit is ignored if the queue holds no bytes of the new event's class. Otherwise an
// event larger than the limit could never be delivered.
#pragma once

#include <array>
#include <atomic>

#include "io/mailbox.h"

namespace quorate::io {

inline bool is_unreplicated(const Event& event) {
    if (const auto* message = std::get_if<Message>(&event)) return !message->ordered;
    return std::holds_alternative<MessageToMember>(event) ||
           std::holds_alternative<MessageToLeader>(event) || std::holds_alternative<News>(event) ||
           std::holds_alternative<Question>(event);
}

/// Returns the size of the event's data, topic and properties.
inline std::size_t payload_bytes(const Event& event) {
    return std::visit(
        [](const auto& each) {
            std::size_t bytes = 0;
            if constexpr (requires { each.data; }) bytes += each.data.size();
            if constexpr (requires { each.topic; }) bytes += each.topic.size();
            if constexpr (requires { each.properties; }) {
                for (const Property& property : each.properties) bytes += property.value.size();
            }
            return bytes;
        },
        event);
}

struct EventLimits {
    std::size_t events = 0;
    std::size_t bytes = 0;  ///< 0 means no limit
};

class EventBudget {
public:
    explicit EventBudget(const EventLimits& limits) : limits_(limits) {}

    /// Returns the number of queued events that count against the limit. Events that must never be
    /// dropped, such as the result of a request, do not count (see must_arrive()).
    std::size_t waiting() const {
        return counts_[message].get() + counts_[decision].get() + counts_[notice].get();
    }

    /// Returns whether `event` fits within the limits. An EventsLost, which reports dropped events,
    /// fits only if the queue is not full and holds no other EventsLost.
    bool has_room_for(const Event& event) const {
        const Kind kind = kind_of(event);
        if (kind == exempt || ends_lease(event)) return true;
        if ((kind == decision ? counts_[decision].get() : waiting()) >= limits_.events)
            return false;
        if (kind == notice) return counts_[notice].get() == 0;
        const std::size_t size = counted_bytes(event);
        if (size == 0 || bytes_[kind].get() == 0) return true;
        const std::size_t share = limits_.bytes / 4 * 3;
        if (kind == message) return bytes_[message].get() + bytes_[decision].get() + size <= share;
        return std::min(bytes_[message].get(), share) + bytes_[decision].get() + size <=
               limits_.bytes;
    }

    /// Charges `event` to the budget, or returns false if it does not fit.
    ///
    /// An EventsLost (the report that events were dropped) is always accepted, because it must
    /// precede the next queued event. So the caller must keep such reports from piling up: add one
    /// only if has_room_for() is true for the report, or for the event that will follow it.
    bool try_add(const Event& event) {
        const Kind kind = kind_of(event);
        if (kind == exempt) return true;
        if (kind != notice && !has_room_for(event)) return false;
        if (const auto* lease = std::get_if<LeaseChanged>(&event)) reported_lease_ = lease->held;
        counts_[kind].add(1);
        bytes_[kind].add(counted_bytes(event));
        return true;
    }

    /// Charges the messages of `run`. Returns false, and charges none, if they exceed a limit.
    bool try_add_run(const MessageRun& run) {
        if (counts_[decision].get() + run.messages() > limits_.events) return false;
        if (limits_.bytes > 0) {
            const std::size_t bytes = run.data_bytes();
            if (bytes_[message].get() + bytes_[decision].get() + bytes > limits_.bytes)
                return false;
            bytes_[decision].add(bytes);
        }
        counts_[decision].add(run.messages());
        return true;
    }

    void remove(const Event& event) {
        const Kind kind = kind_of(event);
        if (kind == exempt) return;
        counts_[kind].remove(1);
        bytes_[kind].remove(counted_bytes(event));
    }
    /// Removes one message of a run.
    void remove_ordered(const Message& ordered) {
        counts_[decision].remove(1);
        if (limits_.bytes > 0) bytes_[decision].remove(ordered.data.size());
    }

private:
    enum Kind : std::uint8_t { message, decision, notice, exempt };

    /// The difference of two totals. Each has one writer, so no update needs a locked instruction.
    class Level {
    public:
        std::size_t get() const {
            const std::size_t removed = removed_.load(std::memory_order_acquire);
            return added_.load(std::memory_order_acquire) - removed;
        }
        void add(std::size_t amount) { raise(added_, amount); }
        void remove(std::size_t amount) { raise(removed_, amount); }

    private:
        static void raise(std::atomic<std::size_t>& total, std::size_t amount) {
            total.store(total.load(std::memory_order_relaxed) + amount, std::memory_order_release);
        }
        std::atomic<std::size_t> added_ = 0;
        std::atomic<std::size_t> removed_ = 0;
    };

    static Kind kind_of(const Event& event) {
        if (must_arrive(event)) return exempt;
        if (std::holds_alternative<EventsLost>(event)) return notice;
        return is_unreplicated(event) ? message : decision;
    }
    std::size_t counted_bytes(const Event& event) const {
        return limits_.bytes == 0 ? 0 : payload_bytes(event);
    }
    /// Returns whether `event` ends a lease that was reported to the application. Such an event
    /// must never be dropped, or the application would believe that it still holds the lease.
    bool ends_lease(const Event& event) const {
        const auto* lease = std::get_if<LeaseChanged>(&event);
        return lease != nullptr && !lease->held && reported_lease_;
    }

    const EventLimits limits_;
    std::array<Level, exempt> counts_ = {};
    std::array<Level, exempt> bytes_ = {};
    bool reported_lease_ = false;
};

}  // namespace quorate::io
