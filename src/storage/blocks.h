// Defines the binary format of segments and snapshot files (src/storage/README.md). Each
// file starts with a header; in a segment, a sequence of blocks follows. Headers and blocks consist
// of 8-byte little-endian words.
//
// Each block records the last block that was synced when it was written. Recovery uses that number
// to distinguish a torn write from damage to data that was already durable.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/packed_fields.h"
#include "quorate/result.h"
#include "raft/types.h"

namespace quorate::storage {

using base::pack;
using base::unpack;

inline constexpr std::uint64_t format_version = 1;
inline constexpr std::size_t word = 8;

/// Returns `bytes` rounded up to a multiple of the word size.
constexpr std::size_t whole_words(std::size_t bytes) {
    return (bytes + word - 1) / word * word;
}

void put_word(std::string& bytes, std::uint64_t value);
/// Returns the word at index `place` of `bytes`. The index counts words from 0.
std::uint64_t word_at(std::string_view bytes, std::size_t place);

/// The key of all checksums in one file: the data directory's id, the file's number, and a random
/// salt. A recycled file gets a new key, so its stale contents fail their checksums. The number
/// alone would not ensure that: if a power loss undoes a file's rename, the file can get the same
/// number a second time.
struct FileKey {
    MemberId owner;
    std::uint64_t number = 0;
    std::uint64_t salt = 0;
};
/// Returns the SipHash-2-4 of `bytes` under `key`.
std::uint64_t checksum(const FileKey& key, std::string_view bytes);

enum class FileKind : std::uint8_t { log = 1, state = 2 };

/// The header of a segment or snapshot file. The meaning of the four words in `more` depends on
/// `kind` (src/storage/README.md).
struct FileHeader {
    static constexpr std::size_t bytes = 11 * word;
    FileKind kind = FileKind::log;
    FileKey key;
    std::array<std::uint64_t, 4> more{};

    std::string text() const;
};
/// Parses the header at the start of `bytes`. Returns unusable_data unless it is valid, and has
/// this kind, number and owner.
Result<FileHeader> read_header(std::string_view bytes, FileKind kind, std::uint64_t number,
                               MemberId owner);

struct Block {
    static constexpr std::size_t header_bytes = 5 * word;
    enum class Kind : std::uint8_t {
        beginning = 1,  ///< first block of a segment; holds a LogEnd
        hard_state = 2,
        truncation = 3,
        base = 4,     ///< names the snapshot after which the log starts
        entries = 5,  ///< consecutive log entries (stored_entries.h)
        stop = 6,     ///< records a clean shutdown; all earlier blocks are synced
        identity = 7,
        applied = 8,
        run = 9,  ///< records a restart: the start count and the machine's boot id
        acted = 10,
        mark = 11,  ///< sync marker: an empty block, written only for its `synced` field
    };
    Kind kind = Kind::stop;
    std::uint64_t number = 0;  ///< sequence number across all segments, starting at 1
    std::uint64_t synced = 0;  ///< number of the last synced block when this block was written
    std::string_view content;

    std::size_t size() const { return header_bytes + whole_words(content.size()); }
    /// Returns true for the record of a snapshot that replaces the whole log (Base::received).
    bool replaces_log() const {
        return kind == Kind::base && content.size() >= 4 * word && word_at(content, 3) != 0;
    }
};
void put_block(std::string& bytes, const FileKey& key, const Block& block);
/// Completes a block in place. `bytes` must have space for a block header at offset `begin`, and
/// the rest of `bytes` is the block's content. Fills in the header, with the kind, number and
/// `synced` of `about`, and pads the content to whole words.
void close_block(std::string& bytes, std::size_t begin, const FileKey& key, const Block& about);
/// Parses the block at the start of `bytes`. Returns nullopt if the block is missing or incomplete,
/// or if a checksum does not match.
std::optional<Block> read_block(const FileKey& key, std::string_view bytes);

/// Returns the file name for `kind` and `number`. Numbers are zero-padded, so names sort in numeric
/// order.
std::string name_of(FileKind kind, std::uint64_t number);
/// Returns the number in a file name, or nullopt if `name` is not a name of this kind.
std::optional<std::uint64_t> number_in(const std::string& name, FileKind kind);
/// Returns the numbers of the files of this kind among `names`, in ascending order.
std::vector<std::uint64_t> numbers_in(const std::vector<std::string>& names, FileKind kind);

}  // namespace quorate::storage
