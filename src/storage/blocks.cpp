#include "storage/blocks.h"

#include <sodium/crypto_shorthash.h>

#include <algorithm>
#include <charconv>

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
    const std::uint64_t about = format_version | std::uint64_t{static_cast<std::uint8_t>(kind)}
                                                     << 32;
    std::string text = std::string(magic) + pack(about, key.owner, key.number, key.salt, more);
    put_word(text, checksum(key, text));
    return text;
}

Result<FileHeader> read_header(std::string_view bytes, FileKind kind, std::uint64_t number,
                               MemberId owner) {
    const auto invalid = [&](const std::string& why) {
        return Error{ErrorCode::unusable_data, "cannot read " + name_of(kind, number) + ": " + why};
    };
    if (bytes.size() < FileHeader::bytes)
        return invalid("the file ends at byte " + std::to_string(bytes.size()) +
                       ", inside its header");
    if (!bytes.starts_with(magic)) return invalid("no quorate file header at byte 0");
    const std::uint64_t version = word_at(bytes, 1) & 0xffffffff;
    if (version > format_version) {
        return invalid("the file was written by a newer version of quorate (format " +
                       std::to_string(version) + "; this version supports format " +
                       std::to_string(format_version) + ")");
    }
    FileHeader header{kind, {}, {}};
    std::string_view fields = bytes.substr(2 * word);
    unpack(fields, header.key.owner, header.key.number, header.key.salt, header.more);
    if (!bytes.starts_with(header.text())) return invalid("the file header at byte 0 is damaged");
    if (header.key.owner != owner) return invalid("the file belongs to another member");
    if (header.key.number != number) {
        return invalid("the file was renamed: its header has file number " +
                       std::to_string(header.key.number) + ", expected " + std::to_string(number));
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
    char* const fields = bytes.data() + begin + word;
    base::pack_into(fields, checksum(key, content), about.number, about.synced,
                    content.size() | std::uint64_t{static_cast<std::uint8_t>(about.kind)} << 32);
    base::pack_into(fields - word, checksum(key, {fields, Block::header_bytes - word}));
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

std::vector<std::uint64_t> numbers_in(const std::vector<std::string>& names, FileKind kind) {
    std::vector<std::uint64_t> numbers;
    for (const std::string& name : names) {
        if (const auto number = number_in(name, kind)) numbers.push_back(*number);
    }
    std::ranges::sort(numbers);
    return numbers;
}

}  // namespace quorate::storage
