// Lets the consumers of a Queue take turns, so that they do not all claim the same item
// (docs/decisions/registry.md).
//
// A consumer that meets another one keeps a *ticket*, an ephemeral node outside the queue. The
// tickets of the waiting consumers form a line in the order of their last writes, and the n-th
// consumer in line claims the n-th available item. The line is only advice: the claim alone decides
// which consumer gets an item.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "group/component/registry_timer.h"
#include "quorate/registry.h"

namespace quorate::recipes {

class WaitingLine : public std::enable_shared_from_this<WaitingLine> {
public:
    using Time = std::chrono::steady_clock::time_point;

    /// `recheck` runs whenever find_place() or leave_at() must be called again.
    WaitingLine(Registry& registry, std::string_view queue, std::function<void()> recheck);

    /// Returns the number of available items that belong to the consumers ahead, or nullopt while
    /// this consumer must wait for its ticket. Enters the line if there are other consumers.
    /// `has_items` is whether any item is available.
    std::optional<std::size_t> find_place(bool has_items);
    /// Adds the operation to `claim` that moves this consumer to the end of the line if `stays` is
    /// true, and otherwise out of it. Adds nothing if this consumer is not in line.
    void add_to(Transaction& claim, bool stays) const;
    /// Records that another consumer has won an item.
    void note_conflict() { is_contended_ = true; }
    /// Leaves the line at `time`, unless find_place() is called first.
    void leave_at(Time time);
    /// Removes this consumer's ticket.
    void drop_ticket() { ticket_.reset(); }

private:
    Node own_ticket() const;
    void enter();
    /// Returns whether the first of the consumers `ahead` has left its item waiting for too long.
    bool is_stalled(const std::vector<Node>& ahead);
    /// Takes the consumers `ahead` out of the line.
    void skip(std::vector<Node> ahead);
    /// Returns whether `time` has come. Otherwise sets the timer for it.
    bool has_come(Time time);
    void write(Transaction parts);
    void written(const RequestDone& done);

    Registry& registry_;
    const std::string prefix_;     ///< of the names of this queue's tickets
    const std::string directory_;  ///< which a few queues may share
    const std::function<void()> recheck_;
    const View view_;
    group::RegistryTimer timer_;
    std::optional<Presence> ticket_;
    bool is_contended_ = false;  ///< true if this consumer met another one in its last turn
    bool is_writing_ = false;
    bool is_refused_ = false;  ///< true if tickets cannot be written, for example due to an ACL
    /// The changed_at of the first ticket in line, and since when an item has waited for it. The
    /// former is 0 if no item waits for another consumer.
    std::uint64_t first_ = 0;
    Time first_since_{};
};

}  // namespace quorate::recipes
