#include "raft/log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace quorate::raft {

namespace {

/// The configuration inside a snapshot, kept alive by the snapshot.
std::shared_ptr<const Configuration> configuration_of(
    const std::shared_ptr<const Snapshot>& snapshot) {
    return {snapshot, &snapshot->configuration};
}

}  // namespace

Log::Log(std::shared_ptr<const Snapshot> snapshot) {
    reset(std::move(snapshot));
}

void Log::reset(std::shared_ptr<const Snapshot> snapshot) {
    QUORATE_CHECK(snapshot != nullptr, "a log must have a base snapshot");
    snapshot_ = std::move(snapshot);
    kept_ = 0;
    before_first_term_ = snapshot_->term;
    before_first_checksum_ = snapshot_->checksum;
    adopted_index_ = adopted_checksum_ = 0;
    entries_.clear();
    terms_ = snapshot_->terms;
    if (terms_.spans.empty()) terms_.spans.push_back({snapshot_->term, snapshot_->index});
    configurations_.assign(1, {snapshot_->index, configuration_of(snapshot_)});
}

Index Log::last_index() const {
    return first_index() + entries_.size() - 1;
}

Term Log::last_term() const {
    return entries_.empty() ? before_first_term_ : entries_.runs().back().term;
}

std::optional<Term> Log::term_at(Index index) const {
    if (index + 1 == first_index()) return before_first_term_;
    if (index < first_index() || index > last_index()) return std::nullopt;
    return entries_.find(index - first_index()).run().term;
}

std::uint32_t Log::checksum_at(Index index) const {
    if (index + 1 < first_index() || index > last_index()) return 0;
    if (index == adopted_index_) return adopted_checksum_;
    if (index < first_index()) return before_first_checksum_;
    const auto entry = entries_.find(index - first_index());
    return entry.run().checksum_at(entry.offset());
}

bool Log::is_forked_at(Index index, Term term, std::uint32_t checksum) const {
    if (checksum == 0) return false;
    const std::uint32_t own = checksum_at(index);
    return own != 0 && own != checksum && term_at(index) == term;
}

void Log::adopt_checksum(Index index, std::uint32_t checksum) {
    if (checksum == 0 || index < adopted_index_ || checksum_at(index) != 0) return;
    adopted_index_ = index;
    adopted_checksum_ = checksum;
}

Entry Log::at(Index index) const {
    QUORATE_CHECK(index <= last_index(), "the index must be within the log");
    return *find(index);
}

Entries::const_iterator Log::find(Index index) const {
    QUORATE_CHECK(index >= first_index() && index <= last_index() + 1,
                  "the index must be within the log");
    return entries_.find(index - first_index());
}

std::size_t Log::data_bytes(Index before, Index last) const {
    QUORATE_CHECK(before + 1 >= first_index() && before <= last && last <= last_index(),
                  "the indexes must be within the log");
    return entries_.data_bytes(before + 1 - first_index(), last - before);
}

Entries Log::slice(Index from, std::size_t max_entries, std::size_t max_bytes) const {
    if (from > last_index() || max_entries == 0) return {};
    QUORATE_CHECK(from >= first_index(), "cannot read entries before the log's first index");
    const std::size_t most = std::min<std::size_t>(last_index() - from + 1, max_entries);
    std::size_t count = 0;
    std::size_t bytes = 0;
    for (auto next = find(from); count < most;) {
        const base::PayloadList& data = next.run().data;
        const std::size_t taken = std::min(most - count, data.count() - next.offset());
        bytes += data.bytes(next.offset(), taken);
        if (bytes > max_bytes) break;
        count += taken;
        next.skip(taken);
    }
    if (count == 0) {
        auto next = find(from);
        bytes = next.data_bytes();
        for (count = 1; count < most && (bytes += (++next).data_bytes()) <= max_bytes;) ++count;
    }
    return entries_.part(from - first_index(), count);
}

void Log::append(Run run) {
    note(run, last_index() + 1, last_term());
    entries_.append(std::move(run));
}

