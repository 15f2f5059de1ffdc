// Reads of the registry that stand behind changes in the same input: each waits until what became
// of those is known, and so shows what they have written. Nothing else waits. Pure.
//
//   reads.begin(3);               // command 3 changes something
//   reads.add({name, path}, now); // command 4 reads
//   reads.end(3);                 // command 3 is answered
//   while (auto read = reads.take(now)) …
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>

#include "apps/common/deadline.h"
#include "apps/common/event_output.h"

namespace quorate::apps {

class ReadsInTurn {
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
    /// The next that waits no longer: for no change before it, or because it has waited too long.
    std::optional<Read> take(std::int64_t now_ms);
    /// The next, whatever it waits for.
    std::optional<Read> take_any();

    std::size_t size() const { return waiting_.size(); }
    std::int64_t deadline_ms() const {
        return waiting_.empty() ? never_ms : waiting_.front().deadline_ms;
    }

    /// The outcome of a request is told within 5 s.
    static constexpr std::int64_t longest_wait_ms = 6000;

private:
    struct Waiting {
        Read read;
        std::int64_t deadline_ms = never_ms;
    };
    std::set<std::uint64_t> changes_;  ///< those that are not answered yet, by number
    std::deque<Waiting> waiting_;      ///< in the order of the input
};

}  // namespace quorate::apps
