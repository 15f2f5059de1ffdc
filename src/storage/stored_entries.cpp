#include "storage/stored_entries.h"

#include "codec/stored.h"
#include "storage/blocks.h"

namespace quorate::storage {

namespace {

// These numeric values are part of the disk format.
static_assert(static_cast<int>(raft::EntryKind::noop) == 0);
static_assert(static_cast<int>(raft::EntryKind::configuration) == 1);
static_assert(static_cast<int>(raft::EntryKind::command) == 2);
static_assert(static_cast<int>(raft::EntryKind::application) == 3);

constexpr std::size_t before_content = 2 * word;

void put_entry(std::string& content, const raft::Entry& entry, std::string_view data) {
    put_word(content, entry.term);
    put_word(content, data.size() | std::uint64_t{static_cast<std::uint8_t>(entry.kind)} << 32);
    content += data;
    content.append(whole_words(data.size()) - data.size(), '\0');
}

}  // namespace

void put_entry(std::string& content, const raft::Entry& entry) {
    if (!entry.configuration) return put_entry(content, entry, entry.data.view());
    put_entry(content, entry, codec::to_bytes(*entry.configuration).view());
}

std::optional<raft::Entry> EntryReader::next() {
    if (rest_.size() < before_content) return std::nullopt;
    const std::uint64_t about = word_at(rest_, 1);
    const std::size_t bytes = about & 0xffffffff;
    const std::uint64_t kind = about >> 32;
    // Check `bytes` before rounding it up: with a 32-bit size_t, a length near 4 GiB wraps to 0.
    if (kind > static_cast<std::uint64_t>(raft::EntryKind::application) || bytes > rest_.size() ||
        whole_words(bytes) > rest_.size() - before_content) {
        return std::nullopt;
    }
    raft::Entry entry;
    entry.term = word_at(rest_, 0);
    entry.kind = static_cast<raft::EntryKind>(kind);
    Payload content(rest_.substr(before_content, bytes), memory_);
    if (entry.kind == raft::EntryKind::configuration) {
        auto configuration = codec::configuration_of(content);
        if (!configuration) return std::nullopt;
        entry.configuration =
            std::make_shared<const raft::Configuration>(std::move(*configuration));
    } else if (bytes > 0) {
        entry.data = std::move(content);
    }
    rest_.remove_prefix(before_content + whole_words(bytes));
    return entry;
}

}  // namespace quorate::storage
