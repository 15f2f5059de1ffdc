// Writes a seeded random log, and compares each recovery with a model of what was written.
#pragma once

#include <gtest/gtest.h>

#include "base/random.h"
#include "storage/disk.h"
#include "storage/log_writer.h"
#include "storage/recovery.h"
#include "testing/sim/cut_folder.h"

namespace quorate::storage {

inline const MemberId owner{1, 7};

inline std::string state_at(raft::Index index) {
    return "the state at " + std::to_string(index) + std::string(index % 7 * 100, '.');
}

inline std::shared_ptr<const raft::Snapshot> snapshot_at(raft::Index index, raft::Term term) {
    return std::make_shared<raft::Snapshot>(
        raft::Snapshot{.index = index,
                       .term = term,
                       .configuration = {.voters = {owner}, .outgoing = {}, .learners = {}},
                       .state = Payload(state_at(index))});
}

/// A model of the log that results from a sequence of records, ignoring local compaction.
struct Log {
    raft::HardState hard_state;
    raft::Index before = 0;  ///< the last index that a received snapshot covers
    raft::Index applied = 0;
    std::vector<raft::Entry> entries;

    raft::Index last() const { return before + entries.size(); }
    void take(const Record& record) {
        if (const auto* state = std::get_if<raft::HardState>(&record)) hard_state = *state;
        if (const auto* entry = std::get_if<raft::Entry>(&record)) entries.push_back(*entry);
        if (const auto* cut = std::get_if<Truncation>(&record)) {
            entries.resize(cut->from - 1 - before);
        }
        if (const auto* told = std::get_if<Applied>(&record)) applied = told->up_to;
        if (const auto* base = std::get_if<Base>(&record)) {
            before = base->snapshot->index;
            applied = 0;
            entries.clear();
        }
    }
    /// Describes the first difference from `stored`, or returns "" if there is none. Entries that
    /// the snapshot covers are not compared.
    std::string difference_from(const io::LogStore::Stored& stored) const {
        const raft::Index covered = stored.base->index;
        if (stored.hard_state != hard_state) return "another term or vote";
        if (covered < before) return "an older state";
        if (stored.applied != std::max(applied, covered)) return "others applied";
        if (stored.base->state.read_all().view() != state_at(covered)) return "another state";
        if (covered + stored.entries.size() != last()) return "another end of the log";
        for (const raft::Entry& entry : stored.entries) {
            const raft::Entry& written = entries[entry.index - before - 1];
            if (entry.term != written.term || entry.data != written.data) return "another entry";
        }
        return {};
    }
};

/// Appends random records to one log across many simulated restarts, and checks each recovery.
class Writer {
public:
    explicit Writer(std::uint64_t seed) : random_(seed) {}

    /// Recovers the log and checks that no synced record is missing. Then writes until `writes`
    /// more are synced or an operation fails.
    void live(sim::CutFolder& folder, int writes) {
        const raft::Index wanted = random_.below(log_.last() + 2);
        auto found = recover(folder, owner, nullptr, wanted);
        if (!found) {
            EXPECT_TRUE(found) << found.error().message;
            return;
        }
        if (!found->stored.base) {
            EXPECT_EQ(confirmed_, 0u);
            records_.clear();
            log_ = {};
            committed_ = 0;
        } else if (!matches(found->stored)) {
            return;
        }
        if (found->stored.earlier) {
            ++replays_;
            expect_lead_on(*found->stored.earlier, *found->stored.base);
        }
        LogWriter log_writer(folder, owner, random_.next(), std::move(found->log_state), limits);
        if (!log_writer.begin()) return;
        EXPECT_GT(log_writer.run(), run_) << "each start has its number";
        run_ = log_writer.run();
        // The member now relies on the recovered records, so they must survive later crashes.
        confirmed_ = records_.size();
        for (int i = 0; i < writes; ++i) {
            if (!write(log_writer)) return;
            log_writer.check_invariants();
        }
    }
    std::size_t confirmed() const { return confirmed_; }
    /// Returns the number of restarts that also recovered entries from before the last snapshot.
    int replays() const { return replays_; }

