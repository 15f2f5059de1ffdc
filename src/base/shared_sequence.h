// A sequence of immutable elements that is cheap to copy and slice. Elements are stored in
// reference-counted chunks (Piece), which copies and slices share.
//
//   log.push_back(entry);
//   const auto part = log.part(5, 100);  // copies only a few pointers
//   log.drop_front(50);                  // does not affect `part`
//
// An element is destroyed when no sequence references its chunk any more. A single sequence is not
// thread-safe, but different threads may use sequences that share elements. Modifying a sequence
// invalidates its iterators.
#pragma once

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <utility>

#include "base/recycling.h"
#include "base/shared_array.h"

namespace quorate::base {

template <class T>
class SharedSequence {
    struct Piece {
        std::shared_ptr<T[]> memory;
        T* first = nullptr;
        std::size_t before = 0;  ///< elements before this chunk, including dropped elements
        std::size_t count = 0;   ///< number of elements; never 0 outside push_back()
    };

public:
    using value_type = T;
    class const_iterator {
    public:
        using iterator_category = std::bidirectional_iterator_tag;
        using value_type = T;
        using difference_type = std::ptrdiff_t;
        using pointer = const T*;
        using reference = const T&;

        const_iterator() = default;
        const_iterator(const Piece* piece, std::size_t place) : piece_(piece), place_(place) {}
        const T& operator*() const { return piece_->first[place_]; }
        const T* operator->() const { return piece_->first + place_; }
        const_iterator& operator++() {
            if (++place_ == piece_->count) *this = {piece_ + 1, 0};
            return *this;
        }
        const_iterator& operator--() {
            if (place_ == 0) {
                --piece_;
                place_ = piece_->count;
            }
            --place_;
            return *this;
        }
        const_iterator operator++(int) { return std::exchange(*this, ++const_iterator(*this)); }
        const_iterator operator--(int) { return std::exchange(*this, --const_iterator(*this)); }
        bool operator==(const const_iterator&) const = default;

    private:
        const Piece* piece_ = nullptr;
        std::size_t place_ = 0;
    };

    SharedSequence() = default;
    SharedSequence(std::initializer_list<T> elements)
        : SharedSequence(elements.begin(), elements.end()) {}
    template <class Iterator>
    SharedSequence(Iterator begin, Iterator end) {
        reserve(static_cast<std::size_t>(std::distance(begin, end)));
        for (; begin != end; ++begin) push_back(*begin);
    }
    /// Shares the elements of `other`. Elements appended to the copy go into a new chunk.
    SharedSequence(const SharedSequence& other)
        : pieces_(other.pieces_), dropped_(other.dropped_), size_(other.size_) {}
    SharedSequence(SharedSequence&& other) noexcept { swap(other); }
    SharedSequence& operator=(SharedSequence other) noexcept {
        swap(other);
        return *this;
    }
    ~SharedSequence() = default;

    std::size_t size() const { return size_; }
    bool empty() const { return size_ == 0; }
    const_iterator begin() const { return {pieces_.data(), 0}; }
    const_iterator end() const { return {pieces_.data() + pieces_.size(), 0}; }
    /// Returns an iterator to `position`, or end() if `position` equals size().
    const_iterator find(std::size_t position) const {
        if (position == size_) return end();
        const Piece& piece = piece_of(position);
        return {&piece, position + dropped_ - piece.before};
    }
    const T& operator[](std::size_t position) const { return *find(position); }
    const T& front() const { return *pieces_.front().first; }
    const T& back() const { return pieces_.back().first[pieces_.back().count - 1]; }

