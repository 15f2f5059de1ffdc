// A sequence of log entries that is cheap to copy and slice.
//
// The entries are stored in *runs*. The commands that a leader proposes together form one run,
// which stays one object in the log, in an Append and in the output, so the cost of replicating
// them does not depend on their number. A single entry is a run of one. Slicing may split a run
// anywhere.
//
//   for (const Entry& entry : entries) …        // creates each Entry
//   for (const Run& run : entries.runs()) …     // creates nothing
//
// An Entry may be a copy, so a view of its data is valid only while the Entry exists.
//
// A sequence is not thread-safe, but different threads may use sequences that share entries.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <memory>

#include "base/payload_list.h"
#include "base/shared_sequence.h"
#include "raft/types.h"

namespace quorate::raft {

/// Entries with consecutive indexes, one term and one kind. A run of several holds only commands or
/// application data. The fields are those of the first Entry, except that `data` covers all.
struct Run {
    Term term = 0;
    Index index = 0;
    EntryKind kind = EntryKind::noop;
    std::uint32_t checksum = 0;  ///< Unless it is 0, those of the further entries count up from it.
    base::PayloadList data;
    std::shared_ptr<const Configuration> configuration;

    std::size_t size() const { return data.count(); }
    Index last_index() const { return index + size() - 1; }
    std::uint32_t checksum_at(std::size_t position) const {
        return checksum == 0 ? 0 : checksum + static_cast<std::uint32_t>(position);
    }
    Entry at(std::size_t position) const {
        return {term,         index + position, kind, checksum_at(position), data.at(position),
                configuration};
    }
    Run part(std::size_t position, std::size_t count) const {
        return {
            term,         index + position, kind, checksum_at(position), data.part(position, count),
            configuration};
    }
    /// These two return the same as Entry::withheld() and Entry::token() for each entry.
    bool withheld() const { return kind == EntryKind::application && data.bytes() == 0; }
    std::uint32_t token() const {
        return kind == EntryKind::noop ? token_in_noop(data.stored()) : 0;
    }
};

/// If a run has several entries, the indexes of the whole sequence must be consecutive. A position
/// counts entries from 0. Modifying a sequence invalidates its iterators.
class Entries {
public:
    using Runs = base::SharedSequence<Run>;
    using value_type = Entry;

    class const_iterator {
    public:
        struct Arrow {
            Entry entry;
            const Entry* operator->() const { return &entry; }
        };
        using iterator_concept = std::bidirectional_iterator_tag;
        using iterator_category = std::input_iterator_tag;
        using value_type = Entry;
        using difference_type = std::ptrdiff_t;
        using pointer = Arrow;
        using reference = Entry;

        const_iterator() = default;
        explicit const_iterator(Runs::const_iterator run, std::size_t offset = 0)
            : run_(run), offset_(offset) {}
        Entry operator*() const { return run_->at(offset_); }
        Arrow operator->() const { return {**this}; }
        /// These read the entry without creating it. offset() is its position in run().
        const Run& run() const { return *run_; }
        std::size_t offset() const { return offset_; }
        std::size_t data_bytes() const { return run_->data.bytes(offset_, 1); }

        const_iterator& operator++() { return skip(1); }
        /// Advances by `count` entries, at most to the end of run().
        const_iterator& skip(std::size_t count) {
            offset_ += count;
            if (offset_ == run_->size()) *this = const_iterator(std::next(run_));
            return *this;
        }
        const_iterator& operator--() {
            if (offset_ == 0) offset_ = (--run_)->size();
            --offset_;
            return *this;
        }
        const_iterator operator++(int) { return std::exchange(*this, ++const_iterator(*this)); }
        const_iterator operator--(int) { return std::exchange(*this, --const_iterator(*this)); }
        bool operator==(const const_iterator&) const = default;

    private:
        Runs::const_iterator run_;
        std::size_t offset_ = 0;
    };

    Entries() = default;
    Entries(std::initializer_list<Entry> entries) : Entries(entries.begin(), entries.end()) {}
    template <class Iterator>
    Entries(Iterator begin, Iterator end) {
        for (; begin != end; ++begin) push_back(*begin);
    }

    std::size_t size() const { return runs_.empty() ? 0 : size_; }
    bool empty() const { return runs_.empty(); }
    const Runs& runs() const { return runs_; }
    /// Returns the size of the data of all entries, or of `count` entries from `position` on.
    std::size_t data_bytes() const;
    std::size_t data_bytes(std::size_t position, std::size_t count) const;

    const_iterator begin() const { return const_iterator(runs_.begin()); }
    const_iterator end() const { return const_iterator(runs_.end()); }
    /// Returns an iterator to `position`, or end() if `position` equals size().
    const_iterator find(std::size_t position) const;
    Entry operator[](std::size_t position) const { return *find(position); }
    Entry front() const { return *begin(); }
    Entry back() const { return *--end(); }

    /// Prepares for `count` further runs.
    void reserve(std::size_t count) { runs_.reserve(count); }
    void push_back(Entry entry);
    void append(Run run);
    void append(const Entries& more);
    /// Returns `count` entries from `position` on. The range must be within the sequence.
    Entries part(std::size_t position, std::size_t count) const;
    void drop_front(std::size_t count);
    /// Keeps only the first `count` entries. `count` must not exceed size().
    void shorten_to(std::size_t count);
    void clear() { runs_.clear(); }

private:
    struct Place {
        std::size_t run = 0;
        std::size_t offset = 0;
    };
    Place place_of(std::size_t position) const;

    Runs runs_;
    std::size_t size_ = 0;  ///< stale while `runs_` is empty, as after a move
};

}  // namespace quorate::raft
