// A map from sequence numbers to values, optimized for keys that mostly increase and are removed in
// roughly the same order, such as request ids. A lookup usually needs no search, and an insertion
// needs no per-element allocation.
//
//   numbered.add(7, value);
//   std::optional<Value> value = numbered.take(7);
//
// One slot can hold the value of a range of numbers. To split such a slot, Numbered copies the
// value or, if that function exists, calls `value.split_off(count)`. It must remove and return the
// part of the value that belongs to the first `count` numbers.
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
    /// Stores `value` under `count` numbers from `number` on, replacing any existing values.
    void add(std::uint64_t number, Value value, std::size_t count = 1) {
        held_ += count;
        if (places_.empty() || places_.back().end() <= number)
            return places_.push_back({number, count, std::move(value)});
        const auto [first, end] = empty_places(number, number + count);
        if (first == end) {
            places_.insert(at(first), {number, count, std::move(value)});
        } else {
            places_[first] = {number, count, std::move(value)};
            places_.erase(at(first + 1), at(end));
        }
    }
    /// Removes and returns the value for `number`, or returns nullopt if there is none.
    std::optional<Value> take(std::uint64_t number) {
        const std::size_t position = split_at(number);
        if (position == places_.size()) return std::nullopt;
        Place& place = places_[position];
        if (place.number != number || !place.value) return std::nullopt;
        --held_;
        if (place.count > 1) return split_off(place, 1);
        std::optional<Value> taken = std::exchange(place.value, std::nullopt);
        close_gaps();
        return taken;
    }
    /// Removes the values for the numbers from `first` up to, and excluding, `end`.
    void erase(std::uint64_t first, std::uint64_t end) {
        if (first == end) return;
        empty_places(first, end);
        close_gaps();
    }
    /// Removes every value for which `wanted(value)` is true, and calls `taken(number, value)` for
    /// each number in ascending order.
    template <class Wanted, class Taken>
    void take_if(Wanted&& wanted, Taken&& taken) {
        for (Place& place : places_) {
            if (!place.value || !wanted(std::as_const(*place.value))) continue;
            held_ -= place.count;
            for (std::uint64_t number = place.number; place.count > 1; ++number)
                taken(number, *split_off(place, 1));
            taken(place.number, std::move(*place.value));
            place.value.reset();
        }
        close_gaps();
    }
    /// Returns whether each number from `first` up to, and excluding, `end` has a value, and
    /// `holds(number, value)` is true for each of their slots. `number` is the slot's first.
    template <class Predicate>
    bool all_of(std::uint64_t first, std::uint64_t end, Predicate&& holds) const {
        for (auto place = at(place_of(first)); first != end; ++place) {
            if (place == places_.end() || place->number > first || !place->value ||
                !holds(place->number, *place->value))
                return false;
            first += std::min(place->end() - first, end - first);
        }
        return true;
    }
    bool contains(std::uint64_t number) const {
        return all_of(number, number + 1, [](std::uint64_t, const Value&) { return true; });
    }
    /// Returns how many numbers have a value.
    std::size_t size() const { return held_; }
    bool empty() const { return held_ == 0; }
    /// Returns the lowest number. The map must not be empty.
    std::uint64_t lowest() const { return places_.front().number; }
    /// Returns the number of slots, including empty slots.
    std::size_t places() const { return places_.size(); }

private:
    struct Place {
        std::uint64_t number = 0;
        std::size_t count = 1;
        std::optional<Value> value;  ///< nullopt marks an empty slot; the first slot is never empty
        std::uint64_t end() const { return number + count; }
    };
    using Places = RecyclingDeque<Place>;

    /// Returns the position of the first slot that ends after `number`. The slots' numbers strictly
    /// increase, so that position is at most `number` minus the first number. It is tried first.
    std::size_t place_of(std::uint64_t number) const {
        if (places_.empty() || places_.back().end() <= number) return places_.size();
        if (number < places_.front().end()) return 0;
        const auto last = static_cast<std::size_t>(
            std::min<std::uint64_t>(number - places_.front().number, places_.size() - 1));
        if (places_[last].number == number) return last;
        const auto found = std::partition_point(
            places_.begin(), at(last), [&](const Place& place) { return place.end() <= number; });
        return static_cast<std::size_t>(found - places_.begin());
    }
    /// Splits the slot that has both `number` and a lower number, and returns the position of the
    /// first slot that begins at or after `number`.
    std::size_t split_at(std::uint64_t number) {
        const std::size_t position = place_of(number);
        if (position == places_.size() || places_[position].number >= number) return position;
        Place& place = places_[position];
        const std::uint64_t first = place.number;
        const auto count = static_cast<std::size_t>(number - first);
        places_.insert(at(position), {first, count, split_off(place, count)});
        return position + 1;
    }
    /// Removes the first `count` numbers from `place`, which has more, and returns their value.
    static std::optional<Value> split_off(Place& place, std::size_t count) {
        place.number += count;
        place.count -= count;
        if constexpr (requires { place.value->split_off(count); }) {
            if (place.value) return place.value->split_off(count);
        }
        return place.value;
    }
    /// Empties the slots of a range of numbers, and returns the range of their positions.
    std::pair<std::size_t, std::size_t> empty_places(std::uint64_t first, std::uint64_t end) {
        const std::size_t from = split_at(first);
        const std::size_t to = split_at(end);
        for (std::size_t position = from; position < to; ++position) {
            Place& place = places_[position];
            held_ -= place.value ? place.count : 0;
            place.value.reset();
        }
        return {from, to};
    }
    auto at(std::size_t position) const {
        return places_.begin() + static_cast<std::ptrdiff_t>(position);
    }
    void close_gaps() {
        while (!places_.empty() && !places_.front().value) places_.pop_front();
        if (places_.size() <= 2 * held_ + few_gaps) return;
        std::erase_if(places_, [](const Place& place) { return !place.value; });
    }
    static constexpr std::size_t few_gaps = 64;

    Places places_;  ///< sorted by number, and disjoint
    std::size_t held_ = 0;
};

}  // namespace quorate::base
