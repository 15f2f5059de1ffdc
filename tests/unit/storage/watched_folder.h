// A folder that calls test hooks on the disk's thread, to observe operations or make them fail.
//
//   sim::CutFolder kept;                     // outlives the disk
//   Watch watch;
//   watch.before_sync = [&] { return ++syncs < 3 ? Result<>(Done{}) : failure; };
//   auto disk = Disk::open(std::make_unique<WatchedFolder>(kept, watch), …);
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/folder.h"
#include "testing/sim/cut_folder.h"

namespace quorate::storage {

struct Watch {
    /// Called before each file sync. Returning an error fails the sync.
    std::function<Result<>()> before_sync = [] { return Result<>(Done{}); };
    std::function<void(std::size_t bytes)> read = [](std::size_t) {};
    std::function<void(std::size_t bytes)> written = [](std::size_t) {};
    std::function<void(const std::string& name)> named = [](const std::string&) {};
    /// Returns false to simulate a full disk for writes to file `name`.
    std::function<bool(const std::string& name)> has_room = [](const std::string&) { return true; };
    std::uint64_t boot = 0;
};

class WatchedFolder final : public Folder {
public:
    WatchedFolder(sim::CutFolder& kept, const Watch& watch) : kept_(kept), watch_(watch) {}

    Result<std::vector<std::string>> names() const override { return kept_.names(); }
    Result<std::unique_ptr<File>> open(const std::string& name) override {
        return watched(name, kept_.open(name));
    }
    Result<std::unique_ptr<File>> create(const std::string& name) override {
        return watched(name, kept_.create(name));
    }
    Result<> rename(const std::string& from, const std::string& to) override {
        auto renamed = kept_.rename(from, to);
        if (auto named = names_.extract(from)) {
            *named.mapped() = to;
            names_[to] = named.mapped();
        }
        watch_.named(to);
        return renamed;
    }
    Result<> remove(const std::string& name) override { return kept_.remove(name); }
    Result<> sync() override { return kept_.sync(); }
    std::uint64_t boot() const override { return watch_.boot; }
    void when_short(std::function<bool(Shortage)> wait) override { when_short_ = std::move(wait); }

private:
    class WatchedFile final : public File {
    public:
        WatchedFile(WatchedFolder& folder, std::shared_ptr<const std::string> name,
                    std::unique_ptr<File> file)
            : folder_(folder), name_(std::move(name)), file_(std::move(file)) {}

        std::uint64_t size() const override { return file_->size(); }
        Result<> read(std::uint64_t offset, char* into, std::size_t bytes) const override {
            folder_.watch_.read(bytes);
            return file_->read(offset, into, bytes);
        }
        Result<> write(std::uint64_t offset, std::string_view bytes) override {
            while (!folder_.watch_.has_room(*name_)) {
                if (!folder_.when_short_ || !folder_.when_short_(Shortage::room)) {
                    return Error{ErrorCode::unusable_data, "there is no room for " + *name_};
                }
            }
            auto written = file_->write(offset, bytes);
            folder_.watch_.written(bytes.size());
            return written;
        }
        Result<> sync() override {
            if (auto may = folder_.watch_.before_sync(); !may) return may;
            return file_->sync();
        }

    private:
        WatchedFolder& folder_;
        const std::shared_ptr<const std::string> name_;
        const std::unique_ptr<File> file_;
    };

    Result<std::unique_ptr<File>> watched(const std::string& name,
                                          Result<std::unique_ptr<File>> file) {
        if (!file) return file;
        const auto named = std::make_shared<std::string>(name);
        names_[name] = named;
        return std::unique_ptr<File>(std::make_unique<WatchedFile>(*this, named, std::move(*file)));
    }

    sim::CutFolder& kept_;
    const Watch& watch_;
    std::function<bool(Shortage)> when_short_;
    /// The current name of each file, shared with its most recently opened handle.
    std::map<std::string, std::shared_ptr<std::string>> names_;
};

/// Returns the number of files whose names start with `beginning`.
inline std::size_t count(const Folder& folder, std::string_view beginning) {
    const auto names = *folder.names();
    return static_cast<std::size_t>(
        std::count_if(names.begin(), names.end(),
                      [&](const std::string& name) { return name.starts_with(beginning); }));
}

}  // namespace quorate::storage
