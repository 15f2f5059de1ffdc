// Decides whether an ActionDue is still valid when the component dispatches it. Without an
// actuator, the component acts in its handler, so the action's tolerance applies to the dispatch.
//
//   due_actions.add(poll, window);                           // worker, before it posts the event
//   if (auto missed = due_actions.dispatch(due, now)) ...    // component, in place of the event
//   if (auto outcome = due_actions.settle(poll, now)) ...    // worker, for its records
//
// All times are Moment::elapsed, which cannot be stepped and includes suspend. Only the worker
// allocates or frees entries, and never while it holds the lock.
#pragma once

#include <algorithm>
#include <list>
#include <mutex>
#include <optional>
#include <string>

#include "base/recycling.h"
#include "base/text.h"
#include "io/mailbox.h"
#include "io/mutex.h"

namespace quorate::io {

class DueActions {
public:
    enum class Outcome : std::uint8_t { in_time, late };

    /// Registers an action for which no actuator has run.
    void add(PollId poll, const DispatchWindow& window) {
        Entries added{{poll, window}};
        const std::lock_guard lock(mutex_);
        entries_.splice(entries_.end(), added);
    }

    /// Returns the event that replaces `due` if `now` is too late, and otherwise nullopt. An action
    /// that was not added is never too late. Allocates only for the returned event.
    std::optional<ActionMissed> dispatch(const ActionDue& due, base::Nanos now) {
        std::unique_lock lock(mutex_);
        const auto entry = std::ranges::find(entries_, due.poll, &Entry::poll);
        if (entry == entries_.end()) return std::nullopt;
        const base::Nanos lateness = now - entry->window.due_at;
        const bool is_settled = entry->outcome.has_value();
        if (!is_settled)
            entry->outcome = now > entry->window.until ? Outcome::late : Outcome::in_time;
        const Outcome outcome = *entry->outcome;
        if (is_settled) retired_.splice(retired_.end(), entries_, entry);
        lock.unlock();
        if (outcome == Outcome::in_time) return std::nullopt;
        return ActionMissed{due.poll, due.topic, due.scheduled,
                            "the component dispatched the action " +
                                base::in_milliseconds(lateness) +
                                " ms late, which with its clock error exceeds the action's "
                                "tolerance: dispatch more often, or use set_actuator()"};
    }

    /// Returns the outcome of an added action, or nullopt while the component can still dispatch it
    /// in time. dispatch() reaches the same outcome. The caller must not ask again once it has one.
    std::optional<Outcome> settle(PollId poll, base::Nanos now) {
        Entries freed;
        const std::lock_guard lock(mutex_);
        freed.swap(retired_);
        const auto entry = find_newest(poll);
        if (entry->outcome) {
            freed.splice(freed.end(), entries_, entry);
        } else if (now > entry->window.until) {
            entry->outcome = Outcome::late;
        }
        return entry->outcome;
    }

    /// Removes an added action whose event was dropped. It takes the place of settle().
    void remove(PollId poll) {
        Entries freed;
        const std::lock_guard lock(mutex_);
        freed.splice(freed.end(), entries_, find_newest(poll));
    }

private:
    /// Whichever of dispatch() and settle() comes first sets `outcome`. The other removes the
    /// entry.
    struct Entry {
        PollId poll;
        DispatchWindow window;
        std::optional<Outcome> outcome = {};
    };
    using Entries = std::list<Entry, base::RecyclingAllocator<Entry>>;

    /// Searches from the back, because the entries of a hung component accumulate at the front.
    Entries::iterator find_newest(PollId poll) {
        const auto is_it = [poll](const Entry& entry) { return entry.poll == poll; };
        return std::prev(std::find_if(entries_.rbegin(), entries_.rend(), is_it).base());
    }

    Mutex mutex_;
    Entries entries_;
    Entries retired_;  ///< Removed by the component, for the worker to free.
};

}  // namespace quorate::io
