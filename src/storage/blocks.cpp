#include "storage/blocks.h"

#include <sodium/crypto_shorthash.h>

#include <charconv>

#include "base/little_endian.h"

namespace quorate::storage {

namespace {

constexpr std::string_view magic = "QUORATE\n";

const char* prefix_of(FileKind kind) {
    return kind == FileKind::log ? "log-" : "state-";
}

}  // namespace

void put_word(std::string& bytes, std::uint64_t value) {
    char text[word];
    base::store_le64(text, value);
    bytes.append(text, word);
}

std::uint64_t word_at(std::string_view bytes, std::size_t place) {
    return base::load_le64(bytes.data() + place * word);
}

std::uint64_t checksum(const FileKey& key, std::string_view bytes) {
    std::uint64_t secret[] = {key.owner.low ^ key.number, key.salt};
    static_assert(sizeof secret == crypto_shorthash_KEYBYTES);
    unsigned char sum[crypto_shorthash_BYTES];
    crypto_shorthash(sum, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                     reinterpret_cast<const unsigned char*>(secret));
    return word_at({reinterpret_cast<const char*>(sum), word}, 0);
}

std::string FileHeader::text() const {
    std::string text(magic);
    put_word(text, format_version | std::uint64_t{static_cast<std::uint8_t>(kind)} << 32);
    put_word(text, key.owner.high);
    put_word(text, key.owner.low);
    put_word(text, key.number);
    put_word(text, key.salt);
    for (const std::uint64_t each : more) put_word(text, each);
    put_word(text, checksum(key, text));
    return text;
}

std::variant<FileHeader, NoHeader> read_header(std::string_view bytes, FileKind kind,
                                               std::uint64_t number, MemberId owner) {
    if (bytes.size() < FileHeader::bytes) {
        return NoHeader{"the file ends at byte " + std::to_string(bytes.size()) +
                        ", inside its header"};
    }
    if (!bytes.starts_with(magic)) return NoHeader{"no quorate file header at byte 0"};
    const std::uint64_t version = word_at(bytes, 1) & 0xffffffff;
    if (version > format_version) {
        return NoHeader{"the file was written by a newer version of quorate (format " +
                        std::to_string(version) + "; this version supports format " +
                        std::to_string(format_version) + ")"};
    }
    FileHeader header{
        kind, {{word_at(bytes, 2), word_at(bytes, 3)}, word_at(bytes, 4), word_at(bytes, 5)}, {}};
    for (std::size_t i = 0; i < header.more.size(); ++i) header.more[i] = word_at(bytes, 6 + i);
    if (header.text() != bytes.substr(0, FileHeader::bytes)) {
        return NoHeader{"the file header at byte 0 is damaged"};
    }
    if (header.key.owner != owner) return NoHeader{"the file belongs to another member"};
    if (header.key.number != number) {
        return NoHeader{"the file was renamed: its header has file number " +
                        std::to_string(header.key.number) + ", expected " + std::to_string(number)};
    }
    return header;
}

void put_block(std::string& bytes, const FileKey& key, const Block& block) {
    const std::size_t begin = bytes.size();
    bytes.append(Block::header_bytes, '\0');
    bytes += block.content;
    close_block(bytes, begin, key, block);
}

void close_block(std::string& bytes, std::size_t begin, const FileKey& key, const Block& about) {
    const std::string_view content = std::string_view(bytes).substr(begin + Block::header_bytes);
    std::string fields;
    put_word(fields, checksum(key, content));
    put_word(fields, about.number);
    put_word(fields, about.synced);
    put_word(fields, content.size() | std::uint64_t{static_cast<std::uint8_t>(about.kind)} << 32);
    std::string header;
    put_word(header, checksum(key, fields));
    header += fields;
    bytes.replace(begin, Block::header_bytes, header);
    bytes.resize(begin + whole_words(bytes.size() - begin));
}

std::optional<Block> read_block(const FileKey& key, std::string_view bytes) {
    if (bytes.size() < Block::header_bytes) return std::nullopt;
    const std::uint64_t about = word_at(bytes, 4);
    const std::size_t length = about & 0xffffffff;
    const std::uint64_t kind = about >> 32;
    // No block has kind 0, so this also rejects the zero-filled, unwritten space of a new segment.
    if (kind == 0 || kind > 0xff || length > bytes.size() - Block::header_bytes)
        return std::nullopt;
    if (word_at(bytes, 0) != checksum(key, bytes.substr(word, Block::header_bytes - word))) {
        return std::nullopt;
    }
    Block block{static_cast<Block::Kind>(kind), word_at(bytes, 2), word_at(bytes, 3),
                bytes.substr(Block::header_bytes, length)};
    if (block.size() > bytes.size() || word_at(bytes, 1) != checksum(key, block.content)) {
        return std::nullopt;
    }
    return block;
}

std::string name_of(FileKind kind, std::uint64_t number) {
    const std::string digits = std::to_string(number);
    return prefix_of(kind) + std::string(20 - digits.size(), '0') + digits;
}

std::optional<std::uint64_t> number_in(const std::string& name, FileKind kind) {
    const std::string_view prefix = prefix_of(kind);
    if (!name.starts_with(prefix)) return std::nullopt;
    std::uint64_t number = 0;
    (void)std::from_chars(name.data() + prefix.size(), name.data() + name.size(), number);
    if (name != name_of(kind, number)) return std::nullopt;
    return number;
}

}  // namespace quorate::storage
