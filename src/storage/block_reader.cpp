#include "storage/block_reader.h"

#include <algorithm>

#include "base/shared_array.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

Error damage_at(std::uint64_t file, std::uint64_t offset, const std::string& why) {
    return {ErrorCode::unusable_data, name_of(FileKind::log, file) + " is damaged at byte " +
                                          std::to_string(offset) + ": " + why};
}

Result<BlockReader> BlockReader::open(Folder& folder, MemberId owner, std::uint64_t number,
                                      std::size_t at_most) {
    const std::string name = name_of(FileKind::log, number);
    auto file = folder.open(name);
    if (!file) return file.error();
    const std::uint64_t length = (*file)->size();
    const std::size_t size = std::min<std::uint64_t>(length, at_most);
    const auto memory =
        base::shared_array_for_overwrite<std::uint64_t, std::allocator>(size / word + 1);
    auto* text = reinterpret_cast<char*>(memory.get());
    if (auto read = (*file)->read(0, text, size); !read) return read.error();
    const std::string_view bytes(text, size);
    const auto header = read_header(bytes, FileKind::log, number, owner);
    if (!header) return header.error();
    if (length < header->more[1]) {
        return Error{ErrorCode::unusable_data, name + " is truncated: it has " +
                                                   std::to_string(length) + " bytes, expected " +
                                                   std::to_string(header->more[1])};
    }
    return BlockReader(*header, bytes, memory);
}

std::optional<BlockReader::Beginning> BlockReader::peek(Folder& folder, MemberId owner,
                                                        std::uint64_t number) {
    constexpr std::size_t beginning =
        FileHeader::bytes + Block::header_bytes + LogEnd::words * word;
    auto file = open(folder, owner, number, beginning);
    if (!file) return std::nullopt;
    const std::uint64_t first = file->number();
    const auto block = file->next();
    if (!block || block->kind != Block::Kind::beginning) return std::nullopt;
    const auto before = LogEnd::read(block->content);
    if (!before) return std::nullopt;
    return Beginning{first, *before, file->file_bytes()};
}

std::optional<Block> BlockReader::next() {
    const auto block = read_block(key_, bytes_.substr(offset_));
    if (!block || block->number != number_) return std::nullopt;
    offset_ += block->size();
    ++number_;
    return block;
}

bool BlockReader::follow(const Block& block, const std::function<bool(raft::Entry&)>& take) {
    std::string_view content = block.content;
    if (block.kind == Block::Kind::beginning) {
        const auto before = LogEnd::read(content);
        if (!before) return false;
        last_index_ = before->last;
    } else if (block.kind == Block::Kind::truncation) {
        raft::Index from = 0;
        if (!unpack(content, from)) return false;
        last_index_ = std::min(last_index_, from - 1);
    } else if (block.replaces_log()) {
        last_index_ = word_at(content, 1);
    } else if (block.kind == Block::Kind::entries) {
        for (EntryReader entries(content, memory_); !entries.at_end();) {
            auto entry = entries.next();
            if (!entry) return false;
            entry->index = ++last_index_;
            if (!take(*entry)) return false;
        }
    }
    return true;
}

bool BlockReader::is_recorded_as_synced(std::uint64_t number) const {
    if (number <= synced_at_creation_) return true;
    for (std::uint64_t at = offset_; at + Block::header_bytes <= bytes_.size();) {
        const auto block = read_block(key_, bytes_.substr(at));
        if (block && block->synced >= number) return true;
        at += block ? block->size() : word;
    }
    return false;
}

}  // namespace quorate::storage
