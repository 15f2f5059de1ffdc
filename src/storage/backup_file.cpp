#include "storage/backup_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/shared_array.h"
#include "codec/snapshot_image.h"
#include "consensus/flat_message.h"
#include "consensus/machine_status.h"
#include "storage/blocks.h"
#include "storage/real_folder.h"
#include "storage/stored_entries.h"

namespace quorate::storage {

namespace {

constexpr std::string_view backup_magic = "QUORBACK";
constexpr std::size_t backup_header_bytes = 4 * word;
constexpr std::size_t record_header_bytes = 3 * word;
constexpr std::size_t description_bytes = 7 * word;
/// A record of entries ends once it has this size.
constexpr std::size_t entries_record_bytes = 64 << 10;

/// Returns the key of the checksums of the record at `offset`. It makes a record invalid at any
/// other position, and in any other backup.
FileKey record_key(std::uint64_t offset, std::uint64_t taken_at) {
    return {{}, offset, taken_at};
}

std::string backup_header(std::uint64_t version, std::uint64_t taken_at) {
    std::string header(backup_magic);
    put_word(header, version);
    put_word(header, taken_at);
    put_word(header, checksum({}, header));
    return header;
}

std::string path_of_descriptor(const io::Descriptor& file) {
    return "/proc/self/fd/" + std::to_string(file.get());
}

Error output_exists(const std::string& path) {
    return {ErrorCode::unusable_data,
            "cannot write the backup " + path + ": it already exists; give the path of a new file"};
}

/// Returns an error for a failed system call. Unlike file_error(), gives no advice about owning the
/// data directory.
Error backup_error(const std::string& what, const std::string& path) {
    const int why = errno;
    if (why != EACCES && why != EPERM && why != EROFS) return file_error(what, path, why);
    return {ErrorCode::unusable_data,
            what + ' ' + path + ": " + std::generic_category().message(why)};
}

class BackupReader {
public:
    /// How much of the state to rebuild. `roster` ignores the application's data, as a witness
    /// does, and so needs little memory. Both verify all checksums.
    enum class Depth : std::uint8_t { roster, all };

    BackupReader(const io::Descriptor& file, std::string path, std::uint64_t bytes, Depth depth)
        : file_(file), path_(std::move(path)), bytes_(bytes), depth_(depth) {}

    Result<Backup> read() {
        if (auto header = read_file_header(); !header) return header.error();
        const auto first = next_record();
        if (!first) return first.error();
        const std::string_view text = first->view();
        if (text.size() < description_bytes) return invalid();
        const Predecessor source{
            {word_at(text, 0), word_at(text, 1)}, word_at(text, 2), word_at(text, 3)};
        BackupInfo info;
        info.group = text.substr(description_bytes);
        info.taken_at_ms = static_cast<std::int64_t>(taken_at_ / 1'000'000);
        info.last_index = word_at(text, 4);
        info.last_term = word_at(text, 5);
        info.may_lag = word_at(text, 6) != 0;
        info.bytes = bytes_;

        auto machine = read_snapshot();
        if (!machine) return machine.error();
        if (machine->applied() > info.last_index) return invalid();
        while (info.last_index < source.last) {
            if (auto applied = apply_record(*machine, info); !applied) return applied.error();
        }
        if (info.last_index != source.last) return invalid();
        if (offset_ != bytes_)
            return refusal("it has extra data after byte " + std::to_string(offset_));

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
        return {ErrorCode::unusable_data, "cannot use the backup " + path_ + ": " + why};
    }
    Error truncated() const {
        return refusal("it is truncated after " + std::to_string(bytes_) + " bytes");
    }
    Error damaged() const {
        return refusal("it is damaged at or after byte " + std::to_string(record_at_));
    }
    Error invalid() const {
        return refusal("the record at byte " + std::to_string(record_at_) +
                       " is invalid, or needs a newer version of quorate");
    }

    /// Reads the next `bytes` bytes into word-aligned memory, which Cap'n Proto needs.
    Result<Payload> next_bytes(std::uint64_t bytes) {
        if (bytes > bytes_ - offset_) return truncated();
        const auto size = static_cast<std::size_t>(bytes);
        const auto memory =
            base::shared_array_for_overwrite<std::uint64_t, std::allocator>(size / word + 1);
        auto* text = reinterpret_cast<char*>(memory.get());
        for (std::size_t done = 0; done < size;) {
            const ssize_t got =
                pread(file_.get(), text + done, size - done, static_cast<off_t>(offset_ + done));
            if (got < 0 && errno == EINTR) continue;
            if (got < 0) return backup_error("cannot read the backup", path_);
            if (got == 0) return refusal("it was truncated while it was being read");
            done += static_cast<std::size_t>(got);
        }
        offset_ += bytes;
        return Payload(std::string_view(text, size), memory);
    }

    Result<> read_file_header() {
        const auto header = next_bytes(std::min<std::uint64_t>(bytes_, backup_header_bytes));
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
        if (word_at(text, 0) >> 32 != 0) return invalid();
        auto content = next_bytes(word_at(text, 0));
        if (content && word_at(text, 1) != checksum(key, content->view())) return damaged();
        return content;
    }

