// Gives `get` commands read-your-writes consistency. A read waits until all registry changes and
// `sync` commands that precede it in the input have completed, or until it times out. No other
// command waits. Performs no I/O.
//
//   reads.begin(3);               // command 3 changes the registry
//   reads.add({name, path}, now); // command 4 is a read
//   reads.end(3);                 // command 3 has completed
//   while (auto read = reads.take(now)) …
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>

#include "apps/common/deadline.h"
#include "apps/common/event_output.h"

namespace quorate::apps {

class OrderedReads {
public:
    struct Read {
        CommandName name;
        std::string path;
    };

    void begin(std::uint64_t change) { changes_.insert(change); }
    void end(std::uint64_t change) { changes_.erase(change); }
    void add(Read read, std::int64_t now_ms) {
        waiting_.push_back({std::move(read), now_ms + longest_wait_ms});
    }
    /// Removes and returns the oldest read if no earlier change is pending or if the read has timed
    /// out. Returns nullopt otherwise.
    std::optional<Read> take(std::int64_t now_ms);
    /// Removes and returns the oldest read even if changes are pending. Returns nullopt if no read
    /// is queued.
    std::optional<Read> take_any();

    std::size_t size() const { return waiting_.size(); }
    std::int64_t deadline_ms() const {
        return waiting_.empty() ? never_ms : waiting_.front().deadline_ms;
    }

    /// The longest time that a read waits for earlier changes. It exceeds the 5 s within which the
    /// library completes a change.
    static constexpr std::int64_t longest_wait_ms = 6000;

private:
    struct Waiting {
        Read read;
        std::int64_t deadline_ms = never_ms;
    };
    std::set<std::uint64_t> changes_;  ///< the command sequence numbers of the pending changes
    std::deque<Waiting> waiting_;      ///< the queued reads, in input order
};

}  // namespace quorate::apps
