#include "storage/backup_file.h"

#include <unistd.h>

#include <cerrno>

#include "base/shared_array.h"
#include "codec/snapshot_image.h"
#include "consensus/machine_status.h"
#include "storage/blocks.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

namespace {

constexpr std::string_view backup_magic = "QUORBACK";
constexpr std::size_t backup_header_bytes = 4 * word;
constexpr std::size_t record_header_bytes = 3 * word;
/// A record of entries ends once it has this size.
constexpr std::size_t entries_record_bytes = 64 << 10;
/// Far above the size of any entry or piece of a snapshot.
constexpr std::uint64_t max_record_bytes = 1 << 30;

/// Returns the key of the checksums of the record at `offset`. It makes a record invalid at any
/// other position, and in any other backup.
FileKey record_key(std::uint64_t offset, std::uint64_t taken_at) {
    return {{}, offset, taken_at};
}

std::string backup_header(std::uint64_t version, std::uint64_t taken_at) {
    const std::string header = std::string(backup_magic) + pack(version, taken_at);
    return header + pack(checksum({}, header));
}

/// Returns true if the group consists of `self` alone, and so acknowledges only what is on its
/// disk.
bool is_group_of_only(const consensus::StateMachine& machine, MemberId self) {
    return machine.founding().spec.size == 1 && machine.coming_size() == 1 &&
           machine.deployed() == 1 && machine.find_member(self) != nullptr;
}

class BackupReader {
public:
    /// How much of the state to rebuild. `metadata` ignores the application's data, as a witness
    /// does, and so needs little memory. Both verify all checksums.
    using Depth = consensus::StateParser::Scope;

    /// Reads `file` sequentially from its current position. `name` is used in error messages.
    BackupReader(int file, std::string name, Depth depth)
        : file_(file), name_(std::move(name)), depth_(depth) {}

    Result<Backup> read() {
        if (auto header = read_file_header(); !header) return header.error();
        const auto first = next_record();
        if (!first) return first.error();
        std::string_view text = first->view();
        Predecessor source;
        BackupInfo info;
        if (!unpack(text, source.self, source.last, source.term, info.last_index, info.last_term,
                    info.may_lag))
            return invalid();
        info.group = text;
        info.taken_at_ms = static_cast<std::int64_t>(taken_at_ / 1'000'000);

        auto machine = read_snapshot();
        if (!machine) return machine.error();
        if (machine->applied() > info.last_index) return invalid();
        while (info.last_index < source.last) {
            if (auto applied = apply_record(*machine, info); !applied) return applied.error();
        }
        if (info.last_index != source.last) return invalid();
        info.bytes = offset_;
        const auto extra = read_up_to(1);
        if (!extra) return extra.error();
        if (extra->size() != 0)
            return refusal("it has extra data after byte " + std::to_string(info.bytes));

        info.size = machine->coming_size();
        info.protocol_level = machine->level();
        info.oldest_release = machine->oldest_release();
        for (const consensus::MemberRecord& member : machine->roster())
            info.members.push_back(member.name);
        if (const auto* self = machine->find_last_join(source.self)) info.member = self->name;
        if (depth_ == Depth::all)
            describe_machines(*machine, info.machines, [](MemberId) { return false; });
        return Backup{std::move(info), source, std::move(*machine)};
    }

private:
    Error refusal(const std::string& why) const {
        return {ErrorCode::unusable_data, "cannot use the backup " + name_ + ": " + why};
    }
    Error truncated() const {
        return refusal("it is truncated after " + std::to_string(offset_) + " bytes");
    }
    Error damaged() const {
        return refusal("it is damaged at or after byte " + std::to_string(record_at_));
    }
    Error invalid() const {
        return refusal("the record at byte " + std::to_string(record_at_) +
                       " is invalid, or needs a newer version of quorate");
    }

    /// Reads the next `size` bytes, or fewer if the input ends. The memory is word-aligned, which
    /// Cap'n Proto needs.
    Result<Payload> read_up_to(std::size_t size) {
        const auto memory =
            base::shared_array_for_overwrite<std::uint64_t, std::allocator>(size / word + 1);
        auto* text = reinterpret_cast<char*>(memory.get());
        std::size_t done = 0;
        while (done < size) {
            const std::int64_t got = read_some(file_, text + done, size - done);
            if (got < 0) return backup_error("cannot read the backup", name_);
            if (got == 0) break;
            done += static_cast<std::size_t>(got);
        }
        offset_ += done;
        return Payload(std::string_view(text, done), memory);
    }

    Result<Payload> next_bytes(std::size_t size) {
        auto bytes = read_up_to(size);
        if (bytes && bytes->size() < size) return truncated();
        return bytes;
    }

    Result<> read_file_header() {
        const auto header = read_up_to(backup_header_bytes);
        if (!header) return header.error();
        const std::string_view text = header->view();
        if (!backup_magic.starts_with(text.substr(0, word)))
            return refusal("it is not a file of `quorate backup`, or its header is damaged");
        if (text.size() < backup_header_bytes) return truncated();
        const std::uint64_t version = word_at(text, 1);
        taken_at_ = word_at(text, 2);
        if (text != backup_header(version, taken_at_)) return damaged();
        if (version <= backup_version) return Done{};
        return refusal("it was written by a newer version of quorate (backup format " +
                       std::to_string(version) + "; this version supports format " +
                       std::to_string(backup_version) + ")");
    }

