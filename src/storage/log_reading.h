// Performs one pass over a member's segments and snapshots. The functions in recovery.h are built
// on this class.
//
//   LogReading log(folder, owner);
//   if (auto whole = log.read(read_state); !whole) return whole.error();
//   use(log.found());
#pragma once

#include <optional>
#include <set>
#include <tuple>

#include "storage/block_reader.h"
#include "storage/recovery.h"
#include "storage/replay.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

class LogReading {
public:
    LogReading(Folder& folder, MemberId owner) : folder_(folder), owner_(owner) {}

    /// Reads the latest snapshot and the log after it into found(). Returns an error if either is
    /// damaged.
    Result<> read(const raft::MakeStateReader& read);

    /// A block that discards all earlier entries with an index above `last_kept`.
    struct Discard {
        std::uint64_t block = 0;
        raft::Index last_kept = 0;
    };
    /// Checks the log like read(), but reads no snapshot and keeps no entries, so that memory use
    /// does not depend on the log's length. Sets only `found().log_state`. Returns the blocks that
    /// discard entries, in ascending order of both fields.
    Result<std::vector<Discard>> outline();

    /// Lists the files in the directory. Returns an error if the listing fails, or if the directory
    /// has snapshots or spare segments but no log segment. To salvage a damaged log, call this
    /// once, then call read_from() on a copy of this object for each fragment (a run of readable
    /// segments).
    Result<> find_files();
    /// Reads one fragment of a damaged log into found(): the segments from position `place` in the
    /// segment list up to the first damage, and the newest snapshot that leaves no gap before their
    /// entries. Skips the snapshot numbers in `damaged`, and adds those that it finds unreadable.
    /// Returns the position at which to try the next fragment.
    std::size_t read_from(std::size_t place, const raft::MakeStateReader& read,
                          std::set<std::uint64_t>& damaged);
    std::size_t files() const { return logs_.size(); }

    Recovered& found() { return found_; }
    /// Returns true if the last block read records a clean shutdown.
    bool stopped() const { return stopped_; }
    /// Returns a key for choosing the best fragment: whether a snapshot was found, then the last
    /// term and index, which is how Raft compares logs (thesis section 3.6.1).
    std::tuple<bool, raft::Term, raft::Index> extent() const;

private:
    Result<> read_to_end();
    void note_outline(const Block& block);
    std::optional<raft::Index> find_covered();
    void skip_covered();
    void skip_files_before(std::size_t first, BlockReader::Beginning next);
    Result<> read_log();
    Result<> read_file(BlockReader& file, std::uint64_t number, std::uint64_t end);
    bool take(const Block& block, const std::shared_ptr<const void>& memory);
    bool take_beginning(const LogEnd& before);
    bool take_record(const Block& block, const std::shared_ptr<const void>& memory);
    bool take_state(std::string_view content);
    bool take_entries(EntryReader entries);
    void discard_torn_identity(std::uint64_t last_synced_block);
    Result<> put_together(const raft::MakeStateReader& read);
    void find_earlier_states();
    bool precedes_new_incarnation() const;
    void find_state(const raft::MakeStateReader& read, std::set<std::uint64_t>& damaged);
    void note_end();
    void keep(std::shared_ptr<const raft::Snapshot> base);
    Result<BlockReader> open(std::uint64_t number) {
        return BlockReader::open(folder_, owner_, number);
    }

    Folder& folder_;
    const MemberId owner_;
    std::vector<std::uint64_t> logs_;
    std::size_t first_to_read_ = 0;  ///< position in logs_ of the first segment to read
    std::size_t reached_ = 0;        ///< position in logs_ of the last segment attempted
    /// True if entries are kept even when a local snapshot covers them.
    bool keeps_covered_ = false;
    bool is_outline_ = false;
    std::vector<Discard> discards_;  ///< the result of outline()
    std::vector<std::uint64_t> states_;
    std::optional<Replay> replay_;
    Recovered found_;
    bool stopped_ = false;
    /// The log's state just before an `identity` block, which records a new member id.
    struct BeforeIdentity {
        std::uint64_t last_block = 0;
        MemberId self;
        raft::HardState hard_state;
    };
    /// The state that discard_torn_identity() restores if a crash interrupted a change of member
    /// id. Reading an `identity` block sets it. It stays set while only hard states follow that
    /// block.
    std::optional<BeforeIdentity> before_identity_;
};

}  // namespace quorate::storage
