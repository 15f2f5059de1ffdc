#include "storage/segment_pool.h"

#include <algorithm>

#include "storage/blocks.h"
#include "storage/file_names.h"

namespace quorate::storage {

namespace {

/// The maximum number of spares, chosen to hold the segments that one compaction typically
/// releases. Any further obsolete segments are removed.
constexpr std::size_t most_spares = 8;
constexpr std::uint64_t zeros_at_once = 256 << 10;
/// The number in the name of the preallocated spare. There is at most one such spare, and no
/// segment has number 0.
constexpr std::uint64_t made_ahead = 0;

}  // namespace

Result<bool> SegmentPool::keep(std::uint64_t file) {
    if (names_.size() >= most_spares) return false;
    const std::string log = name_of(FileKind::log, file);
    const std::string spare = spare_name(file);
    if (auto named = folder_.rename(log, spare); !named) {
        if (!is_gone(folder_, log)) return named.error();
        return true;
    }
    names_.push_back(spare);
    return true;
}

Result<SegmentPool::Room> SegmentPool::take(std::uint64_t bytes) {
    while (!names_.empty() && bytes <= file_bytes_) {
        const std::string name = std::move(names_.back());
        names_.pop_back();
        auto file = folder_.open(name);
        if (!file && is_gone(folder_, name)) continue;
        if (!file) return file.error();
        if ((*file)->size() >= file_bytes_) return Room{name, std::move(*file)};
        if (auto removed = folder_.remove(name); !removed) return removed.error();
    }
    if (auto filled = fill(std::max(bytes, file_bytes_)); !filled) return filled.error();
    does_without_ = false;
    return std::exchange(next_, {});
}

bool SegmentPool::needs_preallocation(std::uint64_t bytes) const {
    return names_.empty() && !does_without_ && made() < std::min(bytes, file_bytes_);
}

Result<> SegmentPool::preallocate(std::uint64_t bytes) {
    const std::uint64_t piece = std::max(bytes, made() + zeros_at_once);
    if (auto filled = fill(std::min(piece, file_bytes_)); !filled) return filled;
    if (made() < file_bytes_) return Done{};
    if (auto synced = next_.file->sync(); !synced) return synced;
    next_.file.reset();
    const std::string spare = spare_name(made_ahead);
    if (auto named = folder_.rename(unfinished_log, spare); !named) return named;
    names_.push_back(spare);
    return Done{};
}

void SegmentPool::skip_preallocation() {
    next_.file.reset();
    (void)folder_.remove(unfinished_log);  // on failure, the next start removes the file
    does_without_ = true;
}

Result<> SegmentPool::fill(std::uint64_t bytes) {
    if (!next_.file) {
        auto file = folder_.create(unfinished_log);
        if (!file) return file.error();
        next_ = {unfinished_log, std::move(*file)};
    }
    const std::string zeros(std::min(zeros_at_once, bytes), '\0');
    while (made() < bytes) {
        const auto piece = std::string_view(zeros).substr(0, bytes - made());
        if (auto written = next_.file->write(made(), piece); !written) return written;
    }
    next_.file->begin_sync();
    return Done{};
}

}  // namespace quorate::storage
