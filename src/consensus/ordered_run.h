// Batches ordered messages, so that a member can deduplicate and deliver them in one step. Such a
// batch is called a *run*, which is unrelated to a durable member's run number. The messages of a
// run have one sender, consecutive request numbers and consecutive log indexes.
//
// Runs exist only in memory, and members may divide the same log into runs differently. Applying a
// run must therefore have the same effect as applying its entries one by one.
//
//   while (run.extend(entry->index, entry->data)) ++entry;
//   if (machine.apply_run(run)) deliver(run);
#pragma once

#include <algorithm>

#include "base/recycling.h"
#include "consensus/ordered_bytes.h"

namespace quorate::consensus {

struct OrderedRun {
    /// Adds the command of the log's next entry, or returns false if it does not continue the run.
    bool extend(std::uint64_t index, const Payload& command) {
        OrderedMessage& next = messages.emplace_back();
        const OrderedMessage& first = messages.front();
        if (!has_ordered_bytes || !read_ordered_bytes(command, next) || next.for_machine ||
            next.from != first.from || next.request < first.request ||
            next.request - first.request != messages.size() - 1) {
            messages.pop_back();
            return false;
        }
        first_index = index - (messages.size() - 1);
        settled_below = std::max(settled_below, std::min(next.settled_below, next.request));
        data_bytes += next.data.size();
        return true;
    }
    void clear() {
        messages.clear();
        settled_below = data_bytes = 0;
    }

    base::RecyclingVector<OrderedMessage> messages;
    std::uint64_t first_index = 0;
    /// The sender no longer waits for requests with lower numbers. This is the maximum of
    /// OrderedMessage::settled_below over `messages`.
    std::uint64_t settled_below = 0;
    std::size_t data_bytes = 0;
};

}  // namespace quorate::consensus
