#include "storage/log_writer.h"

#include <type_traits>

namespace quorate::storage {

Result<> LogWriter::add(const io::LogStore::Write& write) {
    return take_records(write, [this](const auto& record) {
        if constexpr (std::is_same_v<decltype(record), const Base&>) {
            return take(record);
        } else {
            return journal_.add(record);
        }
    });
}

/// Writes a snapshot that replaces the whole log, such as one from the leader. Writes all its
/// chunks before returning, because later records depend on it. Abandons any compaction snapshot
/// that is queued or being written.
Result<> LogWriter::take(const Base& received) {
    next_state_.reset();
    if (writer_) drop_state();
    StateWriter writer(folder_, journal_.next_key(), received.snapshot, piece_bytes_);
    for (bool whole = false; !whole;) {
        auto went_on = writer.write_next_piece();
        if (!went_on) return went_on.error();
        whole = *went_on;
    }
    return journal_.add(writer.saved(), true);
}

void LogWriter::drop_state() {
    writer_->remove();
    writer_.reset();
}

Result<> LogWriter::write_piece() {
    if (!writer_) {
        writer_.emplace(folder_, journal_.next_key(), std::exchange(next_state_, nullptr),
                        piece_bytes_);
    }
    works_ahead_ = true;
    const auto whole = writer_->write_next_piece();
    works_ahead_ = false;
    if (!whole) return whole.error();
    if (!*whole) return Done{};
    const SavedState saved = writer_->saved();
    writer_.reset();
    if (auto added = journal_.add(saved, false); !added) return added;
    if (auto synced = journal_.sync(); !synced) return synced;
    return journal_.forget();
}

Result<> LogWriter::preallocate() {
    works_ahead_ = true;
    auto made = journal_.preallocate();
    works_ahead_ = false;
    return made;
}

}  // namespace quorate::storage
