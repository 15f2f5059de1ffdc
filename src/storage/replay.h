// Rebuilds Raft's persistent state by applying the log's records in order.
//
//   Replay replay(first_snapshot);
//   while (auto record = next()) {
//       if (!replay.take(std::move(*record))) return damaged;
//   }
//   Raft raft(options, now, replay.base(), replay.hard_state(), replay.entries());
//
// Replay is a value type and performs no I/O.
#pragma once

#include <algorithm>
#include <memory>

#include "storage/records.h"

namespace quorate::storage {

class Replay {
public:
    explicit Replay(std::shared_ptr<const raft::Snapshot> base)
        : base_(std::move(base)), before_(base_ ? base_->index : 0) {}
    /// Starts in the middle of the log, after index `last`. The entries between `base` and `last`
    /// are not read, so a later snapshot must cover them (see is_whole()).
    Replay(std::shared_ptr<const raft::Snapshot> base, raft::Index last)
        : base_(std::move(base)), before_(last) {}

    /// Applies `record`. Returns false, and changes nothing, if it cannot validly follow the
    /// previous records.
    bool take(Record record);

    /// Releases the entries, and keeps only the last index. is_whole() may become false.
    void forget_entries() {
        before_ = last_index();
        entries_.clear();
    }

    const std::shared_ptr<const raft::Snapshot>& base() const { return base_; }
    const raft::HardState& hard_state() const { return hard_state_; }
    /// Returns the applied index, clamped to the range from the snapshot to the last entry.
    raft::Index applied() const { return std::clamp(applied_, base_->index, last_index()); }
    const raft::Entries& entries() const { return entries_; }
    raft::Index last_index() const { return before_ + entries_.size(); }
    raft::Term last_term() const { return entries_.empty() ? base_->term : entries_.back().term; }
    /// Returns true if there is no gap between the snapshot and the first entry.
    bool is_whole() const { return before_ == base_->index; }
    /// Returns true if the log has an entry with this index and term, or the snapshot covers
    /// `index`.
    bool holds(raft::Index index, raft::Term term) const;

private:
    bool add(const raft::HardState& state);
    bool add(const Truncation& truncation);
    bool add(Base& base);
    bool add(raft::Entry& entry);
    bool add(const Identity&) { return true; }
    bool add(const Applied& applied);
    bool add(const Acted&) { return true; }

    std::shared_ptr<const raft::Snapshot> base_;
    raft::HardState hard_state_;
    raft::Index applied_ = 0;
    raft::Index before_;     ///< the index just before the first entry in entries_
    raft::Entries entries_;  ///< the entries after the snapshot
};

}  // namespace quorate::storage
