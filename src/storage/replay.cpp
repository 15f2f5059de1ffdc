#include "storage/replay.h"

#include <algorithm>
#include <utility>

namespace quorate::storage {

bool Replay::take(Record record) {
    return std::visit([this](auto& each) { return add(each); }, record);
}

bool Replay::add(const raft::HardState& state) {
    // Reject a decreasing term. The exception is an empty hard state, which is written before the
    // snapshot of a new incarnation.
    if (state.term < hard_state_.term && state != raft::HardState{}) return false;
    hard_state_ = state;
    return true;
}

bool Replay::add(const Truncation& truncation) {
    if (truncation.from <= base_->index) return false;  // committed entries cannot be truncated
    if (last_index() >= truncation.from) {
        entries_.shorten_to(truncation.from - 1 - std::min(before_, truncation.from - 1));
    }
    before_ = std::min(before_, truncation.from - 1);
    return true;
}

bool Replay::add(Base& base) {
    const raft::Index index = base.snapshot->index;
    // Reject a snapshot that is older than the current snapshot. The exception is index 0, which
    // starts a new incarnation in place of an incarnation that committed nothing.
    if (index < base_->index && index != 0) return false;
    if (base.received) {
        applied_ = 0;
        entries_.clear();
        before_ = index;
    } else if (index > last_index()) {
        return false;
    } else if (index > before_) {
        entries_.drop_front(index - before_);
        before_ = index;
    }
    base_ = std::move(base.snapshot);
    return true;
}

bool Replay::add(raft::Entry& entry) {
    if (entry.index != last_index() + 1 || entry.term < last_term()) return false;
    entries_.push_back(std::move(entry));
    return true;
}

bool Replay::add(const Applied& applied) {
    applied_ = std::max(applied_, applied.up_to);
    return true;
}

bool Replay::holds(raft::Index index, raft::Term term) const {
    if (index <= base_->index) return true;
    if (index > last_index()) return false;
    return entries_[index - before_ - 1].term == term;
}

}  // namespace quorate::storage
