// The log in memory: entries behind a snapshot. Indexes are 1-based; the snapshot's index is the
// last one before the first entry. Pure values; no checks of Raft's rules beyond its own shape.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "raft/entries.h"

namespace quorate::raft {

class Log {
public:
    explicit Log(std::shared_ptr<const Snapshot> snapshot);

    Index first_index() const { return snapshot_->index + 1 - kept_; }  ///< oldest entry still held
    Index last_index() const;
    Term last_term() const;
    const std::shared_ptr<const Snapshot>& snapshot() const { return snapshot_; }
    /// The term at `index`; nothing if it is before what is held or after the end.
    std::optional<Term> term_at(Index index) const;
    /// Returns the terms of all held entries and of the most recent compacted ones. Never empty.
    const TermHistory& terms() const { return terms_; }
    /// Returns Entry::checksum at `index`, or 0 if that is unknown or term_at() has no value.
    std::uint32_t checksum_at(Index index) const;
    /// Returns whether the entry at `index` has `term`, but is known to have another checksum.
    bool is_forked_at(Index index, Term term, std::uint32_t checksum) const;
    /// Records the leader's checksum for `index`, unless one is known. Keeps only the latest.
    void adopt_checksum(Index index, std::uint32_t checksum);
    Entry at(Index index) const;  ///< Returns a copy of the entry, which must be held.
    /// … or one behind the last.
    Entries::const_iterator find(Index index) const;
    /// Returns the size of the data of the entries after `before` up to `last`, which are held.
    std::size_t data_bytes(Index before, Index last) const;
    /// Returns entries from `from` on, up to both bounds, and at least one if there is one. Only
    /// the first run may be split to meet `max_bytes`.
    Entries slice(Index from, std::size_t max_entries, std::size_t max_bytes) const;

    void append(Run run);                 ///< index must follow the last
    void append(const Entries& entries);  ///< likewise, one after the other
    void truncate_from(Index index);      ///< forgets `index` and all behind it
    /// A new snapshot at an index that the log holds; keeps `keep` entries before it for slow
    /// followers. Returns the removed entries, so that the caller can free them gradually.
    Entries compact(std::shared_ptr<const Snapshot> snapshot, std::size_t keep);
    /// Replaces everything by a snapshot.
    void reset(std::shared_ptr<const Snapshot> snapshot);

    /// The latest configuration, and the index it stands at.
    const Configuration& configuration() const;
    Index configuration_index() const;
    /// The configuration in force at `index`, which must not lie before the snapshot.
    const Configuration& configuration_at(Index index) const;
    /// Returns whether `id` is a voter at `index`, and no configuration from there on removes it or
    /// begins to.
    bool keeps_vote_since(Index index, MemberId id) const;
    /// Whether `id` is a voter by the configuration at `index` or by any later one.
    bool is_voter_since(Index index, MemberId id) const;
    /// The last index whose entry's term is at most `term`, at or before `from` (conflict
    /// back-tracking).
    Index last_index_with_term_at_most(Term term, Index from) const;

private:
    void note(const Run& run, Index index, Term before);

    std::shared_ptr<const Snapshot> snapshot_;
    Index kept_ = 0;  ///< entries held that the snapshot covers too
    Term before_first_term_ = 0;
    std::uint32_t before_first_checksum_ = 0;
    Index adopted_index_ = 0;
    std::uint32_t adopted_checksum_ = 0;
    Entries entries_;  ///< from first_index() on
    TermHistory terms_;
    struct Standing {
        Index since = 0;
        std::shared_ptr<const Configuration> configuration;
    };
    std::vector<Standing> configurations_;  ///< by index; the first one is the snapshot's
};

}  // namespace quorate::raft
