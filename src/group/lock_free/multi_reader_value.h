// A small value that one thread writes and any thread reads, without a lock or an allocation.
//
//   MultiReaderValue<Summary> summary;
//   summary.store(next);                      // one writer at a time
//   const Summary seen = summary.load();      // any thread
#pragma once

#include <array>
#include <cstddef>
#include <type_traits>

#include "io/sequence_lock.h"

namespace quorate::group {

template <class Value>
class MultiReaderValue {
public:
    MultiReaderValue() { store(Value{}); }

    void store(const Value& value) {
        lock_.write(
            [&](std::size_t slot) { Lock::store(slots_[slot].data(), &value, sizeof value); });
    }

    /// Returns the value of the last completed store(), or Value{} before the first.
    Value load() const {
        Value value;
        lock_.read(
            [&](std::size_t slot) { Lock::load(slots_[slot].data(), &value, sizeof value); });
        return value;
    }

private:
    using Lock = io::SequenceLock;
    static_assert(std::is_trivially_copyable_v<Value>);

    std::array<std::array<Lock::Cell, Lock::words_for(sizeof(Value))>, Lock::slots> slots_{};
    Lock lock_;
};

}  // namespace quorate::group
