#include "raft/entries.h"

#include <algorithm>
#include <utility>

namespace quorate::raft {

/// `position` may equal size().
Entries::Place Entries::place_of(std::size_t position) const {
    const std::size_t from_end = size() - position;
    if (from_end == 0) return {runs_.size(), 0};
    std::size_t last = runs_.size() - 1;
    if (const std::size_t count = runs_.back().size(); from_end <= count)
        return {last, count - from_end};
    if (size_ == runs_.size()) return {position, 0};
    // Each run has an entry, which bounds the search by the distance from the end.
    const Index index = runs_.front().index + position;
    std::size_t first = runs_.size() - std::min(from_end, runs_.size());
    while (first < last) {
        const std::size_t middle = last - (last - first) / 2;
        if (runs_[middle].index <= index) {
            first = middle;
        } else {
            last = middle - 1;
        }
    }
    return {first, static_cast<std::size_t>(index - runs_[first].index)};
}

Entries::const_iterator Entries::find(std::size_t position) const {
    const Place place = place_of(position);
    return const_iterator(runs_.find(place.run), place.offset);
}

std::size_t Entries::data_bytes() const {
    std::size_t bytes = 0;
    for (const Run& run : runs_) bytes += run.data.bytes();
    return bytes;
}

std::size_t Entries::data_bytes(std::size_t position, std::size_t count) const {
    std::size_t bytes = 0;
    for (const_iterator next = find(position); count > 0;) {
        const std::size_t taken = std::min(count, next.run().size() - next.offset());
        bytes += next.run().data.bytes(next.offset(), taken);
        count -= taken;
        next.skip(taken);
    }
    return bytes;
}

void Entries::push_back(Entry entry) {
    append(Run{entry.term, entry.index, entry.kind, entry.checksum, std::move(entry.data),
               std::move(entry.configuration)});
}

void Entries::append(Run run) {
    size_ = size() + run.size();
    runs_.push_back(std::move(run));
}

void Entries::append(const Entries& more) {
    size_ = size() + more.size();
    runs_.append(more.runs_);
}

Entries Entries::part(std::size_t position, std::size_t count) const {
    Entries part;
    if (count == 0) return part;
    const Place first = place_of(position);
    const Place end = place_of(position + count);
    part.size_ = count;
    if (first.offset == 0 && end.offset == 0) {
        part.runs_ = runs_.part(first.run, end.run - first.run);
        return part;
    }
    const Run& head = runs_[first.run];
    part.runs_.push_back(head.part(first.offset, std::min(count, head.size() - first.offset)));
    if (end.run == first.run) return part;
    part.runs_.append(runs_.part(first.run + 1, end.run - first.run - 1));
    if (end.offset > 0) part.runs_.push_back(runs_[end.run].part(0, end.offset));
    return part;
}

void Entries::drop_front(std::size_t count) {
    const Place first = place_of(count);
    size_ = size() - count + first.offset;
    runs_.drop_front(first.run);
    if (first.offset > 0) *this = part(first.offset, size_ - first.offset);
}

void Entries::shorten_to(std::size_t count) {
    const Place end = place_of(count);
    Run kept = end.offset > 0 ? runs_[end.run].part(0, end.offset) : Run{};
    runs_.shorten_to(end.run);
    if (end.offset > 0) runs_.push_back(std::move(kept));
    size_ = count;
}

}  // namespace quorate::raft
