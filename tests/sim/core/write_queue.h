// A queue of disk writes. A sync covers the writes that are queued when it begins; later ones wait
// for the next sync.
//
//   queue.add(std::move(write));
//   queue.begin_sync();                      // starts to make the queued writes durable
//   for (Write& done : queue.end_sync()) …   // messages that depend on these may now be sent
//
// The owner decides when to sync. The class performs no I/O.
#pragma once

#include <cstddef>
#include <deque>
#include <iterator>
#include <utility>
#include <vector>

namespace quorate::sim::core {

template <class Write>
class WriteQueue {
public:
    void add(Write write) { waiting_.push_back(std::move(write)); }
    bool empty() const { return waiting_.empty(); }

    bool syncing() const { return covered_ > 0; }
    void begin_sync() { covered_ = waiting_.size(); }
    std::vector<Write> end_sync() {
        const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(covered_);
        std::vector<Write> done(std::make_move_iterator(waiting_.begin()),
                                std::make_move_iterator(end));
        waiting_.erase(waiting_.begin(), end);
        covered_ = 0;
        return done;
    }
    /// Simulates a crash: removes and returns all unsynced writes.
    std::deque<Write> cut_off() {
        covered_ = 0;
        return std::exchange(waiting_, {});
    }

private:
    std::deque<Write> waiting_;
    /// The number of writes at the front of `waiting_` that the running sync covers.
    std::size_t covered_ = 0;
};

}  // namespace quorate::sim::core