void Log::append(const Entries& entries) {
    Index index = last_index() + 1;
    Term term = last_term();
    for (const Run& run : entries.runs()) {
        note(run, index, term);
        index += run.size();
        term = run.term;
    }
    entries_.append(entries);
}

/// What comes next, at `index` and behind one of the term `before`.
void Log::note(const Run& run, Index index, Term before) {
    QUORATE_CHECK(run.index == index, "entry indexes must be consecutive");
    QUORATE_CHECK(run.term >= before, "terms must not decrease along the log");
    terms_.extend({run.term, index, run.token()});
    if (run.kind != EntryKind::configuration) return;
    QUORATE_CHECK(run.configuration != nullptr,
                  "a configuration entry must contain a configuration");
    configurations_.push_back({index, run.configuration});
}

void Log::truncate_from(Index index) {
    QUORATE_CHECK(index > snapshot_->index,
                  "entries covered by the snapshot are committed and must not be truncated");
    if (index <= last_index()) entries_.shorten_to(index - first_index());
    if (index <= adopted_index_) adopted_index_ = adopted_checksum_ = 0;
    while (terms_.spans.back().first >= index) terms_.spans.pop_back();
    // Section 4.1: a server that loses a configuration entry returns to the one before.
    while (configurations_.back().since >= index) configurations_.pop_back();
}

Entries Log::compact(std::shared_ptr<const Snapshot> snapshot, std::size_t keep) {
    QUORATE_CHECK(snapshot->index >= snapshot_->index && snapshot->index <= last_index(),
                  "the compaction index must be between the current snapshot and the last entry");
    QUORATE_CHECK(term_at(snapshot->index) == snapshot->term,
                  "the snapshot's term must match the log's term at that index");
    const Index covered = snapshot->index + 1 - first_index();
    const Index drop = covered - std::min<Index>(covered, keep);
    if (drop > 0) {
        before_first_term_ = entries_[drop - 1].term;
        before_first_checksum_ = checksum_at(first_index() + drop - 1);
    }
    Entries removed = entries_.part(0, drop);
    entries_.drop_front(drop);
    kept_ = covered - drop;
    const Index oldest = terms_.up_to(snapshot->index - kept_).spans.front().first;
    std::erase_if(terms_.spans,
                  [oldest](const TermHistory::Span& span) { return span.first < oldest; });
    // The last one at or before the snapshot keeps the index at which it was agreed.
    while (configurations_.size() > 1 && configurations_[1].since <= snapshot->index) {
        configurations_.erase(configurations_.begin());
    }
    snapshot_ = std::move(snapshot);
    configurations_.front().configuration = configuration_of(snapshot_);
    return removed;
}

const Configuration& Log::configuration() const {
    return *configurations_.back().configuration;
}

Index Log::configuration_index() const {
    return configurations_.back().since;
}

const Configuration& Log::configuration_at(Index index) const {
    QUORATE_CHECK(index >= configurations_.front().since,
                  "cannot look up a configuration at a compacted index");
    const auto after = std::ranges::upper_bound(configurations_, index, {}, &Standing::since);
    return *std::prev(after)->configuration;
}

bool Log::is_voter_since(Index index, MemberId id) const {
    return std::any_of(configurations_.begin(), configurations_.end(),
                       [&](const Standing& each) {
                           return each.since > index && each.configuration->is_voter(id);
                       }) ||
           configuration_at(index).is_voter(id);
}

bool Log::keeps_vote_since(Index index, MemberId id) const {
    const auto keeps_vote = [&](const Standing& each) {
        return each.since <= index || is_among(id, each.configuration->voters);
    };
    return is_among(id, configuration_at(index).voters) &&
           std::ranges::all_of(configurations_, keeps_vote);
}

Index Log::last_index_with_term_at_most(Term term, Index from) const {
    Index last = std::min(from, last_index());
    Index before = std::min(last, first_index() - 1);
    while (before < last) {
        const Index middle = last - (last - before) / 2;
        if (at(middle).term <= term) {
            before = middle;
        } else {
            last = middle - 1;
        }
    }
    return last;
}

}  // namespace quorate::raft
