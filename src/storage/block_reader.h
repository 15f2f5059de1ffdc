// Reads the blocks of one log segment in order, and distinguishes a torn write from damage.
//
//   auto file = BlockReader::open(folder, owner, 7);
//   while (const auto block = file->next()) …      // block->content points into memory()
//   if (!file->is_torn()) …                        // the unreadable block is damaged
#pragma once

#include <functional>
#include <memory>

#include "storage/blocks.h"
#include "storage/folder.h"
#include "storage/log_end.h"

namespace quorate::storage {

/// Returns an unusable_data error reporting that segment number `file` is damaged at byte `offset`.
Error damage_at(std::uint64_t file, std::uint64_t offset, const std::string& why);

class BlockReader {
public:
    /// Reads segment `number` into memory. Returns unusable_data if the segment is unreadable, has
    /// an invalid file header, is shorter than the size stored in that header, or does not belong
    /// to `owner`. Reads `at_most` bytes.
    static Result<BlockReader> open(Folder& folder, MemberId owner, std::uint64_t number,
                                    std::size_t at_most = SIZE_MAX);
    /// Summary of a segment: the number of its first block, the log state at the end of the
    /// preceding segments, and the segment's size.
    struct Beginning {
        std::uint64_t block = 0;
        LogEnd before;
        std::uint64_t file_bytes = 0;
    };
    /// Reads only the file header and the first block of segment `number`, and returns their
    /// summary. Returns nullopt if either is unreadable or invalid, or if the segment is truncated
    /// or does not belong to `owner`.
    static std::optional<Beginning> peek(Folder& folder, MemberId owner, std::uint64_t number);

    /// Returns the next block, or nullopt if it is missing, incomplete, corrupt or out of sequence.
    std::optional<Block> next();
    /// Advances last_index() over `block`, and passes its entries to `take`. Call it for every
    /// block from the first. Returns false if the block is malformed, or if `take` returns false.
    bool follow(const Block& block, const std::function<bool(raft::Entry&)>& take);
    /// Returns the log's last index after the blocks that follow() has received.
    raft::Index last_index() const { return last_index_; }
    /// Returns the number of the block that next() will read. offset() returns its byte offset.
    std::uint64_t number() const { return number_; }
    std::uint64_t offset() const { return offset_; }
    /// Call this after next() has returned nullopt. Returns true if the unreadable block may be a
    /// torn write or unwritten space: it is not the segment's first block, and neither the file
    /// header nor a later block records it as synced. Meaningful only for the newest segment.
    bool is_torn() const { return offset_ > FileHeader::bytes && !is_recorded_as_synced(number_); }
    const std::shared_ptr<const void>& memory() const { return memory_; }
    std::uint64_t file_bytes() const { return file_bytes_; }

private:
    /// Returns true if the file header, or a valid block at or after offset(), records that block
    /// `number` was synced.
    bool is_recorded_as_synced(std::uint64_t number) const;
    BlockReader(const FileHeader& header, std::string_view bytes,
                std::shared_ptr<const void> memory)
        : key_(header.key),
          bytes_(bytes),
          memory_(std::move(memory)),
          number_(header.more[0]),
          file_bytes_(header.more[1]),
          synced_at_creation_(header.more[2]) {}

    FileKey key_;
    std::string_view bytes_;
    std::shared_ptr<const void> memory_;
    std::uint64_t number_;
    std::uint64_t file_bytes_;
    /// The number of the last block that was already synced when the newly written segment was
    /// renamed into place.
    std::uint64_t synced_at_creation_;
    std::uint64_t offset_ = FileHeader::bytes;
    raft::Index last_index_ = 0;
};

}  // namespace quorate::storage
