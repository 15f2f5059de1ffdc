// A map from sequence numbers to values, optimized for keys that mostly increase and are removed in
// roughly the same order, such as request ids. A lookup usually needs no search, and an insertion
// needs no per-element allocation.
//
//   numbered.add(7, value);
//   std::optional<Value> value = numbered.take(7);
//
// Removing a value leaves an empty slot. Empty slots are dropped when they reach the front, or when
// they outnumber the values by more than 64, so one long-lived value does not pin all the slots
// after it. Numbered is a value type and performs no I/O.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/recycling.h"

namespace quorate::base {

template <class Value>
class Numbered {
public:
    /// Stores `value` under `number`, replacing any existing value.
    void add(std::uint64_t number, Value value) {
        if (places_.empty() || places_.back().number < number) {
            places_.push_back({number, std::move(value)});
            ++held_;
            return;
        }
        const std::size_t place = place_of(number);
        if (places_[place].number != number) {
            places_.insert(at(place), {number, std::nullopt});
        }
        if (!places_[place].value) ++held_;
        places_[place].value = std::move(value);
    }
    /// Removes and returns the value for `number`, or returns nullopt if there is none.
    std::optional<Value> take(std::uint64_t number) {
        if (!places_.empty() && places_.front().number == number) {
            std::optional<Value> first(std::move(*places_.front().value));
            places_.pop_front();
            --held_;
            close_gaps();
            return first;
        }
        const std::size_t place = place_of(number);
        if (!holds(place, number)) return std::nullopt;
        std::optional<Value> taken = std::exchange(places_[place].value, std::nullopt);
        --held_;
        close_gaps();
        return taken;
    }
    /// Removes the values for the numbers from `first` up to, and excluding, `end`.
    void erase(std::uint64_t first, std::uint64_t end) {
        auto place = places_.begin() + static_cast<std::ptrdiff_t>(place_of(first));
        for (; place != places_.end() && place->number < end; ++place) {
            held_ -= place->value ? 1 : 0;
            place->value.reset();
        }
        close_gaps();
    }
    /// Removes every value for which `wanted(value)` is true, and calls `taken(number, value)` for
    /// each in ascending order.
    template <class Wanted, class Taken>
    void take_if(Wanted&& wanted, Taken&& taken) {
        for (Place& place : places_) {
            if (!place.value || !wanted(std::as_const(*place.value))) continue;
            taken(place.number, std::move(*place.value));
            place.value.reset();
            --held_;
        }
        close_gaps();
    }
    /// Returns the value for `number`, or null if there is none.
    const Value* find(std::uint64_t number) const {
        const std::size_t place = place_of(number);
        return holds(place, number) ? &*places_[place].value : nullptr;
    }
    bool contains(std::uint64_t number) const { return find(number) != nullptr; }
    std::size_t size() const { return held_; }
    bool empty() const { return held_ == 0; }
    /// Returns the lowest number. The map must not be empty.
    std::uint64_t lowest() const { return places_.front().number; }
    /// Returns the number of slots, including empty slots.
    std::size_t places() const { return places_.size(); }

private:
    struct Place {
        std::uint64_t number = 0;
        std::optional<Value> value;  ///< nullopt marks an empty slot; the first slot is never empty
    };
    using Places = RecyclingDeque<Place>;

    /// Returns the index at which `number` is stored or would be inserted. The stored numbers
    /// strictly increase, so the index is at most `number` minus the first number. That position is
    /// tried first, and a binary search is needed only if numbers are missing in between.
    std::size_t place_of(std::uint64_t number) const {
        if (places_.empty() || places_.back().number < number) return places_.size();
        const std::uint64_t first = places_.front().number;
        if (number <= first) return 0;
        const std::size_t last = std::min<std::uint64_t>(number - first, places_.size() - 1);
        if (places_[last].number == number) return last;
        const auto found = std::lower_bound(
            places_.begin(), at(last), number,
            [](const Place& place, std::uint64_t wanted) { return place.number < wanted; });
        return static_cast<std::size_t>(found - places_.begin());
    }
    bool holds(std::size_t place, std::uint64_t number) const {
        return place < places_.size() && places_[place].number == number && places_[place].value;
    }
    auto at(std::size_t place) const {
        return places_.begin() + static_cast<std::ptrdiff_t>(place);
    }
    void close_gaps() {
        while (!places_.empty() && !places_.front().value) places_.pop_front();
        if (places_.size() <= 2 * held_ + few_gaps) return;
        std::erase_if(places_, [](const Place& place) { return !place.value; });
    }
    static constexpr std::size_t few_gaps = 64;

    Places places_;  ///< sorted by number
    std::size_t held_ = 0;
};

}  // namespace quorate::base