    static constexpr std::size_t file_bytes = 4096;
    static constexpr JournalLimits limits{
        .file_bytes = file_bytes, .state_piece_bytes = 300, .entries_for_replays = 40};

private:
    /// Returns true if `stored` matches a prefix of the records that includes all synced ones.
    bool matches(const io::LogStore::Stored& stored) {
        std::string difference = "nothing is there";
        Log log;
        for (std::size_t taken = 0; taken <= records_.size(); ++taken) {
            if (taken > 0) log.take(records_[taken - 1]);
            if (taken < confirmed_ || taken == 0) continue;
            difference = log.difference_from(stored);
            if (!difference.empty()) continue;
            records_.resize(taken);
            log_ = log;
            committed_ = std::min(committed_, log.last());
            return true;
        }
        EXPECT_EQ(difference, "") << confirmed_ << " of " << records_.size() << " confirmed";
        return false;
    }

    /// Checks that the entries between the earlier and the last snapshot are complete and
    /// unchanged.
    void expect_lead_on(const io::LogStore::Earlier& earlier, const raft::Snapshot& last) const {
        raft::Index index = earlier.base->index;
        EXPECT_EQ(earlier.base->state.read_all().view(), state_at(index));
        for (const raft::Entry& entry : earlier.entries) {
            EXPECT_EQ(entry.index, ++index);
            if (index <= log_.before) continue;
            const raft::Entry& written = log_.entries[index - log_.before - 1];
            EXPECT_TRUE(entry.term == written.term && entry.data == written.data);
        }
        EXPECT_EQ(index, last.index);
    }

    bool write(LogWriter& log_writer) {
        const io::LogStore::Write write = draw();
        (void)take_records(write, [this](const auto& record) -> Result<> {
            log_.take(records_.emplace_back(record));
            return Done{};
        });
        if (!log_writer.add(write) || !log_writer.sync()) return false;
        confirmed_ = records_.size();
        // Committed entries are never truncated.
        if (random_.one_in(2)) committed_ = std::max(committed_, log_.last());
        if (random_.one_in(4) && committed_ > log_.before) {
            log_writer.compact(
                snapshot_at(committed_, log_.entries[committed_ - log_.before - 1].term));
        }
        if (random_.one_in(2) && log_writer.has_state() && !log_writer.write_piece()) return false;
        if (random_.one_in(2) && log_writer.needs_preallocation() && !log_writer.preallocate())
            return false;
        return !random_.one_in(3) || log_writer.mark();
    }

    io::LogStore::Write draw() {
        io::LogStore::Write write;
        const bool first = records_.empty();
        if (first || random_.one_in(5)) write.hard_state = {++term_, {0, random_.next()}};
        if (first || random_.one_in(30)) {
            committed_ = log_.last() + (first ? 0 : 1 + random_.below(5));
            write.received = snapshot_at(committed_, term_);
        }
        raft::Index last = first ? 0 : std::max(log_.last(), committed_);
        if (!write.received && last > committed_ && random_.one_in(4)) {
            last = committed_ + random_.below(last - committed_);
            write.truncate_from = last + 1;
        }
        write.applied = committed_;
        for (std::uint64_t i = random_.below(4); i > 0; --i) {
            const std::size_t size = random_.one_in(20) ? 2 * file_bytes : random_.below(300);
            write.entries.push_back(
                {.term = term_,
                 .index = ++last,
                 .kind = raft::EntryKind::command,
                 .data = Payload(std::string(size, static_cast<char>('a' + last % 26))),
                 .configuration = nullptr});
        }
        return write;
    }

    base::Random random_;
    Log log_;
    raft::Term term_ = 0;
    raft::Index committed_ = 0;
    std::vector<Record> records_;
    std::size_t confirmed_ = 0;
    std::uint64_t run_ = 0;
    int replays_ = 0;
};

}  // namespace quorate::storage
