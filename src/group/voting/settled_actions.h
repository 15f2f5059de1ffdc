// Ensures that a durable member reports at most one outcome for each timed action, across restarts.
//
// A timed action that the group has agreed on stays in the replicated state for a while after its
// outcome, so a restarted member would schedule it again. To prevent this, the member stores a list
// of its *settled* actions: those missed, performed, or about to be performed.
//
// The events ActionMissed and ActionCancelled promise that an action will never run. They are
// therefore held back until the list and the applied index are on disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "group/core/context.h"

namespace quorate::group {

class SettledActions {
public:
    explicit SettledActions(Context& context) : context_(context) {}

    bool is_durable() const { return context_.run != 0; }
    /// Returns how long before its scheduled time an action must be marked as settled.
    ///
    /// The mark should be on disk when the action is due. So the interval covers two disk syncs at
    /// the 99th percentile: one for a write that may be in progress, and one for the mark.
    ///
    /// A longer interval would add risk, because a restart does not arm a settled action. If the
    /// member crashes between the marking and the scheduled time, the action is neither performed
    /// nor reported.
    Nanos write_ahead() const {
        const DurationHistogram& syncs = context_.measurements.values().disk_syncs;
        const auto& bounds = DurationHistogram::bounds_ns;
        const std::uint64_t wanted = syncs.count() - syncs.count() / 100;
        std::size_t range = 0;
        std::uint64_t seen = syncs.in_range(0);
        while (seen < wanted && range + 1 < bounds.size()) seen += syncs.in_range(++range);
        return std::clamp<Nanos>(2 * Nanos(bounds[range]), std::chrono::milliseconds(10),
                                 std::chrono::seconds(1));
    }
    /// Requests that the list of settled actions be written to disk.
    void changed() { needs_write_ = is_durable(); }
    bool needs_write() const { return needs_write_; }
    /// Posts `outcome` to the application once the next write() has reached the disk. A member that
    /// is not durable posts it at once.
    void report(Event outcome) {
        if (!is_durable()) return context_.outbox.post(std::move(outcome));
        held_.push_back({unwritten, std::move(outcome)});
        changed();
    }
    void write(raft::Index applied, std::vector<PollId> settled) {
        const std::uint64_t number = ++context_.last_write;
        context_.store->write(number, {.applied = applied, .settled_actions = std::move(settled)});
        for (Held& each : held_) each.write = std::min(each.write, number);
        needs_write_ = false;
    }
    /// Call when all writes up to `number` are on disk. Posts the outcomes that waited for them.
    void written(std::uint64_t number) {
        for (; !held_.empty() && held_.front().write <= number; held_.pop_front()) {
            context_.outbox.post(std::move(held_.front().outcome));
        }
    }
    /// Posts all outcomes without waiting for the disk. Call it when this member stops or the group
    /// must be reset, because the outcomes could otherwise wait forever for written().
    void release_all() { written(unwritten); }

private:
    static constexpr std::uint64_t unwritten = ~std::uint64_t{0};
    struct Held {
        std::uint64_t write = 0;
        Event outcome;
    };

    Context& context_;
    std::deque<Held> held_;
    bool needs_write_ = false;
};

}  // namespace quorate::group
