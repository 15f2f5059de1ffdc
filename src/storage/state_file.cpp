#include "storage/state_file.h"

#include <algorithm>

#include "base/shared_array.h"
#include "codec/stored.h"
#include "storage/file_names.h"

namespace quorate::storage {

namespace {

std::string unfinished(const FileKey& key) {
    return unfinished_name(name_of(FileKind::state, key.number));
}

void put_piece(std::string& bytes, const FileKey& key, std::string_view piece) {
    put_word(bytes, checksum(key, piece));
    bytes += piece;
}

/// Reads and verifies the chunks written by put_piece(), starting after the file header.
class Pieces {
public:
    Pieces(const File& file, const FileKey& key) : file_(file), key_(key) {}

    Result<Payload> next(std::size_t bytes) {
        if (file_.size() < at_ + word + bytes) return damage();
        // Allocate whole words, because Cap'n Proto needs word alignment.
        const auto room = base::shared_array_for_overwrite<std::uint64_t, std::allocator>(
            1 + (bytes + word - 1) / word);
        auto* text = reinterpret_cast<char*>(room.get());
        if (auto got = file_.read(at_, text, word + bytes); !got) return got.error();
        const std::string_view piece(text + word, bytes);
        if (word_at({text, word}, 0) != checksum(key_, piece)) return damage();
        at_ += word + bytes;
        return Payload(piece, room);
    }
    Error damage() const {
        return {ErrorCode::unusable_data, name_of(FileKind::state, key_.number) +
                                              " is damaged at or after byte " +
                                              std::to_string(at_)};
    }

private:
    const File& file_;
    const FileKey& key_;
    std::uint64_t at_ = FileHeader::bytes;
};

Result<FileHeader> header_of(const File& file, MemberId owner, std::uint64_t number) {
    std::string begin(std::min<std::uint64_t>(file.size(), FileHeader::bytes), '\0');
    if (auto got = file.read(0, begin.data(), begin.size()); !got) return got.error();
    return read_header(begin, FileKind::state, number, owner);
}

}  // namespace

StateWriter::StateWriter(Folder& folder, FileKey key,
                         std::shared_ptr<const raft::Snapshot> snapshot, std::uint32_t piece_bytes)
    : folder_(folder), key_(key), snapshot_(std::move(snapshot)), piece_bytes_(piece_bytes) {}

Result<> StateWriter::begin() {
    auto file = folder_.create(unfinished(key_));
    if (!file) return file.error();
    file_ = std::move(*file);
    const Payload configuration = codec::to_bytes(snapshot_->configuration, snapshot_->terms);
    const FileHeader header{
        FileKind::state,
        key_,
        {snapshot_->index, snapshot_->term,
         configuration.size() | std::uint64_t{piece_bytes_} << 32, snapshot_->state.size()}};
    std::string bytes = header.text();
    put_piece(bytes, key_, configuration.view());
    end_ = bytes.size();
    return file_->write(0, bytes);
}

void StateWriter::remove() {
    file_.reset();
    (void)folder_.remove(unfinished(key_));  // on failure, the next start removes the file
}

Result<bool> StateWriter::write_next_piece() {
    if (!file_) {
        if (auto begun = begin(); !begun) return begun.error();
    }
    const std::size_t whole = snapshot_->state.size();
    if (written_ < whole) {
        const Payload piece = snapshot_->state.read(written_, piece_bytes_);
        std::string bytes;
        put_piece(bytes, key_, piece.view());
        if (auto written = file_->write(end_, bytes); !written) return written.error();
        end_ += bytes.size();
        written_ += piece.size();
    }
    const bool is_whole = written_ == whole;
    auto kept = is_whole ? sync_and_name(folder_, *file_, unfinished(key_),
                                         name_of(FileKind::state, key_.number))
                         : file_->sync();
    if (!kept) return kept.error();
    return is_whole;
}

std::optional<SavedState> read_state_header(Folder& folder, MemberId owner, std::uint64_t number) {
    const auto file = folder.open(name_of(FileKind::state, number));
    if (!file) return std::nullopt;
    const auto header = header_of(**file, owner, number);
    if (!header) return std::nullopt;
    return SavedState{number, header->more[0], header->more[1]};
}

Result<std::shared_ptr<const raft::Snapshot>> read_state(Folder& folder, MemberId owner,
                                                         std::uint64_t number,
                                                         const raft::MakeStateReader& read) {
    auto file = folder.open(name_of(FileKind::state, number));
    if (!file) return file.error();
    const auto found = header_of(**file, owner, number);
    if (!found) return found.error();
    const FileHeader& header = *found;
    Pieces pieces(**file, header.key);
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->index = header.more[0];
    snapshot->term = header.more[1];
    auto members = pieces.next(header.more[2] & 0xffffffff);
    if (!members) return members.error();
    auto configuration = codec::configuration_of(*members, &snapshot->terms);
    if (!configuration) return pieces.damage();
    snapshot->configuration = std::move(*configuration);

    const std::uint64_t stored_piece_bytes = header.more[2] >> 32;
    const std::uint64_t piece_bytes =
        stored_piece_bytes == 0 ? StateWriter::usual_piece : stored_piece_bytes;
    const auto reader = read ? read() : nullptr;
    std::string state;
    for (std::uint64_t left = header.more[3]; left > 0;) {
        auto piece = pieces.next(std::min<std::uint64_t>(left, piece_bytes));
        if (!piece) return piece.error();
        left -= piece->size();
        if (!reader) {
            state += piece->view();
        } else if (!reader->add(piece->view())) {
            return pieces.damage();
        }
    }
    auto whole = reader ? reader->finish(*snapshot) : raft::State(Payload(std::move(state)));
    if (!whole) return pieces.damage();
    snapshot->state = std::move(*whole);
    return std::shared_ptr<const raft::Snapshot>(std::move(snapshot));
}

}  // namespace quorate::storage
