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
    std::size_t waiting() const { return counts_[message] + counts_[decision] + counts_[notice]; }

    /// Returns whether `event` fits within the limits. An EventsLost, which reports dropped events,
    /// fits only if the queue is not full and holds no other EventsLost.
    bool has_room_for(const Event& event) const {
        const Kind kind = kind_of(event);
        if (kind == exempt || ends_lease(event)) return true;
        if ((kind == decision ? counts_[decision].load() : waiting()) >= limits_.events)
            return false;
        if (kind == notice) return counts_[notice] == 0;
        const std::size_t size = counted_bytes(event);
        if (size == 0 || bytes_[kind] == 0) return true;
        const std::size_t share = limits_.bytes / 4 * 3;
        if (kind == message) return bytes_[message] + bytes_[decision] + size <= share;
        return std::min(bytes_[message].load(), share) + bytes_[decision] + size <= limits_.bytes;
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
        ++counts_[kind];
        if (const std::size_t size = counted_bytes(event)) bytes_[kind] += size;
        return true;
    }

    /// Charges a batch of `count` events of the class `decision` (see the top of this file), whose
    /// data totals `bytes`. Returns false, and charges none, if the batch would exceed a limit.
    bool try_add_decisions(std::size_t count, std::size_t bytes) {
        if (counts_[decision] + count > limits_.events) return false;
        if (limits_.bytes > 0) {
            if (bytes_[message] + bytes_[decision] + bytes > limits_.bytes) return false;
            bytes_[decision] += bytes;
        }
        counts_[decision] += count;
        return true;
    }

    void remove(const Event& event) {
        const Kind kind = kind_of(event);
        if (kind == exempt) return;
        --counts_[kind];
        if (const std::size_t size = counted_bytes(event)) bytes_[kind] -= size;
    }

private:
    enum Kind : std::uint8_t { message, decision, notice, exempt };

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
    std::array<std::atomic<std::size_t>, exempt> counts_ = {};
    std::array<std::atomic<std::size_t>, exempt> bytes_ = {};
    bool reported_lease_ = false;
};

}  // namespace quorate::io
