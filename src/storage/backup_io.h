// Opens the destination or the source of a backup: a file, a pipe or an inherited descriptor. The
// name "-" stands for standard output or standard input.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "io/descriptor.h"
#include "quorate/result.h"

namespace quorate::storage {

/// Returns an error for errno. Unlike file_error(), gives no advice about owning the data
/// directory.
Error backup_error(const std::string& what, const std::string& name);

/// Collects a backup in a temporary file, so that the destination gets only a complete and verified
/// one. Even a pipe needs that file, because a copy restarts if the member recycles a segment.
class BackupOutput {
public:
    /// Fails if `path` is a terminal, or exists and is not a pipe. Waits for a named pipe's reader.
    static Result<std::unique_ptr<BackupOutput>> open(const std::string& path);
    ~BackupOutput();
    BackupOutput(const BackupOutput&) = delete;
    BackupOutput& operator=(const BackupOutput&) = delete;

    /// Returns the temporary file, which is open for reading and writing.
    int file() const { return file_.get(); }
    /// Returns how error messages refer to file().
    const std::string& name() const { return name_; }
    /// Syncs file() and gives it its final name, or copies it to the stream. Never replaces a file.
    Result<> publish();

private:
    explicit BackupOutput(const std::string& path) : path_(path), name_(path) {}
    bool create_in(const std::string& directory);
    Result<> prepare_stream();
    Result<> copy_to_stream();
    Result<> give_name();
    bool rename_if_vacant();

    const std::string path_;
    std::string name_;
    io::Descriptor stream_;  ///< the destination; empty if that is a new file
    io::Descriptor directory_;
    io::Descriptor file_;
    std::string temporary_;  ///< the path of file_; empty if it has none
};

struct BackupInput {
    io::Descriptor file;
    std::string name;  ///< for error messages
};
/// Opens `path` for sequential reading. Fails if it is a terminal or a directory. Waits for a named
/// pipe's writer.
Result<BackupInput> open_backup_input(const std::string& path);

/// Works like read(2), but retries after a signal, and waits even if `file` is non-blocking.
std::int64_t read_some(int file, char* into, std::size_t bytes);

}  // namespace quorate::storage