    Result<Payload> next_record() {
        record_at_ = offset_;
        const FileKey key = record_key(offset_, taken_at_);
        const auto header = next_bytes(record_header_bytes);
        if (!header) return header.error();
        const std::string_view text = header->view();
        if (word_at(text, 2) != checksum(key, text.substr(0, 2 * word))) return damaged();
        if (word_at(text, 0) > max_record_bytes) return invalid();
        auto content = next_bytes(static_cast<std::size_t>(word_at(text, 0)));
        if (content && word_at(text, 1) != checksum(key, content->view())) return damaged();
        return content;
    }

    Result<consensus::StateMachine> read_snapshot() {
        consensus::StateParser parser(depth_);
        while (true) {
            const auto piece = next_record();
            if (!piece) return piece.error();
            if (piece->size() == 0) break;
            if (!parser.add(piece->view())) return invalid();
        }
        auto machine = parser.take();
        if (!machine) return invalid();
        return std::move(*machine);
    }

    /// Applies the entries of the next record, and advances the last index and term in `info`.
    Result<> apply_record(consensus::StateMachine& machine, BackupInfo& info) {
        const auto record = next_record();
        if (!record) return record.error();
        const Role role = depth_ == Depth::all ? Role::member : Role::witness;
        for (EntryReader entries(record->view(), record->owner()); !entries.at_end();) {
            const auto entry = entries.next();
            if (!entry) return invalid();
            ++info.last_index;
            info.last_term = entry->term;
            if (codec::changes_state(*entry, role)) machine.apply(info.last_index, entry->data);
        }
        return Done{};
    }

    const int file_;
    const std::string name_;
    const Depth depth_;
    std::uint64_t offset_ = 0;
    std::uint64_t record_at_ = 0;
    std::uint64_t taken_at_ = 0;
};

}  // namespace

Result<std::unique_ptr<BackupWriter>> BackupWriter::create(const std::string& path,
                                                           base::Nanos taken_at) {
    auto output = BackupOutput::open(path);
    if (!output) return output.error();
    return std::unique_ptr<BackupWriter>(new BackupWriter(std::move(*output), taken_at));
}

void BackupWriter::begin(const BackupDescription& description) {
    if (!failure_ && end_ > 0 && ftruncate(output_->file(), 0) != 0)
        failure_ = backup_error("cannot write the backup", output_->name());
    entries_.clear();
    description_ = description;
    write_description();
}

/// Writes the file's header and first record, whose length is the same in every call.
void BackupWriter::write_description() {
    end_ = 0;
    append(backup_header(version_, taken_at_));
    const Predecessor& source = description_.source;
    add_record(pack(source.self, source.last, source.term, description_.state_index,
                    description_.state_term, !is_current_) +
               description_.group);
}

void BackupWriter::add(const raft::Entry& entry) {
    put_entry(entries_, entry);
    if (entries_.size() < entries_record_bytes) return;
    add_record(entries_);
    entries_.clear();
}

void BackupWriter::add_record(std::string_view content) {
    const FileKey key = record_key(end_, taken_at_);
    const std::string header = pack(content.size(), checksum(key, content));
    append(header + pack(checksum(key, header)));
    append(content);
}

void BackupWriter::append(std::string_view bytes) {
    while (!failure_ && !bytes.empty()) {
        const ssize_t put =
            pwrite(output_->file(), bytes.data(), bytes.size(), static_cast<off_t>(end_));
        if (put >= 0) {
            end_ += static_cast<std::uint64_t>(put);
            bytes.remove_prefix(static_cast<std::size_t>(put));
        } else if (errno != EINTR) {
            failure_ = backup_error("cannot write the backup", output_->name());
        }
    }
}

Result<BackupInfo> BackupWriter::finish() {
    if (!entries_.empty()) add_record(std::exchange(entries_, {}));
    if (failure_) return *failure_;
    // pwrite() has left the file's position at 0.
    auto backup =
        BackupReader(output_->file(), output_->name(), BackupReader::Depth::metadata).read();
    if (!backup) return backup.error();
    const consensus::MemberRecord* self = backup->machine.find_last_join(backup->source.self);
    if (self == nullptr || self->role != Role::member) {
        return Error{ErrorCode::unusable_data,
                     std::string("cannot back up the data directory of ") +
                         (self == nullptr ? "a member that has left its group, was evicted or has "
                                            "not finished joining"
                                          : "a witness or an observer") +
                         ": back up the directory of a full member"};
    }
    if (!is_current_ && !description_.is_refused &&
        is_group_of_only(backup->machine, backup->source.self)) {
        is_current_ = true;
        backup->info.may_lag = false;
        write_description();
    }
    if (backup->machine.level() >= consensus::level_of_exactly_once) {
        version_ = backup->machine.level() >= consensus::level_of_voters ? backup_version : 2;
        write_description();
    }
    if (failure_) return *failure_;
    if (auto published = output_->publish(); !published) return published.error();
    return std::move(backup->info);
}

Result<Backup> read_backup(const std::string& path) {
    const auto input = open_backup_input(path);
    if (!input) return input.error();
    return BackupReader(input->file.get(), input->name, BackupReader::Depth::all).read();
}

}  // namespace quorate::storage