    Result<consensus::StateMachine> read_snapshot() {
        consensus::StateParser parser;
        std::string start;  // for Depth::roster: the snapshot's metadata section, or slightly more
        std::size_t wanted = word;
        while (true) {
            const auto piece = next_record();
            if (!piece) return piece.error();
            if (piece->size() == 0) break;
            if (depth_ == Depth::all) {
                if (!parser.add(piece->view())) return invalid();
            } else if (start.size() < wanted) {
                start += piece->view();
                if (start.size() >= word) wanted = consensus::length_in_front(start).value_or(0);
            }
        }
        if (depth_ == Depth::all) {
            auto machine = parser.take();
            if (!machine) return invalid();
            return std::move(*machine);
        }
        if (wanted < word || start.size() < wanted) return invalid();
        consensus::StateMachine::BehindBeginning ignored;
        auto machine = consensus::StateMachine::restore_beginning(
            std::string_view(start).substr(0, wanted), ignored);
        if (!machine) return invalid();
        return machine;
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

    const io::Descriptor& file_;
    const std::string path_;
    const std::uint64_t bytes_;
    const Depth depth_;
    std::uint64_t offset_ = 0;
    std::uint64_t record_at_ = 0;
    std::uint64_t taken_at_ = 0;
};

}  // namespace

Result<std::unique_ptr<BackupWriter>> BackupWriter::create(const std::string& path,
                                                           base::Nanos taken_at) {
    struct stat about {};
    if (lstat(path.c_str(), &about) == 0) return output_exists(path);
    if (errno != ENOENT) return backup_error("cannot create the backup", path);
    std::unique_ptr<BackupWriter> writer(new BackupWriter(path, taken_at));
    std::string parent = std::filesystem::path(path).parent_path();
    if (parent.empty()) parent = ".";
    writer->directory_ =
        io::Descriptor([&] { return ::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (!writer->directory_) return backup_error("cannot open the backup's directory", parent);

    // A file without a name leaves nothing behind even after SIGKILL. But FAT and NFS have no such
    // files, and naming one needs /proc.
    writer->file_ = io::Descriptor([&] {
        return openat(writer->directory_.get(), ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    });
    if (writer->file_ && access(path_of_descriptor(writer->file_).c_str(), F_OK) == 0)
        return writer;
    std::string temporary = parent + "/.quorate-backup-XXXXXX";
    writer->file_ = io::Descriptor([&] { return mkostemp(temporary.data(), O_CLOEXEC); });
    if (!writer->file_) return backup_error("cannot create the backup", path);
    writer->temporary_ = std::move(temporary);
    return writer;
}

BackupWriter::~BackupWriter() {
    if (!temporary_.empty()) (void)unlink(temporary_.c_str());
}

void BackupWriter::begin(const BackupDescription& description) {
    if (!failure_ && end_ > 0 && ftruncate(file_.get(), 0) != 0)
        failure_ = backup_error("cannot write the backup", path_);
    end_ = 0;
    entries_.clear();
    append(backup_header(backup_version, taken_at_));
    const Predecessor& source = description.source;
    std::string content;
    for (const std::uint64_t each :
         {source.self.high, source.self.low, source.last, source.term, description.state_index,
          description.state_term, std::uint64_t{may_lag_}}) {
        put_word(content, each);
    }
    add_record(content + description.group);
}

void BackupWriter::add(const raft::Entry& entry) {
    put_entry(entries_, entry);
    if (entries_.size() < entries_record_bytes) return;
    add_record(entries_);
    entries_.clear();
}

void BackupWriter::add_record(std::string_view content) {
    const FileKey key = record_key(end_, taken_at_);
    std::string header;
    put_word(header, content.size());
    put_word(header, checksum(key, content));
    put_word(header, checksum(key, header));
    append(header);
    append(content);
}

void BackupWriter::append(std::string_view bytes) {
    while (!failure_ && !bytes.empty()) {
        const ssize_t put =
            pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(end_));
        if (put >= 0) {
            end_ += static_cast<std::uint64_t>(put);
            bytes.remove_prefix(static_cast<std::size_t>(put));
        } else if (errno != EINTR) {
            failure_ = backup_error("cannot write the backup", path_);
        }
    }
}

Result<BackupInfo> BackupWriter::finish() {
    if (!entries_.empty()) add_record(std::exchange(entries_, {}));
    if (failure_) return *failure_;
    auto backup = BackupReader(file_, path_, end_, BackupReader::Depth::roster).read();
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
    if (fsync(file_.get()) != 0) return backup_error("cannot sync the backup", path_);
    if (auto named = give_name(); !named) return named.error();
    if (fsync(directory_.get()) != 0) {
        Error error = backup_error("cannot sync the directory of the backup", path_);
        (void)unlink(path_.c_str());
        return error;
    }
    return std::move(backup->info);
}

/// Gives the file its final name atomically. Never replaces another file.
Result<> BackupWriter::give_name() {
    if (temporary_.empty()) {
        const std::string unnamed = path_of_descriptor(file_);
        if (linkat(AT_FDCWD, unnamed.c_str(), AT_FDCWD, path_.c_str(), AT_SYMLINK_FOLLOW) == 0)
            return Done{};
    } else if (renameat2(AT_FDCWD, temporary_.c_str(), AT_FDCWD, path_.c_str(), RENAME_NOREPLACE) ==
               0) {
        temporary_.clear();
        return Done{};
    } else if (errno != EEXIST && link(temporary_.c_str(), path_.c_str()) == 0) {
        return Done{};  // NFS lacks RENAME_NOREPLACE
    }
    return errno == EEXIST ? output_exists(path_) : backup_error("cannot create the backup", path_);
}

Result<Backup> read_backup(const std::string& path) {
    // Without O_NONBLOCK, opening a FIFO would hang.
    const io::Descriptor file(
        [&] { return ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC); });
    struct stat about {};
    if (!file || fstat(file.get(), &about) != 0)
        return backup_error("cannot open the backup", path);
    if (!S_ISREG(about.st_mode)) {
        return Error{ErrorCode::unusable_data,
                     "cannot use the backup " + path + ": it is not a regular file"};
    }
    const auto bytes = static_cast<std::uint64_t>(about.st_size);
    return BackupReader(file, path, bytes, BackupReader::Depth::all).read();
}

}  // namespace quorate::storage
