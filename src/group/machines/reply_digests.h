// Keeps digests of the replies that a replica has computed since the stored snapshot, one digest
// for each member that submitted commands. When the replicas of members A and B diverge, the
// digests show whether a user is affected: if the two digests for A's commands differ, then B's
// replica contradicts a reply that A's user has received.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "consensus/machine_commands.h"
#include "io/reply_digest.h"

namespace quorate::group {

/// Returns the SipHash-2-4 of `bytes`, with `key` as the first half of the key.
std::uint64_t keyed_checksum(std::string_view bytes, std::uint64_t key = 0);

class ReplyDigests {
public:
    using Sums = std::map<MemberId, io::ReplyDigest>;

    ReplyDigests() = default;
    explicit ReplyDigests(MemberId own) : own_(own) {}

    void add(const consensus::CommandRecord& command, std::string_view reply, bool threw);
    /// Saves the current digests as those at `checkpoint`, for a later rebase(), and returns them.
    const Sums& mark(std::uint64_t checkpoint);
    /// Call it when the group has stored the snapshot of the checkpoint `snapshot`. Subtracts the
    /// replies before that checkpoint from the digests. Does nothing unless the last mark() was for
    /// that checkpoint.
    void rebase(std::uint64_t snapshot);
    /// Clears the digests. Call it when the replica has restored the snapshot with id `snapshot`.
    void restart(std::uint64_t snapshot);
    /// Returns the digest of the replies to this member's commands, against which the other
    /// replicas check their own replies before compaction. Returns 0 (no claim) if:
    /// - there are no such commands; or
    /// - applying them again on this replica gave different replies. Delaying compaction would not
    ///   help then, because the original replies cannot be reproduced.
    std::uint64_t claim() const;
    /// Returns the sum of all digests, or 0 unless is_complete().
    std::uint64_t total() const;
    /// Returns false if apply() threw for a command since the stored snapshot.
    bool is_complete() const { return last_failure_ == 0 || last_failure_ < snapshot_; }
    std::uint64_t snapshot() const { return snapshot_; }

private:
    MemberId own_;
    Sums sums_;
    std::uint64_t snapshot_ = 0;  ///< the snapshot at which `sums_` start
    Sums marked_sums_;
    std::uint64_t marked_ = 0;
    std::uint64_t last_failure_ = 0;
    /// These fields check that applying the commands again, after restart(), gives the same
    /// replies. The first pass records the index of this member's last command in `last_own_`, and
    /// this member's digest at that index in `first_sum_`. If the second pass has a different
    /// digest at that index, `is_reproducible_` becomes false.
    std::uint64_t last_own_ = 0;
    std::uint64_t first_sum_ = 0;
    bool is_reproducible_ = true;
};

}  // namespace quorate::group
