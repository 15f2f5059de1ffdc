// How bytes stand in a member's files (docs/internals/disk_format.md): a header at the beginning of
// each file, and blocks one behind the other. All are whole words, the lowest byte first.
//
// A block says how far everything was on disk when it was written. So of one that can't be read it
// is known whether a power cut has torn it, or whether something that was kept has been damaged.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "raft/types.h"

namespace quorate::storage {

inline constexpr std::uint64_t format_version = 1;
inline constexpr std::size_t word = 8;

/// So many bytes, filled up to whole words.
constexpr std::size_t whole_words(std::size_t bytes) {
    return (bytes + word - 1) / word * word;
}

void put_word(std::string& bytes, std::uint64_t value);
/// `place`: the how many-th word it is.
std::uint64_t word_at(std::string_view bytes, std::size_t place);

/// The member whose file it is, the file's number, and one drawn for it. All checksums in it are
/// made with them: what a file held before it was used again is no part of it, not even where that
/// had the same number, as after a power cut in which its name was lost.
struct FileKey {
    MemberId owner;
    std::uint64_t number = 0;
    std::uint64_t drawn = 0;
};
/// SipHash-2-4.
std::uint64_t checksum(const FileKey& key, std::string_view bytes);

enum class FileKind : std::uint8_t { log = 1, state = 2 };

/// What every file begins with, and four words that mean something else in each kind.
struct FileHeader {
    static constexpr std::size_t bytes = 11 * word;
    FileKind kind = FileKind::log;
    FileKey key;
    std::array<std::uint64_t, 4> more{};

    std::string text() const;
};
struct NoHeader {
    std::string why;
};
std::variant<FileHeader, NoHeader> read_header(std::string_view bytes, FileKind kind,
                                               std::uint64_t number, MemberId owner);

struct Block {
    static constexpr std::size_t header_bytes = 5 * word;
    enum class Kind : std::uint8_t {
        beginning = 1,  ///< the first one of a file of the log
        hard_state = 2,
        truncation = 3,
        base = 4,
        entries = 5,  ///< the next ones (stored_entries.h)
        stop = 6,     ///< the member has ended cleanly: all is on disk
        identity = 7,
        applied = 8,
        run = 9,  ///< the member starts for the how many-th time
        acted = 10,
        mark = 11,  ///< nothing, but that all before it is on disk
    };
    Kind kind = Kind::stop;
    std::uint64_t number = 0;  ///< counts all blocks of this log from 1
    std::uint64_t synced = 0;  ///< all blocks up to that number were on disk by then
    std::string_view content;

    std::size_t size() const { return header_bytes + whole_words(content.size()); }
};
void put_block(std::string& bytes, const FileKey& key, const Block& block);
/// Makes a block of all that stands in `bytes` behind `begin` and room for a header; `about` says
/// the rest.
void close_block(std::string& bytes, std::size_t begin, const FileKey& key, const Block& about);
/// The one that `bytes` begin with; nothing: there is none, or not the whole of it.
std::optional<Block> read_block(const FileKey& key, std::string_view bytes);

/// The name of a file of that kind and number. Names are in the order of their numbers.
std::string name_of(FileKind kind, std::uint64_t number);
std::optional<std::uint64_t> number_in(const std::string& name, FileKind kind);

}  // namespace quorate::storage
