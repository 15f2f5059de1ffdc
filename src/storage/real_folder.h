// Implements Folder on a real directory, with a lock that admits one writer at a time.
//
//   auto folder = RealFolder::lock("/var/lib/relay");    // creates the directory if necessary
//
// Failures return unusable_data, with the path and the reason. Any thread may use a RealFolder, but
// only one thread at a time.
#pragma once

#include <memory>
#include <string>

#include "io/descriptor.h"
#include "storage/folder.h"

namespace quorate::storage {

class RealFolder final : public Folder {
public:
    /// Opens the directory, creating it if necessary, and locks it until the RealFolder is
    /// destroyed. Fails if another RealFolder, in any process, holds the lock.
    static Result<std::unique_ptr<RealFolder>> lock(const std::string& path);
    /// Opens the directory for reading without locking it, even if a member is using it.
    static Result<std::unique_ptr<RealFolder>> open_read_only(const std::string& path);
    /// Returns true if the directory was locked when open_read_only() opened it.
    bool in_use() const { return in_use_; }

    Result<std::vector<std::string>> names() const override;
    Result<std::unique_ptr<File>> open(const std::string& name) override;
    Result<std::unique_ptr<File>> create(const std::string& name) override;
    Result<> rename(const std::string& from, const std::string& to) override;
    Result<> remove(const std::string& name) override;
    Result<> sync() override;
    std::uint64_t boot() const override;
    void when_short(std::function<bool(Shortage)> wait) override { *when_short_ = std::move(wait); }

private:
    Result<std::unique_ptr<File>> open_file(const std::string& name, int flags);
    RealFolder(std::string path, io::Descriptor folder, io::Descriptor lock)
        : path_(std::move(path)), folder_(std::move(folder)), lock_(std::move(lock)) {}

    const std::string path_;
    const io::Descriptor folder_;
    const io::Descriptor lock_;
    bool only_read_ = false;
    bool in_use_ = false;
    const std::shared_ptr<std::function<bool(Shortage)>> when_short_ =
        std::make_shared<std::function<bool(Shortage)>>();
};

}  // namespace quorate::storage
