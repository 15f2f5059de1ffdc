// The memory that a Mirror shares with its group's worker: the newest block that the component has
// published, and the newest that the worker has received. Reading is lock-free, and nothing
// allocates after construction.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/block_version.h"
#include "base/time.h"
#include "io/sequence_lock.h"

namespace quorate::io {

struct BlockHeader {
    base::BlockVersion version;
    base::Nanos published{};  ///< Moment::elapsed
    std::uint64_t size = 0;
    /// True if the block exceeded MirrorChannel::capacity. The header is stored without the data,
    /// so that readers do not mistake an older block for the newest.
    bool is_tombstone = false;
};

/// The latest of a series of blocks. One thread at a time may store, and any thread may read.
class LatestBlock {
public:
    explicit LatestBlock(std::size_t capacity)
        : slot_words_(header_words + SequenceLock::words_for(capacity)),
          words_(std::make_unique<SequenceLock::Cell[]>(SequenceLock::slots * slot_words_)) {}

    /// `block` has header.size bytes, which must not exceed the capacity.
    void store(const BlockHeader& header, const void* block) {
        lock_.write([&](std::size_t slot) {
            SequenceLock::Cell* const cells = &words_[slot * slot_words_];
            SequenceLock::store(cells, &header, sizeof header);
            SequenceLock::store(cells + header_words, block, static_cast<std::size_t>(header.size));
        });
    }
    /// Returns the latest header, whose version is zero before the first store(). Also copies the
    /// block to `into` if it fits.
    BlockHeader load(std::span<std::byte> into = {}) const {
        BlockHeader header;
        lock_.read([&](std::size_t slot) {
            const SequenceLock::Cell* const cells = &words_[slot * slot_words_];
            SequenceLock::load(cells, &header, sizeof header);
            // Even a torn header has a size within the capacity, because that fits into one word.
            if (header.size > into.size()) return;
            SequenceLock::load(cells + header_words, into.data(),
                               static_cast<std::size_t>(header.size));
        });
        return header;
    }

private:
    static constexpr std::size_t header_words = SequenceLock::words_for(sizeof(BlockHeader));
    SequenceLock lock_;
    const std::size_t slot_words_;
    const std::unique_ptr<SequenceLock::Cell[]> words_;
};

struct MirrorChannel {
    MirrorChannel(std::uint64_t its_id, std::string its_name, std::size_t its_capacity,
                  bool is_required)
        : id(its_id),
          name(std::move(its_name)),
          capacity(its_capacity),
          required_for_lease(is_required) {}

    /// Returns the header of the newest block, whether this member published it (`own`) or received
    /// it. Also copies the block to `into` if it fits. Returns nullopt if there is no block, or if
    /// the newest was too large to store (BlockHeader::is_tombstone).
    std::optional<BlockHeader> newest(std::span<std::byte> into = {}) const {
        const BlockHeader header = newest_or_tombstone(into);
        if (header.version.sequence == 0 || header.is_tombstone) return std::nullopt;
        return header;
    }
    /// Like newest(), but also returns the header of a block that was too large to store (a
    /// tombstone). If there is no block, returns a header with version zero.
    BlockHeader newest_or_tombstone(std::span<std::byte> into = {}) const {
        const base::BlockVersion own_version = usable_version(own.load());
        const base::BlockVersion received_version = usable_version(received.load());
        if (std::max(own_version, received_version).sequence == 0) return {};
        return (own_version > received_version ? own : received).load(into);
    }

    /// Returns the sequence number that precedes that of the next own block.
    std::uint64_t last_sequence() const {
        return std::max(sequence_floor, newest_or_tombstone().version.sequence);
    }

    /// Ignores the present blocks for good if their epoch exceeds `epoch`. After a split, a member
    /// can join an incarnation with a lower epoch, whose blocks the old ones would outrank. Only
    /// the worker may call it. `now` is Moment::elapsed.
    void discard_above(std::uint64_t epoch, base::Nanos now) {
        const std::uint64_t held = newest_or_tombstone().version.token.epoch;
        if (held <= epoch) return;
        discarded_up_to_.store(std::max(held, discarded_up_to_.load()));
        discarded_until_.store(now.count());
        discarded_above_.store(std::min(epoch, discarded_above_.load()));
    }

    const std::uint64_t id;  ///< unique among the channels that a group has ever had
    const std::string name;
    const std::size_t capacity;
    const bool required_for_lease;
    /// The last_sequence() of this member's previous mirror of that name. Subscribers would ignore
    /// blocks that repeat its numbers under the same token. Not used by the worker.
    std::uint64_t sequence_floor = 0;
    LatestBlock own{capacity};       ///< written by Mirror::publish()
    LatestBlock received{capacity};  ///< written by the worker
    /// The size of the last block that was published or received if it did not fit; otherwise 0.
    std::atomic<std::size_t> rejected_bytes{0};
    std::atomic<bool> current{false};  ///< Mirror::is_current(); written by the worker

private:
    base::BlockVersion usable_version(const BlockHeader& header) const {
        const bool discarded = header.version.token.epoch > discarded_above_.load() &&
                               header.version.token.epoch <= discarded_up_to_.load() &&
                               header.published.count() <= discarded_until_.load();
        return discarded ? base::BlockVersion{} : header.version;
    }

    /// A block is discarded if its epoch is in (discarded_above_, discarded_up_to_] and it was
    /// published no later than discarded_until_ (see discard_above()). A block with a higher epoch
    /// or a later time is newer than the discarded ones, so it stays visible.
    std::atomic<std::uint64_t> discarded_above_{~std::uint64_t{0}};
    std::atomic<std::uint64_t> discarded_up_to_{0};
    std::atomic<std::int64_t> discarded_until_{0};
};

/// The state of a member's mirrors with MirrorOptions::required_for_lease, as the worker sees it.
struct MirrorsState {
    /// A mirror that is not current in the present term, or null if there is none.
    const MirrorChannel* awaited = nullptr;
    bool is_too_small = false;  ///< True if the newest block does not fit into `awaited`.
    bool are_ready = true;      ///< True if each mirror has been current, and none is too small.
};

}  // namespace quorate::io