    /// Makes the next newly allocated chunk hold at least `count` elements.
    void reserve(std::size_t count) { wanted_ = count; }
    void push_back(T element) {
        if (room_ == 0) begin_piece();
        Piece& last = pieces_.back();
        last.first[last.count++] = std::move(element);
        --room_;
        ++size_;
    }
    /// Appends the elements of another sequence. Large chunks are shared, and small chunks are
    /// copied.
    void append(const SharedSequence& more) {
        for (const Piece& piece : more.pieces_) {
            if (piece.count < usual / 2) {
                std::for_each(piece.first, piece.first + piece.count,
                              [this](const T& element) { push_back(element); });
                continue;
            }
            pieces_.push_back({piece.memory, piece.first, dropped_ + size_, piece.count});
            size_ += piece.count;
            room_ = 0;
            next_ = 1;
        }
    }
    /// Returns the `count` elements starting at position `from`. The range must be within the
    /// sequence.
    SharedSequence part(std::size_t from, std::size_t count) const {
        SharedSequence part;
        if (count == 0) return part;
        for (const Piece* piece = &piece_of(from); part.size_ < count; ++piece) {
            const std::size_t skipped = from + part.size_ + dropped_ - piece->before;
            const std::size_t taken = std::min(piece->count - skipped, count - part.size_);
            part.pieces_.push_back({piece->memory, piece->first + skipped, part.size_, taken});
            part.size_ += taken;
        }
        return part;
    }

    void drop_front(std::size_t count) {
        if (count == size_) return clear();
        dropped_ += count;
        size_ -= count;
        const auto first = pieces_.begin() + (&piece_of(0) - pieces_.data());
        const std::size_t skipped = dropped_ - first->before;
        first->first += skipped;
        first->before += skipped;
        first->count -= skipped;
        if (skipped > 0) move_to_own_memory(*first);
        pieces_.erase(pieces_.begin(), first);
    }
    /// Truncates the sequence to its first `count` elements. `count` must not exceed size().
    void shorten_to(std::size_t count) {
        if (count == size_) return;
        // Make the next push_back() start a new chunk instead of overwriting the truncated
        // elements, which other sequences may still share.
        room_ = 0;
        size_ = count;
        const std::size_t end = dropped_ + count;
        while (!pieces_.empty() && pieces_.back().before >= end) pieces_.pop_back();
        if (!pieces_.empty()) pieces_.back().count = end - pieces_.back().before;
    }
    void clear() {
        pieces_.clear();
        dropped_ = size_ = room_ = 0;
    }

private:
    static constexpr std::size_t usual = std::max<std::size_t>(2, 1984 / sizeof(T));

    const Piece& piece_of(std::size_t position) const {
        const std::size_t place = position + dropped_;
        if (place >= pieces_.back().before) return pieces_.back();
        const auto after = std::upper_bound(
            pieces_.begin(), pieces_.end(), place,
            [](std::size_t wanted, const Piece& piece) { return wanted < piece.before; });
        return *std::prev(after);
    }
    /// Appends a new, empty chunk. Chunk capacities start at one element and double up to `usual`,
    /// unless reserve() asked for more. They start over at one after append() shares a chunk.
    void begin_piece() {
        const std::size_t room = std::max(next_, std::exchange(wanted_, 0));
        auto memory = shared_array<T>(room);
        T* const first = memory.get();
        pieces_.push_back({std::move(memory), first, dropped_ + size_, 0});
        room_ = room;
        next_ = std::min(2 * next_, usual);
    }
    /// Copies the remaining elements of a partly dropped chunk into new memory, so that they do not
    /// keep the dropped elements alive.
    void move_to_own_memory(Piece& piece) {
        auto memory = shared_array<T>(piece.count);
        std::copy_n(piece.first, piece.count, memory.get());
        piece.first = memory.get();
        piece.memory = std::move(memory);
        if (&piece == &pieces_.back()) room_ = 0;
    }
    void swap(SharedSequence& other) noexcept {
        pieces_.swap(other.pieces_);
        std::swap(dropped_, other.dropped_);
        std::swap(size_, other.size_);
        std::swap(room_, other.room_);
        std::swap(next_, other.next_);
        std::swap(wanted_, other.wanted_);
    }

    RecyclingVector<Piece> pieces_;
    std::size_t dropped_ = 0;
    std::size_t size_ = 0;
    std::size_t room_ = 0;    ///< free slots in the last chunk that only this sequence may fill
    std::size_t next_ = 1;    ///< capacity of the next chunk, unless `wanted_` is larger
    std::size_t wanted_ = 0;  ///< minimum capacity of the next chunk, from reserve()
};

}  // namespace quorate::base
